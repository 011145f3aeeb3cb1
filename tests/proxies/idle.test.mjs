// engines: sqlite
// builds: release
// tools: proxies
// load: idle
//
// Streams on which nothing happens for longer than the proxy's time-out. A gateway says something every 15 s on an event
// stream and every 20 s on a WebSocket; the proxies' time-outs are set just above that, and the test outlasts them.
// Wall time is what it is about, so all wait side by side.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { sharedGateway } from "../support/gateway.mjs";
import { at, publish } from "../support/http.mjs";
import * as proxies from "../support/proxies.mjs";
import { openSse } from "../support/sse.mjs";
import { within } from "../support/wait.mjs";
import { withWs } from "../support/websocket.mjs";

const timeout_s = 26;
const idle_ms = 36_000;

describe("an idle stream outlives the proxy's time-out", { concurrency: true }, () => {
  const gateway = sharedGateway({ args: ["--insecure-open"] });
  // One that says nothing: whoever reads from it is cut, which shows that the time-outs are in force.
  const silent = sharedGateway({ args: ["--heartbeat", "5m", "--insecure-open"] });

  const plainTimeout = `${proxies.websocketLines} proxy_read_timeout ${timeout_s}s;`;
  const haproxyTimeouts = [
    ["timeout client  50000", `timeout client ${timeout_s}s`],
    ["timeout server  50000", `timeout server ${timeout_s}s`],
  ];
  const kinds = {
    "plain nginx": (t, to) => proxies.plainNginx(t, to, { location: plainTimeout }),
    "plain HAProxy": (t, to) => proxies.plainHaproxy(t, to, { changes: haproxyTimeouts }),
    "docker/nginx.conf": (t, to) => proxies.shippedNginx(t, [to], { changes: [["proxy_read_timeout 75s", `proxy_read_timeout ${timeout_s}s`]] }),
    "docker/haproxy.cfg": (t, to) => proxies.shippedHaproxy(t, [to], { changes: [[" 75s", ` ${timeout_s}s`]] }),
    // Caddy has no time-out for these.
    "plain Caddy": (t, to) => proxies.plainCaddy(t, to),
    "docker/Caddyfile": (t, to) => proxies.shippedCaddy(t, [to]),
  };
  for (const [name, start] of Object.entries(kinds)) {
    test(name, async (t) => {
      const proxy = await start(t, gateway);
      const stream = `idle behind ${name}`;
      const reader = await openSse(proxy, at(stream, "/events"));
      await reader.named("position");
      await withWs(proxy, "", async (client) => {
        await client.ask({ stream });

        await pause(idle_ms);
        await publish(gateway, stream, { n: 1 });

        assert.equal((await reader.message()).frame.cursor, 1, "the event stream is the one that was opened");
        assert.equal((await client.frame(stream)).cursor, 1, "so is the WebSocket");
        assert.ok(reader.comments >= 2, `${reader.comments} comments`);
        t.diagnostic(`both alive after ${idle_ms / 1000} s`);
      });
      reader.close();
    });

    if (name.endsWith("Caddy") || name.endsWith("Caddyfile")) continue;
    test(`${name} does cut a stream that is silent`, async (t) => {
      const proxy = await start(t, silent);
      const reader = await openSse(proxy, at("silent", "/events"));
      await reader.named("position");

      await within(reader.ended, "the proxy's time-out");
    });
  }
});
