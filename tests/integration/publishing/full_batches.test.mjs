// engines: sqlite postgres
// builds: release
// extended: sqlite postgres
// load: alone
//
// A batch of the default maximum size, such as the full buffer of a log shipper. The store has ten seconds for a write,
// which is too little while other tests use the processors.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { assertPeak, becomesIdle, mebibyte, startWithLimit } from "../../support/container.mjs";
import { startGateway } from "../../support/gateway.mjs";
import { assertDense, assertProblem, at, call, publish, streamInfo } from "../../support/http.mjs";
import { metric } from "../../support/metrics.mjs";
import { eventsFor, publishMany, streamNames } from "../../support/publish_many.mjs";
import { needsMount } from "../../support/tools.mjs";
import { readEach } from "../../support/transports.mjs";
import { until, workloadSeconds } from "../../support/wait.mjs";

const full = 100_000;
const records = (count, bytes = 100) => Array.from({ length: count }, (_, n) => `{"n":${n},"log":"${"x".repeat(bytes)}"}`);
const sendLines = (gateway, lines, query = "") =>
  call(gateway, "POST", at("logs", `/events${query}`), { headers: { "content-type": "application/x-ndjson" }, body: lines.join("\n"), fresh: true });

/** Publishes to another stream until `work` has ended, and returns its result. */
async function whilePublishing(gateway, work) {
  let isDone = false;
  const result = work.finally(() => (isDone = true));
  while (!isDone) await publish(gateway, "other", 1);
  return result;
}

async function assertDelivered(gateway, lines) {
  const readers = [
    ["SSE", { stream: "logs", after: 0 }],
    ["SSE", { path: at("logs", `/events?after=0&where=/log=${JSON.parse(lines[0]).log}`) }],
    ["WebSocket", { stream: "logs", after: 0 }],
    ["SSE", { path: "/events?match=log*&after=0" }],
  ].map(([transport, request]) => {
    const sequences = [];
    void readEach(gateway, transport, request, ({ event }) => event && sequences.push(event.sequence));
    return sequences;
  });
  await until(async () => (await metric(gateway, "streamld_readers")) === readers.length, "the subscribers");

  const answer = await whilePublishing(gateway, sendLines(gateway, lines));
  await publish(gateway, "logs", lines[0]);

  assert.deepEqual(answer.json, { stream: "logs", first: 1, last: full });
  await until(() => readers.every((sequences) => sequences.length > full), "all events", workloadSeconds);
  for (const sequences of readers) assertDense(sequences, 1, full + 1);
  assert.equal(await metric(gateway, "streamld_readers"), readers.length);
}

test("a full batch is stored, while other publishes succeed and subscribers get every event", async (t) =>
  assertDelivered(await startGateway(t), records(full)));

test("a full batch is atomic, as lines and as an array", async (t) => {
  const gateway = await startGateway(t);
  const sendArray = (count) => call(gateway, "POST", at("logs", "/events?each=element"), { body: `[${records(count)}]` });

  assertProblem(await sendLines(gateway, [...records(full - 1), "{"]), 400, "invalid-payload");
  assertProblem(await sendLines(gateway, records(full + 1)), 413, "payload-too-large");
  assertProblem(await sendArray(full + 1), 413, "payload-too-large");

  assert.deepEqual((await sendArray(full)).json, { stream: "logs", first: 1, last: full });
});

describe("in 128 MiB", { skip: needsMount() }, () => {
  const limit = 128 * mebibyte;

  test("subscribers in several formats get a full batch", async (t) => {
    const gateway = await startWithLimit(t, limit);
    await assertDelivered(gateway, records(full, 55));
    await assertPeak(t, gateway, limit);
  });

  test("a batch that would not fit is refused with the cause, but those of Fluent Bit and Vector fit", async (t) => {
    const gateway = await startWithLimit(t, limit);
    const longKey = `?key=${"k".repeat(512)}`;
    const append = { headers: { "content-type": "application/json" }, body: `[${records(full)}]` };

    for (const refusal of [
      await sendLines(gateway, records(full)),
      await sendLines(gateway, records(full, 0), longKey),
      await call(gateway, "PUT", "/durable/d", append),
    ])
      assert.match(assertProblem(refusal, 413, "payload-too-large").detail, /memory limit.*send smaller batches/);

    assert.doesNotMatch((await sendLines(gateway, records(6, 1_500_000))).json.detail, /memory/);
    for (const [lines, query] of [[records(18_000)], [records(43_000, 220)], [records(10_000, 1600), longKey]])
      assert.equal((await sendLines(gateway, lines, query)).status, 201);
    await assertPeak(t, gateway, limit);
  });

  test("full batches from several senders are stored or refused whole", async (t) => {
    const gateway = await startWithLimit(t, limit);
    const lines = records(full, 55);

    const answers = await whilePublishing(gateway, Promise.all(Array.from({ length: 4 }, () => sendLines(gateway, lines))));

    const refused = answers.filter(({ status }) => status !== 201);
    for (const answer of refused) assertProblem(answer, 429, "too-many-requests");
    assert.equal((await streamInfo(gateway, "logs")).head, (answers.length - refused.length) * full);
    await becomesIdle(gateway);
    await assertPeak(t, gateway, limit);
  });

  test("POST /events can name 30,000 streams, but not 100,000, or as many with long names", async (t) => {
    const gateway = await startWithLimit(t, limit);

    for (const streams of [streamNames("refused", full), streamNames("x".repeat(400), 30_000)])
      assert.match(assertProblem(await publishMany(gateway, eventsFor(streams)), 413, "payload-too-large").detail, /memory limit/);

    assert.equal((await call(gateway, "GET", "/streams")).json.streams.length, 0);
    assert.equal((await publishMany(gateway, eventsFor(streamNames("user", 30_000)))).status, 201);
    await assertPeak(t, gateway, limit);
  });
});
