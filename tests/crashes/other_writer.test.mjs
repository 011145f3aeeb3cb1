// engines: sqlite
// builds: release
//
// Another program commits without a sync, and the power is cut: its event is safe once the gateway has told of it.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { at, call, publish, streamInfo } from "../support/http.mjs";
import { run, SqliteSession } from "../support/process.mjs";
import { openSse } from "../support/sse.mjs";
import { until } from "../support/wait.mjs";
import { onlyMarkerSurvives } from "./support/choices.mjs";
import { withMachine } from "./support/machine.mjs";

async function publishUnsynced(machine) {
  const input = "PRAGMA synchronous = NORMAL; INSERT INTO streamld_publish_once (stream, idempotency_key, payload) VALUES ('s', 'once', '2');";
  const { code, stderr } = await run("env", [...machine.variables, "sqlite3", "-bail", "-cmd", ".timeout 50000", machine.path], { input });
  assert.equal(code, 0, stderr);
}

async function headAfterPowerCut(machine) {
  machine.cutPower(onlyMarkerSurvives);
  return (await streamInfo(await machine.start(), "s")).head;
}

test("an event that a subscriber got stays", () =>
  withMachine("live", async (machine) => {
    await machine.live({}, async (gateway) => {
      await publish(gateway, "s", 1);
      const events = await openSse(gateway, at("s", "/events?after=1"));
      await events.named("position");
      await publishUnsynced(machine);
      await events.message();
      await gateway.kill9();
    });

    assert.equal(await headAfterPowerCut(machine), 2);
  }));

test("an event that only the restore marker names stays", () =>
  withMachine("marker", async (machine) => {
    await machine.live({}, async (gateway) => {
      await publishUnsynced(machine);
      await until(() => readFileSync(`${machine.path}-seen`, "utf8").includes('"s"'), "the marker names the stream");
      await gateway.kill9();
    });

    assert.equal(await headAfterPowerCut(machine), 1);
  }));

const tellings = {
  "a read": async (gateway) => (await call(gateway, "GET", at("s", "/events/2"))).json.sequence,
  "a repeated publish": (gateway) => publish(gateway, "s", 2, { headers: { "idempotency-key": "once" } }),
  "a refused publish": async (gateway) => (await call(gateway, "POST", at("s", "/events"), { body: "3", headers: { "if-match": '"1"' } })).json.head,
};

for (const [name, tell] of Object.entries(tellings)) {
  test(`an event from before the start stays once ${name} has told of it`, (t) =>
    withMachine(name, async (machine) => {
      await machine.live({}, (gateway) => publish(gateway, "s", 1).then(() => gateway.stop()));
      const holder = new SqliteSession(machine.path); // The last one to close the file would sync it.
      t.after(() => holder.kill9());
      await holder.run("PRAGMA schema_version;");
      await publishUnsynced(machine);
      await machine.live({}, async (gateway) => {
        assert.equal(await tell(gateway), 2);
        await Promise.all([gateway.kill9(), holder.kill9()]);
      });

      assert.equal(await headAfterPowerCut(machine), 2);
    }));
}
