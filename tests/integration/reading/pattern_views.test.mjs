// engines: sqlite postgres
// builds: broad asan
//
// Start options, filters, conflation and consumers of patterns.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { as, operatorFile, tokenLines } from "../../support/credentials.mjs";
import { runToEnd, sharedGateway, startGateway } from "../../support/gateway.mjs";
import { at, call, publishBatch } from "../../support/http.mjs";
import { brief, patternReaders } from "../../support/pattern_readers.mjs";
import { withSse } from "../../support/sse.mjs";
import { compact, writeKeys } from "../../support/tables.mjs";
import { until } from "../../support/wait.mjs";
import { withWs } from "../../support/websocket.mjs";

const summary = (items) => items.map((item) => brief(item) + ((item.event ?? item).deleted && !item.reason ? "-" : "")).join(" ");

describe("views of a pattern", () => {
  const gateway = sharedGateway();

  async function page(query) {
    const answer = await call(gateway, "GET", `/events?${query}`, { headers: { accept: "application/json" } });
    assert.equal(answer.status, 200, answer.text);
    return answer.json;
  }
  const read = async (query) => summary((await page(query)).events);
  const writeRows = (stream, count) =>
    call(gateway, "POST", at(stream, "/events"), {
      headers: { "content-type": "application/x-ndjson; profile=envelope" },
      body: Array.from({ length: count }, (_, n) => `{"key":"k${n}","payload":${n}}\n`).join(""),
    });

  test("a full page has caught up exactly if no further event matches", async () => {
    await writeRows("full.a", 3);
    await writeRows("full.b", 2);
    await writeRows("unrelated", 1);
    await writeRows("long.a", 2000);
    const lastPages = ["limit=5", "last=3", "from=latest&limit=5", "after=0&limit=5&wait=30", "limit=5&format=messages", "key=k0&limit=2"];
    const expected = [
      ...lastPages.map((query) => [`match=full.*&${query}`, true]),
      ["match=long.*&where==7&limit=1", true],
      ["match=full.*&limit=4", false],
      ["match=long.*&limit=512", false],
    ];

    for (const [query, caughtUp] of expected) {
      const { json, headers } = await call(gateway, "GET", `/events?${query}`, { headers: { accept: "application/json" } });
      assert.deepEqual([json.caughtUp, /rel="next"/.test(headers.link)], [caughtUp, !caughtUp], query);
    }
  });

  test("a table is the state at its start, and resumes exactly during its load on every transport", async () => {
    await writeKeys(gateway, "t.ü", "aba-");
    await writeKeys(gateway, "t.ä", "ab");
    await writeKeys(gateway, "t.a", "abab");
    await compact(gateway, "t.a");
    const first = await page("match=t.*&from=latest&limit=1");
    assert.equal(summary(first.events), "t.a:3");
    assert.equal(first.caughtUp, false);

    await writeKeys(gateway, "t.ü", "aB");
    await writeKeys(gateway, "t.b", "a");
    for (const [name, reader] of Object.entries(patternReaders)) {
      const { items } = await reader(gateway, "t.*", first.next);
      assert.equal(summary(items), "t.a:4 t.ä:1 t.ä:2 t.ü:2 t.ü:3 t.ü:5 t.ü:6- t.b:1", name);
    }
  });

  test("a table that compaction overtakes during its load is complete, and a gap follows", async () => {
    for (const stream of ["k.a", "k.b"]) await writeKeys(gateway, stream, "abc");
    const first = await page("match=k.*&from=latest&where==1&limit=1");
    assert.equal(summary(first.events), "k.a:1");
    await writeKeys(gateway, "k.a", "a", 2);
    await writeKeys(gateway, "k.b", "b");
    for (const stream of ["k.a", "k.b"]) await compact(gateway, stream);
    const rest = await page(`match=k.*&after=${first.next}&where==1&removals=true`);
    assert.equal(summary(rest.events), "k.a:2 k.a:3 k.a:4- k.b:1 k.b:3 k.b:4");
    assert.equal(summary((await page(`match=k.*&after=${rest.next}`)).signals), "k.a:trimmed k.b:trimmed");

    for (const view of ["", "&conflate=1s"]) {
      const fresh = await page(`match=k.*&from=latest&where==1${view}`);
      assert.equal(summary([...fresh.signals, ...fresh.events]), "k.a:2 k.a:3 k.b:1 k.b:3 k.b:4");
    }
  });

  test("tables and conflated reads have every row once if they span several pages", async () => {
    for (const stream of ["big.1", "big.2", "big.1", "big.2"]) assert.equal((await writeRows(stream, 700)).status, 201);
    const expected = ["big.1", "big.2"].flatMap((stream) => Array.from({ length: 700 }, (_, n) => `${stream}:${701 + n}`));
    for (const start of ["from=latest", "after=0&conflate=1s", "last=1400"]) {
      const rows = [];
      for (let path = `/events?match=big.*&limit=600&${start}`; path;) {
        const answer = await call(gateway, "GET", path);
        rows.push(...answer.json.events.map(brief));
        path = answer.link("next");
      }
      assert.deepEqual(rows, expected, start);
    }
  });

  test("last counts the matching events of all streams", async () => {
    assert.equal(await read("match=l.*&last=3"), "");
    await writeKeys(gateway, "l.a", "ab");
    await publishBatch(gateway, "l.b", [1, 2, 3]);
    await writeKeys(gateway, "other", "aaaaa");
    await writeKeys(gateway, "l.a", "a");
    assert.equal(await read("match=l.*&last=0&limit=9"), "");
    assert.equal(await read("match=l.*&last=3"), "l.b:2 l.b:3 l.a:3");
    assert.equal(await read("match=l.*&last=2&key=a"), "l.a:1 l.a:3");
    assert.equal(await read("match=l.*&last=99"), "l.a:1 l.a:2 l.b:1 l.b:2 l.b:3 l.a:3");
    for (const query of ["last=10001", "from=snapshot", "before=3"])
      assert.equal((await call(gateway, "GET", `/events?prefix=l.&${query}`)).status, 400, query);
  });

  test("since starts at the first event of any stream that is not older", async () => {
    for (const stream of ["s.a", "s.b", "s.old"]) await writeKeys(gateway, stream, "--");
    const moment = (await page("match=s.*&last=1")).events[0].createdAtMs + 1;
    await until(() => Date.now() >= moment, "the next millisecond");
    for (const stream of ["s.b", "s.ab", "s.a"]) await writeKeys(gateway, stream, "-");
    const first = await page(`match=s.*&limit=1&since=${new Date(moment).toISOString()}`);
    assert.equal(summary(first.events), "s.b:3");
    assert.equal(await read(`match=s.*&after=${first.next}`), "s.ab:1 s.a:3");
    assert.equal(await read("match=s.*&since=2999-01-01T00:00:00Z"), "");
  });

  test("a row that leaves a filtered table is removed, also after a reconnect", async () => {
    await writeKeys(gateway, "f.a", "ab", { paid: true });
    await writeKeys(gateway, "f.b", "a", { paid: false });
    const path = "/events?match=f.*&from=latest&where=/paid=true";
    async function take(events, count) {
      const frames = [];
      while (frames.length < count) {
        const message = JSON.parse((await events.next()).data);
        if (message.event) frames.push(message);
      }
      return frames;
    }
    const position = await withSse(gateway, path, {}, async (events) => {
      assert.equal(summary(await take(events, 2)), "f.a:1 f.a:2");
      await writeKeys(gateway, "f.a", "a", { paid: false });
      await writeKeys(gateway, "f.b", "a", { paid: true });
      const frames = await take(events, 2);
      assert.equal(summary(frames), "f.a:3- f.b:2");
      return frames[1].position;
    });
    await writeKeys(gateway, "f.a", "b", { paid: false });
    const resumed = await withSse(gateway, path, { headers: { "last-event-id": position } }, (events) => take(events, 1));
    assert.equal(summary(resumed), "f.a:4-");
  });

  test("conflation keeps the newest event of each stream and key, and all signals", async () => {
    await writeKeys(gateway, "c.a", "ab-");
    await writeKeys(gateway, "c.b", "xaa");
    await writeKeys(gateway, "c.a", "A-");
    await call(gateway, "DELETE", at("c.b", "/events?through=1"));
    await call(gateway, "POST", at("c.a", "/events?close=true"));
    const { events, signals } = await page("match=c.*&conflate=1s");
    assert.equal(summary(events), "c.a:2 c.b:3 c.a:4- c.a:5");
    assert.equal(summary(signals), "c.b:trimmed c.a:end");
  });

  test("a live conflated reader gets a key at most once per interval", () =>
    withWs(gateway, "?match=live.*&conflate=200ms", async (socket) => {
      const began = performance.now();
      for (const newest of [3, 6, 9]) {
        await publishBatch(gateway, "live.a", [1, 2, 3], { query: "?key=a" });
        assert.equal((await socket.next()).event.sequence, newest);
      }
      assert.ok(performance.now() - began >= 400);
    }));

  test("a consumer's position only advances, and is where it starts", async () => {
    await writeKeys(gateway, "w.a", "---");
    const path = "/consumers/worker?match=w.*";
    const save = (position) => call(gateway, "PUT", path, { body: JSON.stringify({ position }) });
    const one = (await page("match=w.*&consumer=worker&limit=1")).next;
    assert.deepEqual((await save(one)).json, { position: one, advanced: true });
    const two = (await page("match=w.*&consumer=worker&limit=1")).next;
    const saved = await withWs(gateway, "", (socket) => socket.ask({ "@type": "SaveOffset", match: "w.*", consumer: "worker", position: two }));
    assert.equal(saved.advanced, true);
    assert.deepEqual((await save(one)).json, { position: two, advanced: false });
    assert.equal(await read("prefix=w.&consumer=worker"), "w.a:3");
    assert.deepEqual((await call(gateway, "GET", "/consumers?match=w.*")).json.consumers, [{ consumer: "worker", position: two }]);
    assert.deepEqual((await call(gateway, "GET", "/consumers?match=w.*&after=worker")).json.consumers, []);

    for (const wrong of [7, "7", "", "0123456789abcdef-1", `${two.slice(0, 16)}-999999`]) assert.equal((await save(wrong)).status, 400, wrong);
    assert.equal((await call(gateway, "DELETE", path)).status, 204);
    assert.deepEqual((await call(gateway, "GET", path)).json, { consumer: "worker", match: "w.*", position: "0" });
  });

  test("a consumer needs a pattern that identifies its streams", async () => {
    assert.match((await call(gateway, "GET", "/consumers")).json.detail, /`match` or `prefix` is required/);
    for (const path of ["/consumers/c?prefix=a*", "/events?prefix=a*&consumer=c"])
      assert.match((await call(gateway, "GET", path)).json.detail, /cannot use a `prefix` that contains/);
  });

  test("commands read a pattern, and list, reset and delete its consumers", async () => {
    const run = (command, ...args) => runToEnd([command, "--match", "cli.*", "--url", gateway.base, ...args]);
    const payloads = async (...args) => (await run(...args, "--format", "payload")).stdout;
    assert.equal(await payloads("read"), "");
    await publishBatch(gateway, "cli.a", [1, 2]);
    await publishBatch(gateway, "cli.b", [3]);
    assert.equal(await payloads("read"), "1\n2\n3\n");
    for (const [limit, rest] of [
      [2, "3\n"],
      [1, "2\n3\n"],
    ]) {
      await run("consumers", "c", "--reset", (await page(`match=cli.*&limit=${limit}`)).next);
      assert.equal(await payloads("read", "--consumer", "c"), rest);
    }
    assert.match((await run("consumers", "c", "--reset", "7")).stderr, /must be 0 or a position/);
    assert.equal(await payloads("tail", "--consumer", "c", "--limit", "1"), "2\n");
    assert.match((await run("consumers")).stdout, /^CONSUMER +POSITION\nc +[0-9a-f]{16}-\S+\n$/);

    await call(gateway, "DELETE", at("cli.a", "/events?through=2"));
    const overtaken = await run("read", "--consumer", "c");
    assert.match(overtaken.stderr, /cli.a: events were deleted/);
    assert.equal(overtaken.code, 1);
    await run("consumers", "c", "--delete");
    assert.equal((await run("consumers", "--json")).stdout, "");
  });
});

test("a token sees only its streams in a start, and uses only consumers of patterns that it covers", async (t) => {
  const tokens = operatorFile(tokenLines({ writer: { publish: ["*"] }, reader: { subscribe: ["p.a*"], consumers: ["c"] } }), t);
  const gateway = await startGateway(t, { args: ["--tokens", tokens] });
  for (const stream of ["p.a", "p.secret"]) await call(gateway, "POST", at(stream, "/events?key=k"), { headers: as("writer"), body: "1" });
  const ask = (method, path, body) => call(gateway, method, path, { headers: as("reader"), body });

  for (const start of ["last=1", "from=latest", "since=-1h"])
    assert.equal(summary((await ask("GET", `/events?prefix=p.&${start}`)).json.events), "p.a:1", start);
  for (const [prefix, status] of [
    ["p.", 403],
    ["p.a", 200],
  ]) {
    assert.equal((await ask("GET", `/events?prefix=${prefix}&consumer=c`)).status, status);
    assert.equal((await ask("PUT", `/consumers/c?prefix=${prefix}`, '{"position":"0"}')).status, status);
  }
});
