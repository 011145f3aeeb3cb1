// The stream `s` from its beginning, read in five usual ways on one page. Each writes into an element of its own, as its
// users would write it: what they have in common is only that they are told an address.

import { fetchEventSource } from "@microsoft/fetch-event-source";
import { useStream } from "@streamld/client/react";
import { createParser } from "eventsource-parser";
import htmx from "htmx.org";
import { createRoot } from "react-dom/client";

const address = "/streams/s/events?after=0";

function place(name) {
  const element = document.createElement("p");
  element.id = name;
  document.body.append(element);
  return element;
}

function add(element, data) {
  element.append(` ${JSON.parse(data).event.payload.n}`);
}

function byEventSource(element) {
  new EventSource(address).onmessage = ({ data }) => add(element, data);
}

function byFetchEventSource(element) {
  fetchEventSource(address, {
    openWhenHidden: true,
    onmessage({ event, data }) {
      if (event === "") add(element, data);
    },
  });
}

/** The parser leaves it to its user to connect again. */
async function byParser(element) {
  let lastId = "";
  for (;;) {
    const parser = createParser({
      onEvent({ id, event, data }) {
        lastId = id ?? lastId;
        if (event === undefined) add(element, data);
      },
    });
    try {
      const headers = { Accept: "text/event-stream", ...(lastId && { "Last-Event-ID": lastId }) };
      const { body } = await fetch(address, { headers });
      const reader = body.pipeThrough(new TextDecoderStream()).getReader();
      for (let part = await reader.read(); !part.done; part = await reader.read()) parser.feed(part.value);
    } catch {
      await new Promise((resolve) => setTimeout(resolve, 200));
    }
  }
}

/** The extension puts the data itself into the page, so it takes the plain form. htmx processes the page after this script. */
async function byHtmx(element) {
  window.htmx = htmx;
  await import("htmx.org/dist/ext/hx-sse.js");
  element.innerHTML = `<span hx-sse:connect="${address}&format=payload" hx-swap="beforeend"></span>`;
}

function Numbers() {
  const { events } = useStream("s", { after: 0 });
  return events.map(({ payload }) => ` ${payload.n}`).join("");
}

byEventSource(place("event-source"));
byFetchEventSource(place("fetch-event-source"));
byParser(place("parser"));
byHtmx(place("htmx"));
createRoot(place("react")).render(<Numbers />);
