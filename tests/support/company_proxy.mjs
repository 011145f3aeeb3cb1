// A proxy that interferes with live connections, as company firewalls and virus scanners do.

import { once } from "node:events";
import http from "node:http";
import { connect } from "node:net";
import { pipeline } from "node:stream";
import { buffer } from "node:stream/consumers";

/**
 * Returns the proxy's URL. `websocket` is "forward", "refuse", "swallow" (no frame passes after the handshake) or "close"
 * (after the handshake). With `buffers`, the proxy forwards nothing of a response until it is complete. If
 * `errorStatus` returns a status for a request, the proxy responds with a page of its own.
 */
export async function startCompanyProxy(t, gateway, { websocket = "forward", buffers = false, errorStatus = () => {} } = {}) {
  const sockets = new Set();
  const server = http.createServer((request, response) => {
    const status = errorStatus(request);
    if (status) response.writeHead(status, { "Content-Type": "text/html" }).end("<h1>Back shortly</h1>\n");
    else forwardRequest(gateway, request, response, buffers);
  });
  server.keepAliveTimeout = 0; // Closing an idle connection would race with the next request.
  server.on("connection", (socket) => sockets.add(socket.on("close", () => sockets.delete(socket))));
  server.on("upgrade", (request, socket) => {
    socket.on("error", () => {});
    const status = errorStatus(request) || (websocket === "refuse" && 403);
    if (status) socket.end(`HTTP/1.1 ${status} ${http.STATUS_CODES[status]}\r\nContent-Length: 0\r\n\r\n`);
    else forwardUpgrade(gateway, request, socket, websocket);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  return `http://127.0.0.1:${server.address().port}`;
}

function forwardRequest({ port }, request, response, buffers) {
  const { method, url: path, headers } = request;
  const fail = () => (response.headersSent ? response.destroy() : response.writeHead(502).end());
  const upstream = http.request({ host: "127.0.0.1", port, method, path, headers, agent: false }, (received) => {
    const begin = () => response.writeHead(received.statusCode, received.headers);
    if (buffers) buffer(received).then((body) => response.headersSent || begin().end(body), fail);
    else pipeline(received, begin(), () => {});
  });
  response.on("close", () => upstream.destroy());
  request.pipe(upstream.on("error", fail));
}

function forwardUpgrade({ port }, request, socket, websocket) {
  const upstream = connect(port, "127.0.0.1");
  upstream.on("error", () => {}).on("close", () => socket.end());
  socket.on("close", () => upstream.destroy());
  const headers = Object.entries(request.headers).map(([name, value]) => `${name}: ${value}\r\n`);
  upstream.write(`GET ${request.url} HTTP/1.1\r\n${headers.join("")}\r\n`);
  if (websocket === "forward") return void socket.pipe(upstream).pipe(socket);

  socket.resume().on("end", () => socket.end());
  let received = "";
  upstream.on("data", function forwardHandshake(bytes) {
    received += bytes;
    const end = received.indexOf("\r\n\r\n");
    if (end < 0) return;
    upstream.off("data", forwardHandshake);
    socket.write(received.slice(0, end + 4));
    if (websocket === "close") socket.end();
  });
}
