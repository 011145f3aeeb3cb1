// Clients that start a request, and then neither finish it nor read its response. A crowd of them holds as much memory as it can.

import { once } from "node:events";
import http2 from "node:http2";
import net from "node:net";
import tls from "node:tls";

const secureContext = tls.createSecureContext();

async function connect(t, { port }, { isSecure, isHttp2 }) {
  const address = { host: "127.0.0.1", port };
  const socket = isSecure
    ? tls.connect({ ...address, secureContext, rejectUnauthorized: false, ALPNProtocols: [isHttp2 ? "h2" : "http/1.1"] })
    : net.connect(address);
  t.after(() => socket.destroy());
  await once(socket, isSecure ? "secureConnect" : "connect");
  return socket.on("error", () => {});
}

function sendHttp1(socket, { method = "GET", path, headers = {}, body, repeats = 1 }) {
  const isChunked = body && !headers["content-length"] && !headers.upgrade;
  const fields = Object.entries({ host: "localhost", ...headers, ...(isChunked && { "transfer-encoding": "chunked" }) });
  const head = `${method} ${path} HTTP/1.1\r\n${fields.map((field) => `${field.join(": ")}\r\n`).join("")}\r\n`;
  socket.pause().write(head.repeat(repeats) + (isChunked ? `${(body.length + 1).toString(16)}\r\n` : ""));
  if (body) socket.write(body);
}

/** The small window stalls a response that the kernel's buffers would take whole. */
function sendHttp2(socket, { method = "GET", path, headers = {}, body }) {
  const session = http2.connect("http://localhost", { createConnection: () => socket, settings: { initialWindowSize: 100 } });
  const stream = session.on("error", () => {}).request({ ":method": method, ":path": path, ...headers });
  stream.on("error", () => {}).pause();
  if (body) stream.write(body);
}

/**
 * Opens `count` connections, and then sends `request(index)` on all of them at once. A request has a method, path, headers and body.
 * HTTP/1.1 pipelines it `repeats` times. `transport` has `isSecure` and `isHttp2`.
 */
export async function sendCrowd(t, gateway, transport, count, request) {
  const sockets = [];
  while (sockets.length < count)
    sockets.push(...(await Promise.all(Array.from({ length: Math.min(50, count - sockets.length) }, () => connect(t, gateway, transport)))));
  for (const [index, socket] of sockets.entries()) (transport.isHttp2 ? sendHttp2 : sendHttp1)(socket, request(index));
  return sockets;
}

export const upgradeHeaders = {
  upgrade: "websocket",
  connection: "Upgrade",
  "sec-websocket-version": 13,
  "sec-websocket-key": "AAAAAAAAAAAAAAAAAAAAAA==",
};

/** A WebSocket text frame whose last byte is missing. Its mask is zero. */
export function unfinishedFrame(text) {
  const header = Buffer.alloc(14);
  header.writeUInt16BE(0x81ff);
  header.writeBigUInt64BE(BigInt(text.length + 1), 2);
  if (text.length >= 65_535) return Buffer.concat([header, Buffer.from(text)]);
  return Buffer.concat([Buffer.from([0x81, 0xfe]), header.subarray(8), Buffer.from(text)]);
}
