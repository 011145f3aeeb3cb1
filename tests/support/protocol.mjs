// Sends a request over the HTTP version of the test run. See "HTTP versions" in tests/README.md.

import assert from "node:assert/strict";
import http from "node:http";
import { env } from "node:process";
import { Http2Client } from "./http2.mjs";

export const httpVersion = Number.parseInt(env.STREAMLD_TEST_HTTP || env.STREAMLD_TEST_HTTP_DEFAULT || "1", 10);
assert.ok([1, 2].includes(httpVersion), "STREAMLD_TEST_HTTP must be 1 or 2");

const agent = new http.Agent({ keepAlive: true, maxSockets: 256 });
const http2Clients = new Map();

/** Returns a target that the shared clients reach over the given HTTP version, whichever the run uses. */
export const overHttp = (version, gateway) => ({
  httpVersion: version,
  get port() {
    return gateway.port;
  },
  get headers() {
    return gateway.headers;
  },
});

export const usesHttp2 = (target) => (target.httpVersion ?? httpVersion) === 2;

function requestOverHttp1(port, { method, path, headers, body, socketPath, fresh, isLongLived, isStreaming }) {
  const address = socketPath ? { socketPath } : { host: "127.0.0.1", port };
  const request = http.request({ ...address, method, path, headers, agent: fresh || isLongLived || isStreaming ? false : agent });
  const response = new Promise((resolve, reject) => request.on("response", resolve).on("error", reject));
  if (isStreaming) {
    request.setNoDelay(true);
    request.flushHeaders();
  } else {
    // With a string, Node would send the headers in the encoding of the body.
    request.end(typeof body === "string" ? Buffer.from(body) : body);
  }
  return { request, response, cancel: () => request.destroy() };
}

/**
 * Returns {request, response, cancel}, where `response` is a promise. Besides method, path, headers and body, the options are:
 * - fresh: use a new connection.
 * - isLongLived: use a new connection for HTTP/1.1 only.
 * - isStreaming: the same, and the caller writes the body to `request`.
 * - socketPath: connect to this Unix socket. The default is the target's own, if it `prefersSocket`.
 */
export function openRequest(target, given) {
  const options = target.prefersSocket ? { socketPath: target.socketPath, ...given } : given;
  const needsHttp1 = Object.keys(options.headers ?? {}).some((name) => /^(connection|upgrade)$/i.test(name));
  if (needsHttp1 || !usesHttp2(target)) return requestOverHttp1(target.port, options);
  const address = options.socketPath ?? Number(target.port);
  if (options.fresh) return new Http2Client(address).request(options);
  if (!http2Clients.has(address)) http2Clients.set(address, new Http2Client(address));
  return http2Clients.get(address).request(options);
}
