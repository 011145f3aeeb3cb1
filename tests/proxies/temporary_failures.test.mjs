// engines: sqlite
// builds: release
// tools: proxies
// load: long
//
// A gateway that is full or shutting down answers an SSE request with an empty response, which it aborts. A proxy must
// neither replace that response with an error status, which would stop EventSource, nor consider the gateway to be down.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { beginDrain, holdDrain, unhurriedDrain } from "../support/drain.mjs";
import { startGateway } from "../support/gateway.mjs";
import { at, call } from "../support/http.mjs";
import { plainCaddy, plainHaproxy, plainNginx, shippedCaddy, shippedHaproxy, shippedNginx } from "../support/proxies.mjs";
import { openSse } from "../support/sse.mjs";
import { within } from "../support/wait.mjs";

const path = at("orders", "/events");

// By default, nginx uses HTTP/1.0, and skips one of several gateways after a single failure.
const nginxDefaults = [
  ["proxy_http_version 1.1;", ""],
  [" max_fails=0;", ";"],
  ["error_page 502 504 = @streamld_down;", ""],
];

const proxies = {
  "plain nginx": plainNginx,
  "plain HAProxy": plainHaproxy,
  "plain Caddy": plainCaddy,
  "nginx with two upstreams and HTTP/1.0": (t, gateway) => shippedNginx(t, [gateway], { changes: nginxDefaults }),
  "shipped nginx": (t, gateway) => shippedNginx(t, [gateway]),
  "shipped HAProxy": (t, gateway) => shippedHaproxy(t, [gateway]),
  "shipped Caddy": (t, gateway) => shippedCaddy(t, [gateway]),
};

/** Makes 100 requests, and returns the headers of the responses. EventSource also reconnects if it gets no response. */
async function requestMany(t, proxy) {
  const request = async () => {
    const response = await openSse(proxy, path).catch((error) => assert.equal(error.code, "ECONNRESET"));
    if (!response) return [];
    await within(response.ended, "the end of the response");
    assert.equal(response.status, 200);
    assert.match(response.headers["content-type"], /^text\/event-stream/);
    return [response.headers];
  };
  const responses = [];
  for (let round = 0; round < 5; round += 1) responses.push(...(await Promise.all(Array.from({ length: 20 }, request))).flat());
  t.diagnostic(`${responses.length} of 100 requests got a response`);
  return responses;
}

for (const [name, start] of Object.entries(proxies)) {
  describe(`behind ${name}`, () => {
    test("a full gateway does not stop EventSource, and stays in use", async (t) => {
      const gateway = await startGateway(t, { args: ["--shards", "1", "--max-connections", "1", "--insecure-open"] });
      const occupant = await openSse(gateway, path);
      await occupant.named("position");
      const proxy = await start(t, gateway);

      // Only the gateway's own response has this header.
      for (const headers of await requestMany(t, proxy)) assert.ok(headers["x-request-id"], "the proxy responded itself");

      assert.equal((await call(proxy, "GET", "/healthz")).status, 200);
      assert.doesNotMatch(proxy.log, /temporarily disabled|no live upstreams|is DOWN|no upstreams available/);
    });

    test("a gateway that is shutting down does not stop EventSource", async (t) => {
      const gateway = await startGateway(t, { args: [...unhurriedDrain, "--insecure-open"] });
      const proxy = await start(t, gateway);
      const letGo = await holdDrain(t, gateway);
      await beginDrain(gateway);

      await requestMany(t, proxy);

      letGo();
      await within(gateway.exited, "the end of the drain");
    });
  });
}
