// engines: sqlite
// builds: release
// tools: proxies
// load: long
//
// An incomplete response with format=raw must not look complete behind nginx, which uses HTTP/1.0 upstream by default.

import assert from "node:assert/strict";
import { test } from "node:test";
import { startGateway } from "../support/gateway.mjs";
import { at, call, fill } from "../support/http.mjs";
import { plainNginx, shippedNginx } from "../support/proxies.mjs";
import { openSse } from "../support/sse.mjs";

for (const [name, start] of Object.entries({ plain: plainNginx, shipped: (t, gateway) => shippedNginx(t, [gateway]) })) {
  test(`behind ${name} nginx, only a complete stream ends normally`, async (t) => {
    const gateway = await startGateway(t, { args: ["--insecure-open"] });
    const proxy = await start(t, gateway);
    for (const [stream, end, expected] of [
      ["closed", () => call(gateway, "POST", at("closed", "/events?close=true")), "end"],
      ["deleted", () => call(gateway, "DELETE", at("deleted")), "cut"],
      ["crashed", () => gateway.kill9(), "cut"],
    ]) {
      await fill(gateway, stream, 1);
      const reader = await openSse(proxy, at(stream, "/events?format=raw"));
      await reader.message();
      await end();
      assert.equal(await reader.ended, expected, stream);
    }
    assert.equal((await call(proxy, "GET", at("crashed", "/events?format=raw"), { headers: { accept: "*/*" } })).status, 502);
  });
}
