// A reverse proxy that serves a gateway below a path, as `location /events-admin/ { proxy_pass http://gateway/; }` does.

import http from "node:http";
import { connect } from "node:net";

/** Returns the address of the gateway's `/` behind it. Many a proxy passes no WebSocket on. */
export async function startPrefixProxy(t, gateway, prefix, { passesSockets = true, addedHeaders = {} } = {}) {
  const strip = (url) => (url.startsWith(`${prefix}/`) ? url.slice(prefix.length) : null);
  const server = http.createServer((request, answer) => {
    const path = strip(request.url);
    if (path === null) return answer.writeHead(404).end();
    const { method } = request;
    const headers = { ...request.headers, ...addedHeaders };
    const onward = http.request({ host: "127.0.0.1", port: gateway.port, method, path, headers }, (response) => {
      answer.writeHead(response.statusCode, response.headers);
      response.pipe(answer);
    });
    onward.on("error", () => answer.destroy());
    request.pipe(onward);
  });
  server.on("upgrade", (request, socket) => {
    const path = strip(request.url);
    if (path === null || !passesSockets) return socket.end("HTTP/1.1 400 Bad Request\r\n\r\n");
    const onward = connect(gateway.port, "127.0.0.1", () => {
      const lines = Object.entries(request.headers).map(([name, value]) => `${name}: ${value}\r\n`);
      onward.write(`GET ${path} HTTP/1.1\r\n${lines.join("")}\r\n`);
      socket.pipe(onward).pipe(socket);
    });
    for (const end of [socket, onward]) end.on("error", () => socket.destroy(onward.destroy()));
  });
  await new Promise((resolve) => server.listen(0, "127.0.0.1", resolve));
  t.after(() => {
    server.close();
    server.closeAllConnections();
  });
  return `http://127.0.0.1:${server.address().port}${prefix}/`;
}
