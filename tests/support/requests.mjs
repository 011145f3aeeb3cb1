// Requests in one word each, for tests that are tables of them.

import { at, call } from "./http.mjs";

export const sse = { accept: "text/event-stream" };

export const upgrade = {
  connection: "Upgrade",
  upgrade: "websocket",
  "sec-websocket-version": "13",
  "sec-websocket-key": "dGhlIHNhbXBsZSBub25jZQ==",
};

export const requestsTo = (gateway) => ({
  get: (path, headers = {}) => call(gateway, "GET", path, { headers }),
  post: (stream, body, headers = {}, query = "") => call(gateway, "POST", at(stream, `/events${query}`), { headers, body }),
  /** The handshake of a WebSocket, for where it is refused. */
  shake: (query) => call(gateway, "GET", `/replication${query}`, { headers: upgrade, fresh: true }),
});
