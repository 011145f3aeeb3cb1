// engines: sqlite postgres
// builds: broad asan
//
// The exact reasons of an incomplete read at the edges of each start option, and how they travel.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { captureTools } from "../../support/capture.mjs";
import { sharedGateway, startGateway } from "../../support/gateway.mjs";
import { at, call, fill, publish, publishBatch, streamInfo } from "../../support/http.mjs";
import { ready, startMirror } from "../../support/mirrors.mjs";
import { deleteStream } from "../../support/retention.mjs";
import { withSse } from "../../support/sse.mjs";
import { compact, sequencesOf, writeKeys } from "../../support/tables.mjs";
import { until } from "../../support/wait.mjs";
import { withWs } from "../../support/websocket.mjs";

describe("incomplete reads", () => {
  const origin = "https://app.example";
  const gateway = sharedGateway({ args: ["--allow-origin", origin, "--durable-streams", "/ds", "--capture-repair", "off"] });
  const get = (path, headers) => call(gateway, "GET", path, { headers: { accept: "application/json", ...headers } });
  const page = (stream, query) => get(stream.includes("*") ? `/events?match=${stream}&${query}` : at(stream, `/events?${query}`));
  const trim = (stream, through) => call(gateway, "DELETE", at(stream, `/events?through=${through}`));
  const follow = (answer) => get(/<([^>]*)>; rel="next"/.exec(answer.headers.link)[1]);

  async function assertReasons(stream, reasonsByQuery) {
    for (const [query, reasons] of Object.entries(reasonsByQuery)) {
      const { status, headers, json } = await page(stream, query);
      assert.deepEqual([status, headers["streamld-incomplete"], json.incomplete], [200, reasons, reasons?.split(", ")], `${stream}?${query}`);
    }
  }

  test("a start option is told only if it reaches past the oldest event", async () => {
    await writeKeys(gateway, "edge", "abacd");
    await trim("edge", 2);

    const common = { "last=3": undefined, "last=4": "trimmed", "last=1&key=a": undefined, "last=2&key=a": "trimmed", "since=-1h": "trimmed" };
    const tables = { "from=latest": "rows-lost", "from=latest&key=a": undefined, "from=latest&key=b": "rows-lost" };
    await assertReasons("edge*", { ...common, ...tables });
    await assertReasons("edge", {
      ...common,
      ...tables,
      "": "trimmed",
      "after=1&strict=false": "trimmed",
      "after=2": undefined,
      "from=snapshot": "trimmed",
    });
    await assertReasons("edge", { "before=5&limit=2": undefined, "before=5&limit=3": "trimmed", "before=1": undefined });
    assert.equal((await page("edge", "after=9")).json.reason, "ahead");
  });

  test("a kept event shows that a later period is whole", async () => {
    await writeKeys(gateway, "kept", "ab");
    const { createdAtMs } = (await get(at("kept", "/events/2"))).json;
    await until(() => Date.now() > createdAtMs + 1, "a later time");
    await writeKeys(gateway, "kept", "a");
    await compact(gateway, "kept", 2);

    await assertReasons("kept", { [`since=${createdAtMs + 1}`]: undefined, [`since=${createdAtMs}`]: "compacted", "from=latest": undefined });
    await trim("kept", 1);
    await assertReasons("kept", { "": "trimmed, compacted", "after=1&strict=false": "compacted" });
  });

  test("a stream that was created again has lost nothing, also at a new mirror", async (t) => {
    await writeKeys(gateway, "again", "abc");
    await deleteStream(gateway, "again");
    await writeKeys(gateway, "again", "d");

    for (const name of ["again", "again*"])
      await assertReasons(name, {
        "": undefined,
        "last=9": undefined,
        "last=9&key-prefix=d": undefined,
        "since=-1h": undefined,
        "from=latest": undefined,
      });
    await assertReasons("again", { "after=1&strict=false": "trimmed" });

    const mirror = await startMirror(t, gateway);
    await ready(mirror);
    const { events, incomplete } = (await call(mirror, "GET", at("again", "/events?from=latest"))).json;
    assert.deepEqual([sequencesOf(events), incomplete], [[4], undefined]);
  });

  test("a stream that a mirror has not copied yet is not merely unknown", async (t) => {
    const upstream = await startGateway(t);
    await upstream.stop();
    const { status, headers } = await call(await startMirror(t, upstream), "GET", at("later", "/events"));

    assert.deepEqual([status, headers["streamld-incomplete"]], [404, "stale"]);
  });

  test("a captured table has lost rows from a trim until its repair", async () => {
    const { sql, capture, drained } = captureTools(gateway);
    await sql("CREATE TABLE goods (id integer PRIMARY KEY); INSERT INTO goods VALUES (1), (2)");
    await capture("goods", "--columns", "*");
    await drained("goods");
    await trim("goods", 1);
    assert.ok((await page("goods", "from=latest")).json.incomplete.includes("rows-lost"));
    await until(async () => (await streamInfo(gateway, "goods")).stale, "a stale capture");

    await capture("goods");
    await until(async () => !(await streamInfo(gateway, "goods")).stale, "the repair");
    for (const name of ["goods", "goods*"]) await assertReasons(name, { "from=latest": undefined });
  });

  test("the pages of a table end in a gap unless the first one reported lost rows", async () => {
    await writeKeys(gateway, "rows", "abcdefg");
    const start = () => Promise.all(["rows", "rows*"].map((name) => page(name, "from=latest&limit=1")));
    const [whole, wholePattern] = await start();
    await trim("rows", 2);
    const partial = await start();
    await trim("rows", 5);

    assert.equal((await follow(whole)).status, 409);
    assert.equal((await follow(wholePattern)).json.signals[0].reason, "trimmed");
    for (const first of partial) {
      const { events, incomplete } = (await follow(first)).json;
      assert.deepEqual([sequencesOf(events), incomplete], [[6], ["rows-lost"]]);
    }
  });

  test("a stopped search continues with its `search` value", async () => {
    await publishBatch(gateway, "long", [{ n: 0 }, { n: 0 }]);
    await fill(gateway, "long", 150_000);
    await publish(gateway, "long", { n: 0 });

    const first = await page("long", "last=2&where=/n=0");
    assert.deepEqual([first.json.incomplete, first.headers["streamld-search"]], [["search-stopped"], first.json.search]);
    const { json } = await page("long", `last=2&where=/n=0&search=${first.json.search}`);
    assert.deepEqual([json.events[0].sequence, json.incomplete], [2, undefined]);
    for (const query of ["search=1-5", "last=2&search=3-5", "last=2&search=x"]) assert.equal((await page("long", query)).status, 400, query);
  });

  test("another origin can read the header, also after a revalidation", async () => {
    await fill(gateway, "cors", 3, 1);
    for (const path of [at("cors", "/events"), "/ds/cors?offset=-1"]) {
      const first = await get(path, { origin });
      const again = await get(path, { origin, "if-none-match": first.headers.etag });
      assert.deepEqual([first.headers["streamld-incomplete"], again.status], ["trimmed", 304]);
      for (const { headers } of [first, again]) assert.match(headers["access-control-expose-headers"], /StreamLD-Incomplete/);
    }
  });

  test("only a subscriber that asks for signals gets a message for the reasons", async () => {
    await fill(gateway, "asks", 3, 1);
    const firstSse = (query) => withSse(gateway, at("asks", `/events?last=3&format=payload${query}`), {}, (events) => events.next());
    const firstWs = (query) => withWs(gateway, `?stream=asks&last=3${query}`, (socket) => socket.inbox.next("a message"));

    assert.equal((await firstSse("")).data, undefined);
    assert.deepEqual(JSON.parse((await firstSse("&safe=true")).data).incomplete, ["trimmed"]);
    assert.equal((await firstWs(""))["@type"], "ReplicationFrame");
    const { epoch, incomplete, ref } = await firstWs("&ref=a%22b");
    assert.deepEqual([epoch, incomplete, ref], [(await streamInfo(gateway, "asks")).epoch, ["trimmed"], 'a"b']);
  });
});
