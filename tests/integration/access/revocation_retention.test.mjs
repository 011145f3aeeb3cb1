// engines: sqlite postgres
// builds: broad asan
//
// No retention rule deletes the newest revocation of a key, whichever gateway applies it.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { startGateway } from "../../support/gateway.mjs";
import { call, publish, streamInfo } from "../../support/http.mjs";
import { afterRound, bySql, expired, rulePath, setRule, trimmedTo } from "../../support/retention.mjs";
import { asUser, rejects, revoke, startRevokingGateway } from "../../support/revocations.mjs";
import { latestOf } from "../../support/tables.mjs";
import { until } from "../../support/wait.mjs";

const stream = "revocations";

async function assertCompacts(gateway) {
  await revoke(gateway, "ann");
  const newest = [await revoke(gateway, "ann"), await revoke(gateway, "bob")];
  await trimmedTo(gateway, stream, 0);
  assert.deepEqual(await latestOf(gateway, stream), newest);
}

describe("the revocations survive", { concurrency: true }, () => {
  test("a rule that is older than the setting", async (t) => {
    const gateway = await startGateway(t, { args: ["--apply-retention", "off"] });
    const sequence = await revoke(gateway, "ann");
    await setRule(gateway, stream, { count: 0 });

    const revoking = await startRevokingGateway(t, { store: gateway.store });

    await trimmedTo(gateway, stream, 0);
    assert.deepEqual(await latestOf(gateway, stream), [sequence]);
    await rejects(revoking, asUser("ann"));
    await revoking.stop();
  });

  test("a rule in the settings", async (t) => {
    await assertCompacts(await startRevokingGateway(t, { args: ["--retention", `${stream}?count=0&expire-after=1s`] }));
  });

  test("every rule of a gateway without --revocations", async (t) => {
    const gateway = await startGateway(t, { args: ["--durable-streams", "/ds"] });
    const revoking = await startRevokingGateway(t, { store: gateway.store, args: ["--apply-retention", "off"] });
    const keys = { sqlite: "SELECT key FROM streamld_meta", postgres: "SELECT key FROM streamld.meta" };
    await until(async () => (await bySql(gateway, keys)).includes(`protected_stream:${stream}`), "the protection");
    await revoking.stop();

    await call(gateway, "DELETE", rulePath(stream));
    await bySql(gateway, {
      sqlite: "INSERT INTO streamld_retention (prefix, count) VALUES ('rev', 0)",
      postgres: "SELECT streamld.set_retention(prefix => 'rev', count => 0)",
    });
    await assertCompacts(gateway);
    for (const rule of [{ count: 0 }, { age: 1 }, { bytes: 1 }]) {
      assert.doesNotMatch(JSON.stringify(await setRule(gateway, stream, rule)), /warning/);
      await assertCompacts(gateway);
    }

    const entries = await latestOf(gateway, stream);
    await setRule(gateway, stream, { expireAfter: 1, expireAt: Date.now(), closeAfter: 1 });
    await publish(gateway, "younger", 1);
    await setRule(gateway, "younger", { expireAfter: 1 });
    await expired(gateway, "younger");
    await afterRound(gateway);
    // Durable Streams deletes an expired stream when a client asks for it.
    assert.equal((await call(gateway, "HEAD", `/ds/${stream}`)).status, 200);
    assert.deepEqual(await latestOf(gateway, stream), entries);
    assert.ok(!(await streamInfo(gateway, stream)).closed);

    const unprotect = `meta WHERE key = 'protected_stream:${stream}'`;
    await bySql(gateway, { sqlite: `DELETE FROM streamld_${unprotect}`, postgres: `DELETE FROM streamld.${unprotect}` });
    await revoke(gateway, "ann");
    await expired(gateway, stream);
  });
});
