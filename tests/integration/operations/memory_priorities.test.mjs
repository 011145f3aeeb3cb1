// engines: sqlite
// builds: release
// extended: sqlite
// load: light
// tools: iproute
//
// Who is served while a crowd fills the memory budget, and what happens when the limit changes.

import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { describe, test } from "node:test";
import { becomesIdle, heldBytes, inContainer, mebibyte, startWithLimit } from "../../support/container.mjs";
import { sendCrowd } from "../../support/crowd_clients.mjs";
import { at, call, publish, publishBatch, streamInfo } from "../../support/http.mjs";
import { metric } from "../../support/metrics.mjs";
import { run } from "../../support/process.mjs";
import { openRequest, overHttp } from "../../support/protocol.mjs";
import { untilStalled } from "../../support/stalled_sockets.mjs";
import { listedProblem, problemsOf } from "../../support/status.mjs";
import { advanceUntil, startWithClock } from "../../support/test_clock.mjs";
import { needsMount } from "../../support/tools.mjs";
import { until, within } from "../../support/wait.mjs";
import { WsClient, withWs } from "../../support/websocket.mjs";

const limit = 128 * mebibyte;
const text = (bytes) => JSON.stringify("x".repeat(bytes - 2));
const json = { "content-type": "application/json" };
const readers = (gateway, transport) => metric(gateway, "streamld_readers", { transport });
const budgetOf = (gateway) => metric(gateway, "streamld_memory_budget_bytes", { pool: "responses" });
const setLimit = (gateway, file, value) => writeFileSync(`/proc/${gateway.pid}/root/sys/fs/cgroup/${file}`, `${value}\n`);

function setLimits(gateway, value) {
  for (const file of ["memory.max", "memory/memory.limit_in_bytes"]) setLimit(gateway, file, value);
}

async function publishWithoutLength(target, body) {
  const { request, response } = openRequest(target, { method: "POST", path: at("small", "/events"), headers: json, isStreaming: true });
  request.end(body);
  return (await response).resume().statusCode;
}

describe("under a memory limit", { skip: needsMount() }, () => {
  for (const isHttp2 of [false, true])
    test(`small work does not wait for a crowd of large uploads without a length, over HTTP/${isHttp2 ? 2 : 1.1}`, async (t) => {
      const gateway = await startWithClock(t, inContainer(limit));
      const upload = { method: "POST", path: at("large", "/events"), headers: json, body: Buffer.from(text(200_000)) };
      const sockets = await sendCrowd(t, gateway, { isHttp2 }, isHttp2 ? 400 : 1200, () => upload);
      // The HTTP/2 crowd is smaller, because its connections and their input would bring the process close to the limit.
      if (isHttp2) await until(async () => (await heldBytes(gateway, "large_requests")) > 45 * mebibyte, "paused uploads");
      else await until(() => metric(gateway, "streamld_refused_total", { limit: "memory" }), "more uploads than can pause");
      await until(async () => (await heldBytes(gateway, "small_requests")) < mebibyte, "the uploads to leave the small share");

      const body = text(60_000);
      for (const version of [1, 2]) {
        await publish(overHttp(version, gateway), "small", body, { headers: json });
        assert.equal(await publishWithoutLength(overHttp(version, gateway), body), 201);
        assert.equal((await call(overHttp(version, gateway), "GET", at("small", "/events?limit=1"))).json.events.length, 1);
      }
      const answer = await withWs(gateway, "", (client) => client.ask({ "@type": "Publish", stream: "small", payload: body }));

      assert.equal(answer.sequence, 5);
      assert.equal((await call(gateway, "GET", at("large"))).status, 404);
      for (const socket of sockets) socket.destroy();
      await gateway.advance(5);
      await becomesIdle(gateway);
    });

  // In each burst, more uploads arrive at once than the budget holds.
  for (const [count, bytes, query] of [
    [400, 200_000, ""],
    [400, 200_000, "?each=line"],
    [800, 60_000, ""],
  ])
    for (const version of [1, 2])
      test(`a burst of ${count} uploads${query} of ${bytes} bytes is stored whole, over HTTP/${version}`, async (t) => {
        const gateway = await startWithClock(t, inContainer(limit));
        const options = { headers: { "content-type": "application/x-ndjson" }, body: `${text(19_999)}\n`.repeat(bytes / 20_000) };
        const upload = () => call(overHttp(version, gateway), "POST", at("burst", `/events${query}`), { ...options, fresh: version === 1 });

        const answers = await Promise.all(Array.from({ length: count }, upload));

        assert.deepEqual(new Set(answers.map(({ status }) => status)), new Set([201]));
        assert.equal((await streamInfo(gateway, "burst")).head, (count * bytes) / 20_000);
        await becomesIdle(gateway);
      });

  test("a small publish does not wait for streaming publishes whose lines are unfinished", async (t) => {
    const gateway = await startWithClock(t, inContainer(limit));
    const upload = { method: "POST", path: at("lines", "/events?each=line"), headers: { "content-type": "text/plain" }, body: "x".repeat(60_000) };
    const budget = await budgetOf(gateway);
    await sendCrowd(t, gateway, {}, 700, () => upload);
    await until(async () => (await heldBytes(gateway, "small_requests")) > 0.9 * budget, "the lines to fill the budget");

    // The writers wake up four times a second.
    for (let round = 0; round < 5; round += 1) {
      await gateway.advance(0.3);
      await within(publish(gateway, "small", 1), "the small publish", 30);
    }

    assert.equal(await metric(gateway, "streamld_refused_total"), 0);
  });

  test("a small WebSocket message that has arrived does not wait for slow uploads", async (t) => {
    const gateway = await startWithClock(t, inContainer(limit));
    const upload = { method: "POST", path: at("slow", "/events"), headers: { ...json, "content-length": 60_000 }, body: "x".repeat(57_000) };
    const budget = await budgetOf(gateway);
    await sendCrowd(t, gateway, {}, 600, () => upload);
    await until(async () => (await heldBytes(gateway, "small_requests")) > 0.9 * budget, "the uploads to fill the budget");

    for (const perMessageDeflate of [false, true])
      for (const bytes of [8000, 60_000]) {
        const send = (client) =>
          Promise.all([1, 2, 3, 4, 5].map(() => client.ask({ "@type": "Publish", stream: "small", payload: "x".repeat(bytes) })));
        const answers = await advanceUntil(gateway, withWs(gateway, "", send, { perMessageDeflate }), 3);
        for (const answer of answers) assert.equal(answer["@type"], "Published");
      }
  });

  test("an oversized form is refused before it is copied", async (t) => {
    const gateway = await startWithLimit(t, limit);
    const headers = { "content-type": "application/x-www-form-urlencoded" };
    const before = await gateway.rss("VmHWM");

    for (const name of ["photo", "payload"])
      assert.equal((await call(gateway, "POST", at("forms", "/events"), { headers, body: `${name}=${"x".repeat(15 * mebibyte)}` })).status, 413);

    assert.ok((await gateway.rss("VmHWM")) - before < 25 * mebibyte);
  });

  test("streaming publishes that cannot pause are aborted, and the gateway keeps responding", async (t) => {
    const gateway = await startWithLimit(t, limit / 2);
    const upload = { method: "POST", path: at("lines", "/events?each=line"), headers: { "content-type": "text/plain" }, body: "x".repeat(200_000) };

    await sendCrowd(t, gateway, { isHttp2: true }, 600, () => upload);

    await until(() => metric(gateway, "streamld_refused_total", { limit: "memory" }), "a refusal");
    await publish(gateway, "small", 1);
  });

  for (const path of [at("live", "/events?after=1&wait=60"), "/events?match=liv*&wait=60"])
    test(`slow long-polls of ${path} share their page`, async (t) => {
      const gateway = await startWithLimit(t, limit, "--shards", "1");
      await publish(gateway, "live", 1);
      await sendCrowd(t, gateway, { isHttp2: true }, 300, () => ({ path }));
      await until(async () => (await readers(gateway, "longpoll")) === 300, "the long-polls");

      await publish(gateway, "live", text(200_000));

      await until(async () => (await readers(gateway, "longpoll")) === 0, "the responses");
      // The pages of a pattern do not always have identical bytes.
      const pages = async () => Math.round((await heldBytes(gateway)) / 200_000);
      await until(async () => (await pages()) <= 3, "at most three pages");
      t.diagnostic(`${await pages()} pages`);
      assert.ok((await pages()) > 0);
      assert.equal(await metric(gateway, "streamld_refused_total"), 0);
    });

  test("while only the budget is full, stalled pages are disconnected, but subscribers that hold little are not", async (t) => {
    const gateway = await startWithClock(t, inContainer(limit));
    await publishBatch(gateway, "pages", Array(500).fill(text(8000)));
    await publishBatch(gateway, "jobs", Array(10_000).fill(text(400)));
    await sendCrowd(t, gateway, {}, 5, () => ({ path: at("jobs", "/events?after=0"), headers: { accept: "text/event-stream" } }));
    await untilStalled(gateway, 5);
    let after = 0;
    const view = (count) => sendCrowd(t, gateway, {}, count, () => ({ path: at("pages", `/events?limit=500&after=${after++}`) }));
    await view(12);

    for (let seconds = 0; seconds < 25; seconds += 1) await Promise.all([view(1), gateway.advance(1)]);

    await listedProblem(gateway, "stalled-readers-disconnected");
    assert.equal(await readers(gateway, "sse"), 5);
  });

  test("a stalled crowd that asks for batches shares them, and leaves room for a large page", async (t) => {
    const gateway = await startWithLimit(t, limit);
    await publishBatch(gateway, "jobs", Array(50_000).fill(text(80)));
    const crowd = await Promise.all(Array.from({ length: 300 }, () => WsClient.open(gateway)));
    t.after(() => crowd.map((client) => client.terminate()));

    for (const client of crowd) client.socket.pause();
    process.kill(gateway.pid, "SIGSTOP"); // The gateway then finds all requests together.
    for (const client of crowd) client.send({ stream: "jobs", after: 0, "@batch": true });
    process.kill(gateway.pid, "SIGCONT");
    await untilStalled(gateway, crowd.length);

    // Even readers that have fallen out of step need only two small batches each. A copy of the page for each needs over 32 MiB.
    assert.ok((await heldBytes(gateway)) < 26 * mebibyte);
    assert.equal((await call(gateway, "GET", at("jobs", "/events?after=0&limit=1000"))).status, 200);
  });

  test("the budget follows memory.high and memory.max", async (t) => {
    const gateway = await startWithLimit(t, 3 * limit);
    const becomes = (mebibytes) => until(async () => (await budgetOf(gateway)) === mebibytes * mebibyte, `a budget of ${mebibytes} MiB`);
    await becomes(116);

    setLimit(gateway, "memory.high", 192 * mebibyte);
    await becomes(52);
    setLimit(gateway, "memory.high", "max");
    setLimits(gateway, 6 * limit);
    await becomes(244);
    setLimits(gateway, "max");
    await becomes(0);
  });

  test("the first receive buffer of a connection is small only under a low limit", async (t) => {
    async function bufferUnder(bytes) {
      const gateway = await startWithLimit(t, bytes);
      const { stdout } = await run("ss", ["--tcp", "--listening", "--memory", `sport = :${gateway.port}`]);
      return Number(/,rb(\d+)/.exec(stdout)[1]);
    }
    const systemDefault = Number(readFileSync("/proc/sys/net/ipv4/tcp_rmem", "utf8").split(/\s+/)[1]);

    assert.equal(await bufferUnder(limit), 32 * 1024);
    assert.equal(await bufferUnder(3 * limit), 116 * 1024);
    assert.equal(await bufferUnder(4 * limit), systemDefault);
  });

  test("a low limit does not cap the window of a connection", async (t) => {
    const gateway = await startWithLimit(t, limit);
    await sendCrowd(t, gateway, {}, 1, () => ({ path: "/healthz" }));
    const { stdout } = await run("ss", ["--tcp", "--info", `sport = :${gateway.port}`]);
    assert.ok(Number(/wscale:\d+,(\d+)/.exec(stdout)[1]) >= 4, stdout);
  });

  test("a gateway that started without a limit asks for a restart when it gets one", async (t) => {
    const gateway = await startWithLimit(t, "max");
    assert.deepEqual(await problemsOf(gateway), []);

    setLimits(gateway, limit);

    assert.equal((await listedProblem(gateway, "memory-limit-ignored")).remedy, "restart the gateway");
  });
});
