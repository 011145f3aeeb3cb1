// A `fetch` and a `WebSocket` that record what a client sends and receives.

import WebSocket from "ws";

/** `publishes` has the payload and the token of each attempt. `payloads` has the start of each received payload. */
export function spiedNetwork() {
  const spy = { publishes: [], payloads: [] };
  const receive = (text) => spy.payloads.push(...(text.match(/(?<="payload":)[^,}]*/g) ?? []));
  class SpiedSocket extends WebSocket {
    send(text) {
      const { "@type": type, token, payload } = JSON.parse(text);
      if (type === "Authenticate") this.token = token;
      if (type === "Publish") spy.publishes.push({ payload, token: this.token });
      super.send(text);
    }

    emit(name, data, ...rest) {
      if (name === "message") receive(`${data}`);
      return super.emit(name, data, ...rest);
    }
  }
  const recorder = () =>
    new TransformStream({
      transform(chunk, output) {
        receive(Buffer.from(chunk).toString());
        output.enqueue(chunk);
      },
    });
  async function spiedFetch(url, init) {
    const token = new Headers(init.headers).get("Authorization")?.replace("Bearer ", "");
    if (init.method === "POST") spy.publishes.push({ payload: JSON.parse(init.body), token });
    const response = await fetch(url, init);
    return response.body ? new Response(response.body.pipeThrough(recorder()), response) : response;
  }
  return Object.assign(spy, { options: { fetch: spiedFetch, WebSocket: SpiedSocket } });
}
