// engines: sqlite
// builds: release
// tools: faketime
//
// The gateway's clock of the day steps by a month, as libfaketime makes it. Its steady clock goes on.

import assert from "node:assert/strict";
import { readFileSync, renameSync, writeFileSync } from "node:fs";
import { describe, test } from "node:test";
import { operatorFile } from "../support/credentials.mjs";
import { startGateway } from "../support/gateway.mjs";
import { at, call, fill, subscriptionCount } from "../support/http.mjs";
import { generator, seed } from "../support/random.mjs";
import { afterRound, countOf, saveOffset, setRule, trimmedTo } from "../support/retention.mjs";
import { openSse } from "../support/sse.mjs";
import { needsCommand } from "../support/tools.mjs";
import { until } from "../support/wait.mjs";
import { Load } from "./support/load.mjs";
import { assertWhole } from "./support/machine.mjs";

const day = 86_400;
const preload = `LD_PRELOAD=${process.env.TIMERS_LIBRARY}:/usr/$LIB/faketime/libfaketimeMT.so.1`; // The loader knows $LIB.
const skip = needsCommand("env", preload, "grep", "-q", "libfaketime", "/proc/self/maps");

/** `setClock(days)` puts its clock so far from the true one. */
async function startWithClock(t, args = []) {
  const file = operatorFile("+0", t);
  const settings = `FAKETIME_TIMESTAMP_FILE='${file}' FAKETIME_NO_CACHE=1 FAKETIME_DONT_FAKE_MONOTONIC=1 FAKETIME_FORCE_MONOTONIC_FIX=0 NO_FAKE_STAT=1`;
  const gateway = await startGateway(t, { args, shell: `export '${preload}' ${settings};` });
  assert.ok(readFileSync(`/proc/${gateway.pid}/maps`, "utf8").includes("real_timers"), "TIMERS_LIBRARY must name libreal_timers.so");
  const setClock = async (days) => {
    writeFileSync(`${file}.new`, `${days < 0 ? "" : "+"}${days}d`);
    renameSync(`${file}.new`, file);
    const { date } = (await call(gateway, "GET", "/healthz")).headers;
    assert.ok(Math.abs((Date.parse(date) - Date.now()) / 1000 - days * day) < day, `its clock says ${date}`);
  };
  return { gateway, setClock };
}

describe("a clock that steps", { skip, concurrency: true }, () => {
  test("disturbs neither publishers nor subscribers", async (t) => {
    const { gateway, setClock } = await startWithClock(t);
    const load = new Load(generator(seed));

    for (const days of [30, -30, 0]) {
      assert.ifError(await load.runInto(gateway, 20, () => setClock(days)));
      await load.audit(gateway);
    }

    await load.finish(gateway);
    await assertWhole(gateway.store);
  });

  test("forward ends no wait, and back stops no heartbeat", async (t) => {
    const { gateway, setClock } = await startWithClock(t, ["--heartbeat", "1s"]);
    await fill(gateway, "s", 1);
    const events = await openSse(gateway, at("s", "/events"));
    t.after(() => events.close());
    const poll = call(gateway, "GET", at("s", "/events?after=1&wait=60"));
    await until(async () => (await subscriptionCount(gateway, "s")) === 2, "both wait");

    for (const days of [30, -30]) {
      await setClock(days);
      const before = events.comments;
      await until(() => events.comments > before, "a heartbeat");
    }

    await fill(gateway, "s", 1);
    assert.deepEqual([(await poll).json.next, (await events.message()).frame.cursor], [2, 2]);
  });

  test("back makes no event old, and forward does", async (t) => {
    const { gateway, setClock } = await startWithClock(t);
    await fill(gateway, "s", 3);
    await setRule(gateway, "s", { age: day });

    await setClock(-30);
    await afterRound(gateway);
    assert.equal(await countOf(gateway, "s"), 3);

    await setClock(30);
    await trimmedTo(gateway, "s", 0);
  });

  test("back does not hold up a rule that waits for a consumer", async (t) => {
    const { gateway, setClock } = await startWithClock(t);
    await fill(gateway, "s", 4);
    await saveOffset(gateway, "s", "c", 1);
    await setRule(gateway, "s", { count: 1, guardConsumers: true });
    await trimmedTo(gateway, "s", 3);

    await setClock(-30);

    for (const offset of [2, 3]) {
      await saveOffset(gateway, "s", "c", offset);
      await trimmedTo(gateway, "s", 4 - offset);
    }
  });

  test("back makes events young again that a consumer has kept meanwhile", async (t) => {
    const { gateway, setClock } = await startWithClock(t);
    await fill(gateway, "s", 4);
    await saveOffset(gateway, "s", "c", 1);
    await setClock(30);
    await setRule(gateway, "s", { age: day, guardConsumers: true });
    await trimmedTo(gateway, "s", 3);

    await setClock(0);
    await afterRound(gateway); // One that is under way still goes by the old time.
    await saveOffset(gateway, "s", "c", 4);
    await fill(gateway, "s", 1);

    await afterRound(gateway);
    assert.equal(await countOf(gateway, "s"), 4);
  });
});
