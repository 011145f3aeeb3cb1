// engines: sqlite
// builds: broad release

import assert from "node:assert/strict";
import { test } from "node:test";
import { allTransports, connect, record } from "../support/client.mjs";
import { publish } from "../support/http.mjs";
import { revoke, startRevokingGateway, tokenFor } from "../support/revocations.mjs";
import { until } from "../support/wait.mjs";

for (const transport of allTransports) {
  test(`over ${transport}, a revoked client resumes only when its token function returns a newer token`, async (t) => {
    const gateway = await startRevokingGateway(t);
    let issuedAt = 100;
    let calls = 0;
    const token = () => {
      calls += 1;
      return tokenFor("ann", issuedAt);
    };
    const retries = () => {
      const expected = calls + 2;
      return until(() => calls >= expected, "two more calls of the token function");
    };
    await publish(gateway, "app.news", 1);
    const reader = record(connect(t, gateway, { transport, token }), "app.news", { after: 0 });
    await reader.reached(1);

    await revoke(gateway, "ann", { issuedBefore: 200 });
    await retries();
    await publish(gateway, "app.news", 2);
    await retries();
    assert.deepEqual(reader.numbers, [1]);

    issuedAt = 200;
    await reader.reached(2);
    assert.deepEqual(reader.numbers, [1, 2]);
  });
}
