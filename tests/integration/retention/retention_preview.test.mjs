// engines: sqlite postgres
// builds: broad asan
//
// `streamld retention --dry-run` changes nothing, and predicts exactly what the same command then deletes.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { startClosedGateway } from "../../support/closed_gateway.mjs";
import { as } from "../../support/credentials.mjs";
import { runToEnd, startGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, fill, publishBatch } from "../../support/http.mjs";
import { setRule } from "../../support/retention.mjs";
import { until } from "../../support/wait.mjs";

async function retention(gateway, ...words) {
  const { code, stdout, stderr } = await runToEnd(["retention", ...words, "--json", "--url", gateway.base]);
  assert.equal(code, 0, stderr);
  return stdout.match(/.+/g)?.map((line) => JSON.parse(line));
}

/** The number of events in each stream. */
async function counts(gateway) {
  const { streams } = (await call(gateway, "GET", "/streams?limit=1000")).json;
  return Object.fromEntries(streams.map(({ stream, count }) => [stream, count]));
}

const saveOffset = (gateway, stream, offset) => call(gateway, "PUT", at(stream, "/consumers/worker"), { body: JSON.stringify({ offset }) });

/** Previews the change, applies it, and waits until the streams are as predicted. Returns the preview. */
async function previewAndApply(gateway, ...words) {
  const rules = async () => (await call(gateway, "GET", "/retention")).json.rules.map(({ removed, ...rule }) => rule);
  const [expected, rulesBefore] = [await counts(gateway), await rules()];
  const streams = await retention(gateway, ...words, "--dry-run");
  const { total } = streams.pop();
  assert.deepEqual([await counts(gateway), await rules()], [expected, rulesBefore]);

  for (const { stream, events, kept, expires } of streams) {
    assert.equal(expected[stream] - events, kept, stream);
    if (expires) delete expected[stream];
    else expected[stream] = kept;
  }
  await retention(gateway, ...words);
  await until(async () => JSON.stringify(await counts(gateway)) === JSON.stringify(expected), `the streams are ${JSON.stringify(expected)}`);
  return { streams, total };
}

describe("a preview of a retention rule", { concurrency: 2 }, () => {
  test("skips streams with a more specific rule, in the store or in the settings", async (t) => {
    const gateway = await startGateway(t, { args: ["--retention", "a.set.*?keep-all", "--retention", "a.*?count=99"] });
    for (const stream of ["a.1", "a.own", "a.set.1", "a.stored.1", "b"]) await fill(gateway, stream, 10);
    await fill(gateway, "a.trimmed", 10, 5);
    await fill(gateway, "a.short", 3);
    for (const scope of ["*", "a.own", "a.stored.*"]) await setRule(gateway, scope, { count: 50 });

    const { streams, total } = await previewAndApply(gateway, "a.*", "--count", "3");

    assert.deepEqual(streams, [
      { stream: "a.1", events: 7, kept: 3, held: 0, consumers: [] },
      { stream: "a.trimmed", events: 2, kept: 3, held: 0, consumers: [] },
    ]);
    assert.deepEqual(total, { events: 9, held: 0, expires: 0, expiryHeld: 0, examined: 6, exempt: 3 });
    // Without its own rule, the stream falls under the prefix rule.
    assert.equal((await previewAndApply(gateway, "a.own", "--remove")).total.events, 7);
    assert.equal((await previewAndApply(gateway, "missing", "--count", "0")).total.examined, 0);
  });

  test("shows what consumers hold back, and which consumers would lose events", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "s", 10);
    await saveOffset(gateway, "s", 4);
    const consumers = [{ consumer: "worker", offset: 4 }];

    const guarded = await previewAndApply(gateway, "s", "--count", "1");
    const unguarded = await previewAndApply(gateway, "s", "--count", "1", "--even-unhandled");

    assert.deepEqual(guarded.streams, [{ stream: "s", events: 4, kept: 6, held: 5, consumers }]);
    assert.deepEqual(unguarded.streams, [{ stream: "s", events: 5, kept: 1, held: 0, consumers }]);
  });

  test("measures a size limit over more events than one survey reads", async (t) => {
    const gateway = await startGateway(t);
    for (let batch = 0; batch < 7; batch += 1) await publishBatch(gateway, "s", Array(5000).fill(10));

    assert.equal((await previewAndApply(gateway, "s", "--bytes", "68001")).total.events, 1000);
  });

  test("applies an age limit to the events' times", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "s", 5);

    assert.equal((await previewAndApply(gateway, "s", "--age", "1h")).total.events, 0);
    await until(async () => (await retention(gateway, "s", "--age", "1s", "--dry-run")).at(-1).total.events === 5, "the events are old");
    assert.equal((await previewAndApply(gateway, "s", "--age", "1s")).total.events, 5);
  });

  for (const limit of ["--expire-after=1s", "--expire-at=2020-01-01T00:00:00Z"]) {
    test(`lists the streams that expire with ${limit}`, async (t) => {
      const gateway = await startGateway(t);
      await call(gateway, "PUT", at("empty"));
      for (const stream of ["done", "lagging"]) await fill(gateway, stream, 3);
      await saveOffset(gateway, "done", 3);
      await saveOffset(gateway, "lagging", 2);
      await until(
        async () => (await retention(gateway, "*", limit, "--even-unhandled", "--dry-run")).at(-1).total.expires === 3,
        "the streams are idle",
      );

      const { total } = await previewAndApply(gateway, "*", limit);

      assert.deepEqual(total, { events: 3, held: 3, expires: 2, expiryHeld: 1, examined: 3, exempt: 0 });
      assert.deepEqual(await counts(gateway), { lagging: 3 });
    });
  }

  test("covers more streams than one page has", async (t) => {
    const gateway = await startGateway(t);
    for (let first = 0; first < 300; first += 50) await Promise.all(Array.from({ length: 50 }, (_, n) => fill(gateway, `s/${first + n} &`, 2)));
    await setRule(gateway, "s/99 &", {});

    const { total } = await previewAndApply(gateway, "s/*", "--count", "1");

    assert.deepEqual([total.events, total.examined, total.exempt], [299, 300, 1]);
  });

  test("needs the admin permission, a change to preview, and dry-run on every page", async (t) => {
    const [open, closed] = await Promise.all([startGateway(t), startClosedGateway(t, { reader: { subscribe: ["*"] } })]);

    assertProblem(await call(closed, "PUT", "/retention?prefix=&dry-run=true", { body: "{}", headers: as("reader") }), 403, "forbidden");
    assertProblem(await call(open, "PUT", "/retention?prefix=&after=a", { body: '{"count":0}' }), 400, "invalid-parameter");
    assert.deepEqual((await call(open, "GET", "/retention")).json.rules, []);
    assert.equal((await runToEnd(["retention", "s", "--dry-run", "--url", open.base])).code, 2);
  });
});
