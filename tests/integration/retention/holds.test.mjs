// engines: sqlite postgres
// builds: broad asan
// load: light
//
// The status, the doctor, the metrics and the preview name a consumer that holds a rule back. A hold is listed after two
// seconds of the calendar, which the test clock cannot advance, so all cases wait concurrently.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { startClosedGateway } from "../../support/closed_gateway.mjs";
import { as } from "../../support/credentials.mjs";
import { program, runToEnd, startGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, fill } from "../../support/http.mjs";
import { readMetrics } from "../../support/metrics.mjs";
import { run } from "../../support/process.mjs";
import { afterRound, consumePattern, rulePath, saveOffset, setRule, trimmedTo } from "../../support/retention.mjs";
import { listedProblem, problemsOf } from "../../support/status.mjs";
import { until } from "../../support/wait.mjs";

const holdsOf = async (gateway, headers) => (await problemsOf(gateway, headers)).filter(({ type }) => type === "retention-held");
const heldSamples = async (gateway) => (await readMetrics(gateway)).samples.filter(({ name }) => name === "streamld_retention_held_seconds");

const untilHolds = (gateway, count) =>
  until(async () => {
    const holds = await holdsOf(gateway);
    return holds.length === count && holds;
  }, `${count} holds`);

/** Gives the stream three events, of which the consumer has processed one. */
async function lagBehind(gateway, stream, consumer) {
  await fill(gateway, stream, 3);
  await saveOffset(gateway, stream, consumer, 1);
}

describe("a consumer that holds back a rule", { concurrency: true }, () => {
  for (const { stream, match, consumer } of [
    { stream: "jobs", consumer: "billing" },
    { stream: "it's $HOME", consumer: '-a "b"; c' },
    { stream: "é jobs.eu", match: "é jobs.*", consumer: "it's" },
  ])
    test(`is named with a command that ends the hold: ${consumer} of ${match ?? stream}`, async (t) => {
      const gateway = await startGateway(t);
      await fill(gateway, stream, 3);
      await (match ? consumePattern(gateway, match, consumer, 1) : saveOffset(gateway, stream, consumer, 1));
      const preview = await runToEnd(["retention", "*", "--count", "0", "--dry-run", "--url", gateway.base]);
      const { streams } = (await call(gateway, "PUT", `${rulePath("*")}&dry-run=true`, { body: '{"count":0}' })).json;
      assert.deepEqual(streams, [{ stream, events: 1, kept: 2, held: 2, consumers: [{ consumer, offset: 1, ...(match && { match }) }] }]);

      await setRule(gateway, "*", { count: 0 });

      const hold = await listedProblem(gateway, "retention-held", /2 events/);
      assert.deepEqual([hold.stream, hold.match, hold.consumer, hold.severity], [stream, match, consumer, "info"]);
      const [sample, ...others] = await heldSamples(gateway);
      assert.deepEqual([Object.keys(sample.labels), others], [[match ? "match" : "stream", "consumer"], []]);
      assert.ok(sample.value >= 2, `${sample.value}`);
      const [, command] = /`(.*)`/.exec(hold.remedy);
      assert.ok(preview.stdout.includes(`\n  ${command}\n`), preview.stdout);
      const doctor = await runToEnd(["doctor", gateway.base]);
      assert.ok(doctor.code === 0 && doctor.stdout.replace(/\s+/g, " ").includes(command), doctor.stdout);

      const removal = await run("env", [`STREAMLD_URL=${gateway.base}`, "bash", "-c", `streamld() { "$0" "$@"; }; ${command}`, program]);

      assert.equal(removal.code, 0, removal.stderr);
      await trimmedTo(gateway, stream, 0);
      await untilHolds(gateway, 0);
      assert.deepEqual(await heldSamples(gateway), []);
    });

  test("is listed once by each gateway of the store, however many streams its pattern has", async (t) => {
    const leader = await startGateway(t);
    await lagBehind(leader, "own", "billing");
    for (const name of "abc") await fill(leader, `s.${name}`, 2);
    await consumePattern(leader, "s.*", "mailer", 1);
    await setRule(leader, "*", { count: 0 });
    await trimmedTo(leader, "own", 2);

    const second = await startGateway(t, { store: leader.store });

    for (const gateway of [leader, second]) {
      const holds = await untilHolds(gateway, 2);
      assert.deepEqual(holds.map(({ consumer, match, stream }) => `${consumer} ${match ?? stream}`).sort(), ["billing own", "mailer s.*"]);
    }
    await consumePattern(second, "s.*", "mailer", 9);
    await saveOffset(second, "own", "billing", 3);
    for (const gateway of [leader, second]) await untilHolds(gateway, 0);
    await second.stop();
  });

  test("is not named to a token that may not see it", async (t) => {
    const own = { publish: ["a.*"], subscribe: ["a.*"], consumers: ["*"], admin: true };
    const gateway = await startClosedGateway(t, { tenant: own });
    for (const stream of ["a.1", "b.1"]) await lagBehind(gateway, stream, `worker of ${stream}`);
    await fill(gateway, "a.2", 3);
    await consumePattern(gateway, "*.2", "secret", 1);
    await setRule(gateway, "*", { count: 0 });
    await untilHolds(gateway, 3);
    const headers = as("tenant");

    assert.deepEqual(
      (await holdsOf(gateway, headers)).map(({ consumer }) => consumer),
      ["worker of a.1"],
    );
    const metrics = await call(gateway, "GET", "/metrics", { headers });
    assert.deepEqual(metrics.text.match(/(?<=^streamld_retention_held_seconds)\{.*\}/gm), ['{stream="a.1",consumer="worker of a.1"}']);
    const preview = await call(gateway, "PUT", `${rulePath("a.2")}?dry-run=true`, { headers, body: '{"count":0}' });
    assert.deepEqual(preview.json.streams, [{ stream: "a.2", events: 0, kept: 2, held: 2, consumers: [] }]);
    assert.deepEqual((await call(gateway, "DELETE", at("a.2", "/events?through=3&dry-run=true"), { headers })).json.consumers, []);
    assert.doesNotMatch(
      assertProblem(await call(gateway, "DELETE", at("a.2", "?guard=consumers"), { headers }), 409, "consumers-behind").detail,
      /secret/,
    );
  });

  test("is listed when one of the 20 older holds has ended", async (t) => {
    const gateway = await startGateway(t);
    await Promise.all(Array.from({ length: 20 }, (_, n) => lagBehind(gateway, `s.${n}`, "worker")));
    await setRule(gateway, "s.*", { count: 0 });
    await untilHolds(gateway, 20);
    await lagBehind(gateway, "later", "worker");
    await setRule(gateway, "later", { count: 0 });
    await trimmedTo(gateway, "later", 2);
    await afterRound(gateway);
    await afterRound(gateway);
    const holds = await holdsOf(gateway);
    assert.deepEqual([holds.length, holds.filter(({ stream }) => stream === "later")], [20, []]);
    assert.equal((await heldSamples(gateway)).length, 20);

    await saveOffset(gateway, "s.7", "worker", 3);

    await listedProblem(gateway, "retention-held", /'later'/);
  });

  test("is named if only the expiry of an empty stream is left", async (t) => {
    const gateway = await startGateway(t);
    await lagBehind(gateway, "s", "worker");
    await call(gateway, "DELETE", at("s", "/events?through=3"));

    await setRule(gateway, "s", { expireAt: Date.now() });

    await listedProblem(gateway, "retention-held", /holds back the deletion of the stream 's'$/);
  });
});
