// engines: sqlite postgres
// builds: broad asan
//
// How many events a stream got when, as the store has it.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { sharedGateway, startGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, fill, publish } from "../../support/http.mjs";

const sum = (counts) => counts.reduce((all, one) => all + one, 0);

describe("activity", () => {
  const gateway = sharedGateway();
  const activity = (stream, query = "") => call(gateway, "GET", at(stream, `/activity${query}`));

  test("events are counted in the step of time into which they fell", async () => {
    await fill(gateway, "steps", 3);
    const stored = (await call(gateway, "GET", at("steps", "/events?last=1"))).json.events[0].createdAtMs;
    const from = stored - 20_000;
    const until = stored + 1;

    const whole = await activity("steps", `?from=${from}&until=${until}&steps=1`);
    const later = await activity("steps", `?from=${until}&until=${until + 60_000}&steps=200`);

    const { epoch, ...rest } = whole.json;
    assert.match(epoch, /^[0-9a-f]{16}$/);
    assert.deepEqual(rest, { stream: "steps", from, until, after: 0, counts: [3], head: 3, oldestAvailable: 1 });
    assert.equal(later.json.after, 3);
    assert.deepEqual(later.json.counts, Array(200).fill(0));
  });

  test("without a span it is the last hour, in minutes", async () => {
    await publish(gateway, "hour", { n: 1 });

    // The present millisecond is no part of it.
    const { json } = await activity("hour", `?until=${Date.now() + 1000}`);

    assert.equal(json.until - json.from, 3_600_000);
    assert.equal(json.counts.length, 60);
    assert.equal(sum(json.counts), 1);
    assert.equal((await activity("hour")).json.counts.length, 60);
    const { from, until } = (await activity("hour", "?from=-2h&until=2100-01-31T08:00:00Z")).json;
    assert.equal(until, Date.UTC(2100, 0, 31, 8));
    assert.ok(Math.abs(Date.now() - 7_200_000 - from) < 60_000);
  });

  test("trimmed events are not counted", async () => {
    await fill(gateway, "trimmed", 5, 2);

    const { json } = await activity("trimmed", `?until=${Date.now() + 1000}`);

    assert.deepEqual([sum(json.counts), json.after, json.oldestAvailable], [3, 2, 3]);
  });

  test("what cannot be answered is refused with the reason", async () => {
    await publish(gateway, "refused", { n: 1 });
    for (const [query, reason] of [
      ["?steps=0", /1 to 200/],
      ["?steps=201", /1 to 200/],
      ["?from=yesterday", /`from` must be a time such as/],
      ["?until=2026", /`until` must be a time such as/],
      ["?from=1700000000000&until=1700000000000", /`from` must be earlier than `until`/],
      ["?from=1700000000000&until=1700000000100&steps=101", /one millisecond per step/],
      ["?since=1", /unknown query parameter/],
    ]) {
      const answer = await activity("refused", query);
      assertProblem(answer, 400, "invalid-parameter");
      assert.match(answer.json.detail, reason);
    }
    assertProblem(await activity("never-published"), 404, "unknown-stream");
  });

  test("a restart forgets nothing", async (t) => {
    const own = await startGateway(t);
    await fill(own, "kept", 4);
    const path = at("kept", `/activity?from=1700000000000&until=${Date.now() + 1000}&steps=7`);
    const before = await call(own, "GET", path);

    await own.stop();
    await own.start();

    assert.deepEqual((await call(own, "GET", path)).json, before.json);
    assert.equal(sum(before.json.counts), 4);
  });
});
