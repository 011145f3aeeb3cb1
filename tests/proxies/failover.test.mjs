// engines: sqlite
// builds: release
// tools: proxies
// load: long
//
// Two gateways on one log behind each proxy of docker/. One dies and the other answers. Only what was on its way to the first
// may fail, since it may have been stored: the publisher repeats that with its Idempotency-Key.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { startGateway } from "../support/gateway.mjs";
import { at, call, readAll } from "../support/http.mjs";
import { shippedCaddy, shippedHaproxy, shippedNginx } from "../support/proxies.mjs";
import { openSse } from "../support/sse.mjs";

const publishes = 40;
const stream = "orders";

/** Publishes until it is said to be stored; returns its number and how often that took. */
async function publishSurely(proxy, n) {
  for (let attempts = 1; ; attempts += 1) {
    const answer = await call(proxy, "POST", at(stream, "/events"), { body: `{"n":${n}}`, headers: { "idempotency-key": `order-${n}` } });
    if (answer.status === 201) return { number: answer.json.sequence, attempts };
    assert.ok(answer.status >= 502 && attempts < 5, `publish ${n}, attempt ${attempts}: ${answer.status} ${answer.text}`);
  }
}

describe("a gateway dies and the other goes on", () => {
  for (const start of [shippedNginx, shippedHaproxy, shippedCaddy]) {
    test(start.name.replace("shipped", ""), async (t) => {
      const first = await startGateway(t);
      const second = await startGateway(t, { store: first.store });
      const proxy = await start(t, [first, second]);

      let repeated = 0;
      for (let n = 1; n <= publishes; n += 1) {
        if (n === publishes / 2) await first.kill9();
        const { number, attempts } = await publishSurely(proxy, n);
        assert.equal(number, n);
        repeated += attempts - 1;
      }

      assert.equal((await readAll(proxy, stream)).length, publishes);
      const reader = await openSse(proxy, at(stream, `/events?after=${publishes - 1}`));
      assert.equal((await reader.message()).frame.cursor, publishes);
      reader.close();
      t.diagnostic(`${publishes} publishes, of which ${repeated} had to be repeated`);
      assert.equal((await call(proxy, "GET", "/readyz")).status, 200);
    });
  }
});
