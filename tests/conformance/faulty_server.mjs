// A StreamLD server in memory, over HTTP/1.1, that has the one fault it is given. It brings its own adapter.

import { once } from "node:events";
import { createServer } from "node:http";
import { WebSocketServer } from "ws";

export async function faultyServer(fault) {
  const bindings = ["sse", "websocket-replication"];
  const streams = new Map();
  let total = 0;

  function publish(streamId, payload) {
    if (!streams.has(streamId)) streams.set(streamId, { frames: [], readers: [], trimmed: 0 });
    const { frames, readers } = streams.get(streamId);
    const cursor = frames.length + 1;
    total += 1;
    const sequence = { "shared numbers": total, holes: 2 * cursor - 1 }[fault] ?? cursor;
    const frame = { cursor, event: { streamId, sequence, payload, isSnapshot: fault === "bad envelope" ? "no" : false } };
    frames.push(frame);
    if (fault !== "loses live" || cursor !== 7) for (const send of readers) send(frame);
  }

  function gapOf({ trimmed }, after) {
    if (fault === "silent gap" || after >= trimmed + (fault === "early gap" ? 1 : 0)) return undefined;
    return JSON.stringify({ "@type": "GapSignal", oldestAvailable: fault === "bad gap" ? "soon" : trimmed + 1 });
  }

  function follow({ frames, readers, trimmed }, after, send) {
    const backlog = frames.slice(Math.max(trimmed, fault === "repeats cursor" ? after - 1 : after));
    for (const frame of fault === "descending" ? backlog.reverse() : backlog) send(frame);
    readers.push(send);
  }

  const server = createServer((request, response) => {
    const [, name, endpoint] = request.url.split("/");
    const link = bindings.map((binding) => `</${name}/feed>; rel="https://openfaster.org/streamld#${binding}"`);
    if (!endpoint) return response.writeHead(200, fault === "no links" ? {} : { link }).end();
    const after = fault === "ignores header" ? 0 : Number(request.headers["last-event-id"]);
    const gap = gapOf(streams.get(name), after);
    const type = gap && fault !== "gap as stream" ? "application/json" : "text/event-stream";
    response.writeHead(gap && fault !== "gap as 200" ? 409 : 200, { "content-type": type }).flushHeaders();
    if (gap) return response.end(fault === "gap as prose" ? "gone" : gap);
    return follow(streams.get(name), after, ({ cursor, event }) =>
      response.write(`id: ${fault === "bad id" ? "x" : cursor}\ndata: ${JSON.stringify(event)}\n\n`),
    );
  });
  new WebSocketServer({ server }).on("connection", (socket) => {
    socket.on("message", (data) => {
      const { stream: iri, after } = JSON.parse(data);
      const stream = streams.get(iri.split("/").pop());
      const gap = gapOf(stream, after);
      if (gap) socket.send(gap);
      else follow(stream, after, (frame) => socket.send(JSON.stringify(fault === "no frame" ? frame.event : frame)));
    });
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const trim = (name, trimmed) => Object.assign(streams.get(name), { trimmed });
  const adapter = (base) => ({ bindings, publish, trim, resource: (name) => `${base}/${name}` });
  return { url: `http://127.0.0.1:${server.address().port}`, adapter, close: () => server.close() };
}
