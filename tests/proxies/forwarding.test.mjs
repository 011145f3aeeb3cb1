// engines: sqlite
// builds: release
// tools: proxies
// load: long
//
// The proxies of docker/ tell a gateway the client's real address, and pass on no forwarding header that the client sent.

import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { test } from "node:test";
import { call } from "../support/http.mjs";
import { shippedCaddy, shippedHaproxy, shippedNginx } from "../support/proxies.mjs";

const names = ["forwarded", "x-real-ip", ...["for", "proto", "host", "port", "prefix"].map((name) => `x-forwarded-${name}`)];
const headers = Object.fromEntries(names.map((name) => [name, "forged"]));

/** Answers with the headers that it received. It refuses the first request for /draining, like a gateway that shuts down. */
async function startEcho(t) {
  let hasRefused = false;
  const server = createServer((request, response) => {
    const refuses = request.url === "/draining" && !hasRefused;
    hasRefused ||= refuses;
    response.writeHead(refuses ? 425 : 200, { "content-type": "application/json" }).end(JSON.stringify(request.headers));
  }).listen(0, "127.0.0.1");
  t.after(() => {
    server.close();
    server.closeAllConnections();
  });
  await once(server, "listening");
  return server.address();
}

for (const [start, paths] of [
  [shippedNginx, ["/streams", "/draining"]],
  [shippedHaproxy, ["/streams"]],
  [shippedCaddy, ["/streams"]],
]) {
  test(`${start.name.replace("shipped", "")} replaces a client's forwarding headers`, async (t) => {
    const proxy = await start(t, [await startEcho(t)]);

    for (const path of paths) {
      const received = (await call(proxy, "GET", path, { headers })).json;

      assert.doesNotMatch(JSON.stringify(received), /forged/, path);
      assert.equal(received["x-forwarded-for"], "127.0.0.1");
      assert.equal(received["x-forwarded-proto"], "http");
    }
  });
}
