// engines: sqlite
// builds: release
// tools: proxies
// load: long
//
// Somebody reads an event stream while its proxy is asked to end gently. A reader never leaves by itself, so the proxy has to
// give up waiting. A reload ends the old processes of nginx and HAProxy in the same way.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { sharedGateway } from "../support/gateway.mjs";
import { at } from "../support/http.mjs";
import { shippedCaddy, shippedHaproxy, shippedNginx } from "../support/proxies.mjs";
import { openSse } from "../support/sse.mjs";
import { within } from "../support/wait.mjs";

describe("a proxy ends though somebody reads", { concurrency: true }, () => {
  const gateway = sharedGateway();

  for (const [start, gently, patience] of [
    [shippedNginx, "SIGQUIT", "worker_shutdown_timeout 20s"],
    [shippedHaproxy, "SIGUSR1", "hard-stop-after 20s"],
    [shippedCaddy, "SIGTERM", "grace_period 5s"],
  ]) {
    test(start.name.replace("shipped", ""), async (t) => {
      const proxy = await start(t, [gateway], { changes: [[patience, patience.replace(/\d+s/, "1s")]] });
      const reader = await openSse(proxy, at("orders", "/events"));
      await reader.named("position");

      proxy.child.kill(gently);

      assert.ok(await within(proxy.exited, "the end of the proxy"));
      await within(reader.ended, "the end of the stream");
    });
  }
});
