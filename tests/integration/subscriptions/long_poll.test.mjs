// engines: sqlite postgres
// builds: quick asan
// load: light
//
// Long-poll: a page that waits for its first event.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { sharedGateway, startGateway } from "../../support/gateway.mjs";
import { at, call, fill, publish, publishBatch, subscriptionCount } from "../../support/http.mjs";
import { until } from "../../support/wait.mjs";

describe("long-poll", () => {
  const gateway = sharedGateway();
  const poll = (stream, query, options) => call(gateway, "GET", at(stream, `/events?${query}`), options);

  test("it answers at once where there is an event", async () => {
    await fill(gateway, "poll", 3);
    const begun = Date.now();

    const answer = await poll("poll", "after=1&wait=60");

    assert.ok(Date.now() - begun < 45_000, "before its time is over");
    assert.deepEqual(
      answer.json.events.map((event) => event.sequence),
      [2, 3],
    );
    assert.deepEqual([answer.json.after, answer.json.next, answer.json.head], [1, 3, 3]);
    assert.match(answer.headers["cache-control"], /no-cache|no-store/);
  });

  test("a page omits trimmed events that are still cached for waiting long-polls", async () => {
    await fill(gateway, "cached", 1);
    const waiting = [1, 2].map(() => poll("cached", "after=1&key=last&wait=60"));
    await until(async () => (await subscriptionCount(gateway, "cached")) === 2, "two long-polls");
    await fill(gateway, "cached", 4, 3);

    const { json } = await poll("cached", "after=1&strict=false");

    assert.deepEqual([json.events.map((event) => event.sequence), json.oldestAvailable], [[4, 5], 4]);
    assert.equal((await poll("cached", "after=1")).json.reason, "trimmed");
    await publish(gateway, "cached", "0", { query: "?key=last" });
    await Promise.all(waiting);
  });

  test("it answers as soon as an event comes", async () => {
    await fill(gateway, "poll-later", 3);
    const waiting = poll("poll-later", "after=3&wait=60");
    await until(async () => (await subscriptionCount(gateway, "poll-later")) === 1, "the poll waits");
    const published = Date.now();
    await publish(gateway, "poll-later", { late: true });

    const answer = await waiting;

    assert.ok(Date.now() - published < 45_000, "before its time is over");
    assert.deepEqual(
      answer.json.events.map((event) => event.sequence),
      [4],
    );
    assert.deepEqual([answer.json.next, answer.json.head], [4, 4]);
  });

  test("it answers with an empty page when the time is over", async () => {
    await fill(gateway, "poll-none", 3);
    const begun = Date.now();

    const answer = await poll("poll-none", "after=3&wait=1");

    assert.ok(Date.now() - begun >= 900, "not before its time");
    assert.equal(answer.status, 200);
    assert.deepEqual([answer.json.events, answer.json.after, answer.json.next, answer.json.head], [[], 3, 3, 3]);
  });

  test("without a start it waits for the next event", async () => {
    await fill(gateway, "poll-live", 3);
    const waiting = poll("poll-live", "wait=60");
    await until(async () => (await subscriptionCount(gateway, "poll-live")) === 1, "the poll waits");
    await publish(gateway, "poll-live", {});

    const answer = await waiting;

    assert.deepEqual(
      answer.json.events.map((event) => event.sequence),
      [4],
    );
    assert.equal(answer.json.after, 3);
  });

  test("it waits for a stream that does not exist yet", async () => {
    const none = await poll("poll-unborn", "after=0&wait=1");
    const waiting = poll("poll-unborn", "after=0&wait=60");
    await publish(gateway, "poll-unborn", { born: true });
    const born = await waiting;

    assert.equal(none.status, 200, none.text);
    assert.deepEqual([none.json.events, none.json.head, none.json.epoch], [[], 0, undefined]);
    assert.deepEqual(
      born.json.events.map((event) => event.sequence),
      [1],
    );
  });

  test("with a key it waits for that key's events and scans past the others", async () => {
    await publish(gateway, "poll-key", {}, { query: "?key=b" });

    const none = await poll("poll-key", "after=0&key=a&wait=1");
    const waiting = poll("poll-key", "after=1&key=a&wait=60");
    await publish(gateway, "poll-key", {}, { query: "?key=b" });
    await publish(gateway, "poll-key", {}, { query: "?key=a" });
    const found = await waiting;

    assert.deepEqual([none.json.events, none.json.next], [[], 1]);
    assert.deepEqual(
      found.json.events.map((event) => event.sequence),
      [3],
    );
  });

  test("it has a batch whole, however large, or as much as its limit lets in", async () => {
    const values = Array.from({ length: 1001 }, (_, n) => ({ n, note: "x".repeat(300) }));
    await call(gateway, "PUT", at("poll-whole"));
    const polls = [poll("poll-whole", "after=0&wait=60&limit=1000"), poll("poll-whole", "after=0&wait=60&limit=700")];
    await until(async () => (await subscriptionCount(gateway, "poll-whole")) === 2, "the polls wait");
    await publishBatch(gateway, "poll-whole", values);

    const sizes = (await Promise.all(polls)).map((answer) => answer.json.events.length);
    const late = await poll("poll-whole", "after=1&wait=0&limit=1000");

    assert.deepEqual([...sizes, late.json.events.length], [1000, 700, 1000]);
  });

  test("it keeps to its limit", async () => {
    await fill(gateway, "poll-limit", 10);

    const answer = await poll("poll-limit", "after=0&wait=5&limit=4");

    assert.deepEqual([answer.json.events.length, answer.json.next], [4, 4]);
    assert.ok(answer.link("next"));
  });
});

test("a long-poll of a stream that begins meanwhile tells its epoch and head", async (t) => {
  const gateway = await startGateway(t);
  const waiting = call(gateway, "GET", at("new", "/events?wait=60"), { fresh: true });
  await until(
    async () => (await call(gateway, "GET", "/metrics")).text.includes(`streamld_readers{transport="longpoll"} 1\n`),
    "the long-poll waits",
  );

  await publish(gateway, "new", "1");

  const page = (await waiting).json;
  const info = (await call(gateway, "GET", at("new"))).json;
  assert.equal(page.head, 1);
  assert.equal(page.oldestAvailable, 1);
  assert.equal(page.epoch, info.epoch);
});

test("a poll of a busy stream that has caught up reports no backlog", async (t) => {
  const gateway = await startGateway(t);
  let after = await publish(gateway, "busy", "0");
  let isPolling = true;
  const publishers = Array.from({ length: 4 }, async () => {
    while (isPolling) await publish(gateway, "busy", "0", { query: "?key=price" });
  });

  const backlogs = [];
  for (let round = 0; round < 30; round += 1) {
    const { json } = await call(gateway, "GET", at("busy", `/events?after=${after}&wait=${round % 2}&conflate=5s&limit=1000`));
    backlogs.push(json.head - json.next);
    after = json.next;
  }
  isPolling = false;
  await Promise.all(publishers);

  assert.ok(after > 1);
  assert.equal(Math.max(...backlogs), 0, `${backlogs}`);
});
