// Subscribes with the SSE clients that applications use without the client library. `window.readers` has what each received.

import { fetchEventSource } from "@microsoft/fetch-event-source";

function addReader(name) {
  window.readers[name] = { payloads: [], errors: 0, hasStarted: false, hasStopped: false };
  return window.readers[name];
}

function withEventSource(url, reader) {
  const source = new EventSource(url);
  source.addEventListener("position", () => (reader.hasStarted = true));
  source.onmessage = ({ data }) => reader.payloads.push(JSON.parse(data).event.payload);
  source.onerror = () => {
    reader.errors += 1;
    reader.hasStopped = source.readyState === EventSource.CLOSED;
  };
}

function withFetch(url, reader, handlers = {}) {
  const onmessage = ({ event, data }) => {
    if (event === "position") reader.hasStarted = true;
    // This library also passes on named events, and blocks without data.
    if (!event && data) reader.payloads.push(JSON.parse(data).event.payload);
  };
  const onerror = () => {
    reader.errors += 1;
  };
  fetchEventSource(url, { onmessage, onerror, ...handlers }).finally(() => (reader.hasStopped = true));
}

window.subscribe = (url) => {
  window.readers = {};
  withEventSource(url, addReader("EventSource"));
  withFetch(url, addReader("fetch-event-source"));
  withFetch(url, addReader("fetch-event-source with onclose"), {
    onclose() {
      throw new Error("reconnect");
    },
  });
};
