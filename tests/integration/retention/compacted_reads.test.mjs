// engines: sqlite postgres
// builds: broad asan
//
// Reading compacted streams and trimmed snapshots over every transport.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { text } from "node:stream/consumers";
import { describe, test } from "node:test";
import { program, runToEnd, sharedGateway } from "../../support/gateway.mjs";
import { at, call, publish, readAll } from "../../support/http.mjs";
import { CutProxy } from "../../support/proxy.mjs";
import { setRule } from "../../support/retention.mjs";
import { withSse } from "../../support/sse.mjs";
import { compact, latestOf, sequencesOf, writeKeys } from "../../support/tables.mjs";
import { command } from "../../support/transfer.mjs";
import { withWs } from "../../support/websocket.mjs";

const sse = { accept: "text/event-stream" };
const ndjson = { accept: "application/x-ndjson" };
const sequencesIn = (body) => [...body.matchAll(/"sequence":(\d+)/g)].map((match) => Number(match[1]));

// A table with these rows exceeds the socket buffers, so a reader that does not read stays in the first phase.
const alphabet = "abcdefghijklmnopqrstuvwxyz";
const largeRow = { text: "x".repeat(900_000) };

describe("a compacted stream", () => {
  const gateway = sharedGateway();
  const get = (stream, query, headers) => call(gateway, "GET", at(stream, `/events?${query}`), { headers });
  const write = (...args) => writeKeys(gateway, ...args);
  const close = (stream) => call(gateway, "POST", at(stream, "/events?close=true"));

  async function followLinks(first, suffix = "") {
    const all = [];
    for (let answer = await first; ; answer = await call(gateway, "GET", answer.link("next") + suffix)) {
      if (answer.status !== 200) return answer.json.reason;
      all.push(...sequencesOf(answer.json.events));
      if (!answer.link("next")) return all;
    }
  }

  /** Reads a closed stream over every transport. `expected` is a list of sequence numbers, or the reason of a gap. */
  async function assertReads(stream, query, expected) {
    const resultOf = (answer) => (answer.status === 200 ? sequencesIn(answer.text) : answer.json.reason);
    const results = {
      pages: await followLinks(get(stream, `${query}&limit=1`)),
      longPolls: await followLinks(get(stream, `${query}&limit=1&wait=30`), "&wait=30"),
      ndjson: resultOf(await get(stream, query, ndjson)),
      sse: resultOf(await get(stream, query, sse)),
      webSocket: await withWs(gateway, `?stream=${stream}&${query}`, async (socket) => {
        const { reason } = await socket.typed(Array.isArray(expected) ? "StreamEnded" : "GapSignal");
        return reason ?? socket.inbox.peek().flatMap(({ event }) => event?.sequence ?? []);
      }),
    };
    for (const [transport, result] of Object.entries(results)) assert.deepEqual(result, expected, `${transport}: ${query}`);
  }

  test("has the whole table and each single key, wherever the horizon is", async () => {
    await write("whole", "ab-acC-");
    await close("whole");
    for (const through of [1, 2, 3, 4, 7]) {
      await compact(gateway, "whole", through);
      await assertReads("whole", "from=latest", [2, 4, 6]);
      await assertReads("whole", "from=latest&key=a", [4]);
      await assertReads("whole", "from=latest&key=b", [2]);
      await assertReads("whole", "from=latest&key=z", []);
    }
  });

  test("hides kept events from other readers", async () => {
    await write("hidden", "abcc");
    await compact(gateway, "hidden", 3);
    await withWs(gateway, "?stream=hidden&after=0&latestThrough=0", async (table) => {
      await table.frames("hidden", 4);
      await withWs(gateway, "?stream=hidden&after=0", async (plain) => assert.equal((await plain.typed("GapSignal")).oldestAvailable, 4));
    });
    assert.deepEqual(sequencesOf(await readAll(gateway, "hidden", { after: 0 })), [4]);
    assert.deepEqual(sequencesOf((await get("hidden", "")).json.events), [4]);
    assert.deepEqual((await get("hidden", "last=1&key=a")).json.events, []);
  });

  test("resumes an overtaken reader in either phase", async () => {
    await write("resumed", "abc");
    const firstPage = await get("resumed", "from=latest&limit=1");
    await write("resumed", "bbA-dd");
    await compact(gateway, "resumed", 7);
    await close("resumed");

    assert.deepEqual(await followLinks(firstPage), [1, 3, 5, 6, 8, 9]);
    await assertReads("resumed", "after=1&latestThrough=3", [3, 5, 6, 8, 9]);
    await assertReads("resumed", "after=5&latestThrough=3", [6, 8, 9]);
    await assertReads("resumed", "after=2&latestThrough=2&key=b", [5]);
    for (const [id, expected] of [
      ["1~3", [3, 5, 6, 8, 9]],
      ["3", [5, 6, 8, 9]],
    ])
      assert.deepEqual(sequencesIn((await get("resumed", "from=latest", { ...sse, "last-event-id": id })).text), expected);
  });

  test("reports a purged tombstone only to readers that may have its row", async () => {
    await write("purged", "abAc");
    await close("purged");
    await setRule(gateway, "purged", { count: 100, keepLatest: true, tombstoneAge: 0 });
    await compact(gateway, "purged");

    await assertReads("purged", "from=latest", [2, 4]);
    await assertReads("purged", "from=latest&key=b", [2]);
    await assertReads("purged", "after=2&latestThrough=3", [4]);
    await assertReads("purged", "after=1&latestThrough=2", "trimmed");
    await assertReads("purged", "after=2&latestThrough=2", "trimmed");
  });

  test("completes the table of a slow reader whose last row is replaced and compacted", async () => {
    await write("slow", alphabet, largeRow);
    const url = gateway.base + at("slow", "/events?from=latest");
    // With gzip, the whole table would fit in the socket buffers.
    const open = (target, headers) => fetch(target, { headers: { ...headers, "accept-encoding": "identity" } });
    const responses = [await open(url, ndjson), await open(`${url}&gap=event`, sse)];
    await write("slow", "z-");
    await compact(gateway, "slow");
    await close("slow");

    const [range, events] = await Promise.all(responses.map((response) => response.text()));
    for (const body of [range, events]) assert.deepEqual(sequencesIn(body).slice(23, 26), [24, 25, 27]);
    assert.deepEqual(events.match(/"head":\d+/g), ['"head":26', '"head":28']);
  });

  for (const command of ["read", "tail"]) {
    test(`lets \`streamld ${command} --latest\` reconnect among kept events`, async (t) => {
      await write(command, alphabet, largeRow);
      await compact(gateway, command);
      const proxy = await CutProxy.open(t, gateway);
      const child = spawn(program, [command, command, "--latest", "--json", "--url", proxy.base]);
      t.after(() => child.kill());
      const exit = once(child, "close");
      await once(child.stdout, "readable");
      proxy.cut();
      await close(command);

      assert.deepEqual(
        sequencesIn(await text(child.stdout)),
        [...alphabet].map((_, i) => i + 1),
      );
      assert.deepEqual(await exit, [0, null]);
    });
  }

  test("loses its kept events to a plain trim, which says so first", async () => {
    const trim = async (...words) => (await runToEnd(["trim", "manual", ...words, "--url", gateway.base])).stdout;
    await write("manual", "abb");
    assert.match(await trim("--keep", "0", "--keep-latest", "--yes"), /the newest event of each key is kept/);
    assert.match(await trim("2"), /compaction has kept would also be deleted/);
    assert.deepEqual(await latestOf(gateway, "manual"), [1, 3]);
    await trim("2", "--yes");
    assert.deepEqual(await latestOf(gateway, "manual"), [3]);
  });

  test("reports a trimmed snapshot until there is a new one", async () => {
    const assertFlag = async (expected) => {
      const starts = [
        (await get("doc", "from=snapshot&strict=false")).json,
        (await get("doc", "from=snapshot&strict=false&wait=0")).json,
        await withWs(gateway, "", (socket) => socket.ask({ stream: "doc", from: "snapshot" })),
        await withSse(gateway, at("doc", "/events?from=snapshot&gap=event"), {}, async (events) => JSON.parse((await events.named("position")).data)),
      ];
      assert.deepEqual(
        starts.map((start) => start.snapshotTrimmed),
        Array(4).fill(expected),
      );
    };
    await write("doc", "--");
    await compact(gateway, "doc", 1);
    await assertFlag(undefined);
    await publish(gateway, "doc", 1, { query: "?snapshot=true" });
    await compact(gateway, "doc");
    await assertFlag(true);
    assert.equal((await get("doc", "after=0")).json.snapshotTrimmed, undefined);
    await publish(gateway, "doc", 1, { query: "?snapshot=true" });
    await assertFlag(undefined);
  });
});

describe("a mistake", () => {
  const gateway = sharedGateway();
  const stderrOf = async (line) => (await runToEnd([...line.split(" "), "--url", gateway.base])).stderr;

  test("in a command: output that omits the kept rows of a table gets a warning", async () => {
    for (const key of ["tea", "milk", "rice"]) await call(gateway, "POST", at("prices", `/events?key=${key}`), { body: "1" });
    await call(gateway, "DELETE", at("prices", "/events?through=2&keep-latest=true"));

    const partial = [" --after 0", " --last 2", " --last 1 --key tea", " --since 1h", " --consumer new", "* --match"];
    for (const line of [...partial.map((rest) => `read prices${rest}`), "tail prices --last 5 --limit 1"])
      assert.match(await stderrOf(line), /prices is compacted.*--latest/, line);
    for (const rest of [" --latest", " --after 2", " --last 1", "* --match --latest"]) assert.equal(await stderrOf(`read prices${rest}`), "", rest);
    assert.match(await command(["streams", "prices", "--url", gateway.base]), /, compacted$/m);

    const { etag } = (await call(gateway, "GET", at("prices"))).headers;
    await call(gateway, "DELETE", at("prices", "/events?through=2"));
    assert.doesNotMatch(await stderrOf("read prices --after 0"), /compacted/);
    assert.equal((await call(gateway, "GET", at("prices"), { headers: { "if-none-match": etag } })).status, 200);
  });
});
