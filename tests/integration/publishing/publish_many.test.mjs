// engines: sqlite postgres
// builds: quick asan
//
// POST /events publishes to many streams in one request.

import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { describe, test } from "node:test";
import { as, operatorFile, tokenLines } from "../../support/credentials.mjs";
import { beginDrain, unhurriedDrain } from "../../support/drain.mjs";
import { sharedGateway, startGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, publish, readAll } from "../../support/http.mjs";
import { metric } from "../../support/metrics.mjs";
import { openRequest, overHttp } from "../../support/protocol.mjs";
import { eventsFor, manyRequest, publishMany, streamNames } from "../../support/publish_many.mjs";
import { setSchema } from "../../support/schemas.mjs";
import { openSqlPublisher } from "../../support/sql_publisher.mjs";
import { until } from "../../support/wait.mjs";

const once = { "idempotency-key": "once" };
const exists = async (gateway, stream) => (await call(gateway, "GET", at(stream))).status === 200;
const stored = (stream, first = 1, last = first) => ({ stream, first, last });

function assertFirstEvents(answer, streams) {
  assert.equal(answer.status, 201, answer.text.slice(0, 500));
  assert.deepEqual(answer.json, { results: streams.map((stream) => stored(stream)) });
}

describe("a request", () => {
  const origin = "https://app.example";
  const gateway = sharedGateway({ args: ["--allow-origin", origin] });

  test("stores the lines of each stream in order, whatever their line endings", async () => {
    const lines = ['\uFEFF{"streamId":"b/ü","payload":1}\r', "\r", ...eventsFor(["a"]), '{"streamId":"b/\\u00fc","key":"k","payload":2}', ""];
    const answer = await publishMany(gateway, lines, { origin, "content-type": "application/x-ndjson; profile=envelope" });

    assert.deepEqual(answer.json.results, [stored("b/ü", 1, 2), stored("a")]);
    assert.equal(answer.headers["access-control-allow-origin"], origin);
    const [first, second] = await readAll(gateway, "b/ü");
    assert.deepEqual([first.payload, second.payload, second.key], [1, 2, "k"]);
    assert.equal(await metric(gateway, "streamld_events_published_total"), 3);
  });

  test("stores nothing if a line is invalid", async () => {
    await setSchema(gateway, "typed", { type: "string" });
    for (const [line, status, slug] of [
      ['{"streamId"', 400, "invalid-payload"],
      [eventsFor(["a"]), 400, "invalid-payload"],
      [{ payload: 1 }, 400, "invalid-payload"],
      [{ streamId: 7, payload: 1 }, 400, "invalid-payload"],
      [{ streamId: "..", payload: 1 }, 400, "invalid-name"],
      [{ streamId: "a", payload: "x".repeat(2 ** 20) }, 413, "payload-too-large"],
      [{ streamId: "typed", payload: 1 }, 422, "schema-violation"],
    ]) {
      const problem = assertProblem(await publishMany(gateway, [...eventsFor(["valid"]), "", line], once), status, slug);
      assert.match(problem.detail, /^line 3: /);
      assert.equal(problem.results, undefined);
    }
    assert.equal(await exists(gateway, "valid"), false);
  });

  test("is rejected if it has options, another content type or no events", async () => {
    const lines = eventsFor(["a"]);
    for (const headers of [{ "if-match": '"1"' }, { "if-none-match": "*" }, { "streamld-key": "k" }])
      assertProblem(await publishMany(gateway, lines, headers), 400, "invalid-parameter");
    assertProblem(await call(gateway, "POST", "/events?close=true", manyRequest(lines)), 400, "invalid-parameter");
    assertProblem(await publishMany(gateway, lines, { "content-type": "application/json" }), 415, "unsupported-media-type");
    for (const blank of [[], ["", " "]]) assertProblem(await publishMany(gateway, blank), 400, "invalid-payload");
  });

  test("reports the first failure, and stores the other streams", async () => {
    await publish(gateway, "closed", 1, { query: "?close=true" });
    await publishMany(gateway, eventsFor(["differs"], 2), once);

    const answer = await publishMany(gateway, eventsFor(["closed", "differs", "open"]), once);

    assert.deepEqual(assertProblem(answer, 409, "stream-closed").results, [
      { stream: "closed", type: "/problems/stream-closed" },
      { stream: "differs", type: "/problems/idempotency-conflict" },
      stored("open"),
    ]);
  });

  test("can be retried, even after a schema has changed", async () => {
    await publishMany(gateway, eventsFor(["early"]), once);
    await setSchema(gateway, "early", { type: "string" });
    for (const replayed of [undefined, "true"]) {
      const answer = await publishMany(gateway, eventsFor(["early", "late"]), once);
      assertFirstEvents(answer, ["early", "late"]);
      assert.equal(answer.headers["idempotency-replayed"], replayed);
    }
  });

  test("can have 10,000 streams, and at most 100,000 events", async () => {
    const streams = streamNames("user", 10_000);
    assert.match(assertProblem(await publishMany(gateway, eventsFor(Array(100_001).fill("a"))), 413, "payload-too-large").detail, /^line 100001: /);
    assertFirstEvents(await publishMany(overHttp(2, gateway), eventsFor(streams)), streams);
  });
});

test("a request fills neither the queue nor the rate limit", async (t) => {
  const gateway = await startGateway(t, { args: ["--max-waiting-publishes", "16", "--publish-rate", "4"] });
  const send = async (streams) => assertFirstEvents(await publishMany(gateway, eventsFor(streams)), streams);
  await Promise.all([...["a", "b", "c"].map((prefix) => send(streamNames(prefix, 50))), publish(gateway, "single", 1)]);
});

// With this limit, a request stores one stream at a time.
const oneAtATime = ["--max-waiting-publishes", "2"];

test("a retry after kill -9 in the middle of a request stores each event once", async (t) => {
  const gateway = await startGateway(t);
  await gateway.stop();
  // If the request finishes before the kill, the test starts over with more streams.
  for (let count = 1000, missing = 0; missing === 0; count *= 2) {
    const streams = streamNames(`of${count}`, count);
    await gateway.start(...oneAtATime);
    const attempt = publishMany(gateway, eventsFor(streams), once).catch(() => {});
    await until(() => exists(gateway, streams[0]), "the first batch");
    await gateway.kill9();
    await attempt;
    await gateway.start();

    assertFirstEvents(await publishMany(gateway, eventsFor(streams), once), streams);

    missing = await metric(gateway, "streamld_events_published_total");
    assert.ok(missing < count);
    const listed = (await call(gateway, "GET", `/streams?prefix=of${count}.&limit=1000`)).json.streams;
    assert.equal(listed.filter(({ head }) => head === 1).length, 1000);
    await gateway.stop();
  }
});

describe("a request that waits for the store", () => {
  const streams = streamNames("held", 3);

  /** Calls `send`, and returns when its first batch waits for a lock. */
  async function blocked(t, gateway, send = () => publishMany(gateway, eventsFor(streams))) {
    const sql = await openSqlPublisher(gateway);
    t.after(() => sql.close());
    await sql.hold(streams[0]);
    const sent = send();
    await until(async () => (await metric(gateway, "streamld_store_waiting_appends")) === 1, "the first batch");
    return { sent, release: () => sql.release() };
  }

  test("completes during a drain", async (t) => {
    const gateway = await startGateway(t, { args: [...oneAtATime, ...unhurriedDrain] });
    const { sent, release } = await blocked(t, gateway);
    await beginDrain(gateway);
    await release();
    assertFirstEvents(await sent, streams);
    assert.equal((await gateway.exited).code, 0);
  });

  test("completes after its client has left", async (t) => {
    const gateway = await startGateway(t, { args: oneAtATime });
    const { sent, release } = await blocked(t, gateway, () => openRequest(gateway, manyRequest(eventsFor(streams))));
    sent.response.catch(() => {});
    sent.cancel();
    await release();
    await until(() => exists(gateway, streams[2]), "the last batch");
  });

  test("needs permission for every stream until it is queued", async (t) => {
    const tokens = operatorFile(tokenLines({ writer: { publish: ["held.*"], subscribe: ["*"] } }), t);
    const gateway = await startGateway(t, { args: [...oneAtATime, "--tokens", tokens] });
    assertProblem(await publishMany(gateway, eventsFor(streams)), 401, "unauthorized");
    gateway.headers = as("writer");
    assert.match(assertProblem(await publishMany(gateway, eventsFor([...streams, "other"])), 403, "forbidden").detail, /^line 4: /);

    const { sent, release } = await blocked(t, gateway);
    await writeFile(tokens, "# None\n");
    gateway.signal("SIGHUP");
    await until(async () => (await call(gateway, "GET", "/streams")).status === 401, "the revocation");
    await release();

    const denied = streams.slice(1).map((stream) => ({ stream, type: "/problems/unauthorized" }));
    assert.deepEqual(assertProblem(await sent, 401, "unauthorized").results, [stored(streams[0]), ...denied]);
  });
});

describe("a mistake", () => {
  const gateway = sharedGateway();

  test("in NDJSON: the advice keeps the content type", async () => {
    const post = (body, type = "application/x-ndjson") => call(gateway, "POST", "/events", { body, headers: { "content-type": type } });
    for (const body of ["{streamId:a}", "{'streamId':'a'}", "%7B%7D", '{\n"streamId":"a"\n}'])
      assert.doesNotMatch((await post(body)).json.detail, /--json|application\/json/);
    const line = '{"streamId":"a","payload":"café"}';
    const [, type] = /-ContentType '(.+)'/.exec((await post(Buffer.from(line, "latin1"))).json.detail);
    assert.equal((await post(line, type)).status, 201);
  });
});
