// engines: sqlite postgres
// builds: broad asan
//
// from=latest with `last`: the rows that changed last, and then all changes.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { runToEnd, sharedGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, readAll } from "../../support/http.mjs";
import { publishMany } from "../../support/publish_many.mjs";
import { generator } from "../../support/random.mjs";
import { withSse } from "../../support/sse.mjs";
import { compact, sequencesOf, writeKeys } from "../../support/tables.mjs";
import { withWs } from "../../support/websocket.mjs";

describe("from=latest with last", () => {
  const gateway = sharedGateway();
  const get = (stream, query) => call(gateway, "GET", at(stream, `/events?from=latest&${query}`));
  const newest = async (stream, query) => sequencesOf(await readAll(gateway, stream, { query: `from=latest&${query}` }));

  async function publishAll(streamId, events) {
    for (let first = 0; first < events.length; first += 5000) {
      const { status, text } = await publishMany(
        gateway,
        events.slice(first, first + 5000).map((event) => ({ streamId, ...event })),
      );
      assert.ok(status < 300, text);
    }
  }

  test("every transport starts with the same rows, and the live ones continue with all changes", async () => {
    await writeKeys(gateway, "jobs", "abcdaD-eE");
    const rows = [3, 5];

    for (const query of ["last=2", "last=2&wait=30"]) assert.deepEqual(sequencesOf((await get("jobs", query)).json.events), rows, query);
    assert.deepEqual(await newest("jobs", "last=2"), rows);
    assert.deepEqual(await newest("jobs", "last=99"), [2, ...rows]);
    assert.deepEqual(await newest("jobs", "last=0"), []);
    const { stdout } = await runToEnd(["read", "jobs", "--latest", "--last", "2", "--url", gateway.base]);
    assert.deepEqual(stdout.match(/^\d+/gm), ["3", "5"]);
    await withSse(gateway, at("jobs", "/events?from=latest&last=2"), {}, (events) =>
      withWs(gateway, "?stream=jobs&from=latest&last=2", async (socket) => {
        await writeKeys(gateway, "jobs", "bA");
        assert.deepEqual(
          (await events.messages(4)).map(({ frame }) => frame.cursor),
          [...rows, 10, 11],
        );
        assert.deepEqual(
          (await socket.frames("jobs", 4)).map(({ cursor }) => cursor),
          [...rows, 10, 11],
        );
      }),
    );
  });

  test("a reconnect during the load gets only the remaining rows", async () => {
    await writeKeys(gateway, "resumed", "abcdeE");
    const path = at("resumed", "/events?from=latest&last=3");
    const [first] = await withSse(gateway, path, {}, (events) => events.messages(1));
    await writeKeys(gateway, "resumed", "f");

    const rest = await withSse(gateway, path, { headers: { "last-event-id": first.id } }, (events) => events.messages(3));

    assert.deepEqual(
      [first, ...rest].map(({ frame }) => frame.cursor),
      [2, 3, 4, 7],
    );
  });

  test("the rows equal those of a plain computation, with filters, deletions and compaction", async () => {
    const random = generator(142);
    const below = (count) => random.between(0, count - 1);
    // The hot keys at the end push all other rows out of the events that the search tries first.
    const keyAt = (index) => (index > 2000 && index < 22_000 ? `hot${below(3)}` : `${"ab"[below(2)]}${below(400)}`);
    const events = Array.from({ length: 22_040 }, (_, index) => ({ key: keyAt(index), payload: { level: below(4) } }));
    await publishAll("random", events);
    for (let count = 0; count < 30; count += 1) {
      const { key } = events[events.length - 1 - below(200)];
      await call(gateway, "POST", at("random", `/events?key=${key}&tombstone=true`));
      events.push({ key });
    }
    const rows = [...new Map(events.map((event, index) => [event.key, { ...event, sequence: index + 1 }])).values()]
      .filter(({ payload }) => payload)
      .sort((one, other) => one.sequence - other.sequence);
    const filters = {
      "": () => true,
      "key-prefix=a1": ({ key }) => key.startsWith("a1"),
      "where=/level=2": ({ payload }) => payload.level === 2,
      "key=a7": ({ key }) => key === "a7",
      "key=a7&key=b9&key=hot1&key=missing": ({ key }) => ["a7", "b9", "hot1"].includes(key),
    };

    for (const through of [0, 10_000, events.length]) {
      if (through > 0) await compact(gateway, "random", through);
      for (const [filter, matches] of Object.entries(filters))
        for (const last of [1, 20, 600, 5000]) {
          const query = [`last=${last}`, filter].filter(Boolean).join("&");
          assert.deepEqual(await newest("random", query), sequencesOf(rows.filter(matches).slice(-last)), `${query}, through ${through}`);
        }
    }
  });

  test("lost rows are reported only if they could be among the newest", async () => {
    await writeKeys(gateway, "trimmed", "abcd");
    await call(gateway, "DELETE", at("trimmed", "/events?through=2"));

    assert.equal((await get("trimmed", "last=2")).json.incomplete, undefined);
    assert.deepEqual((await get("trimmed", "last=3")).json.incomplete, ["rows-lost"]);
  });

  test("a subscription waits for its stream", () =>
    withWs(gateway, "?stream=later&from=latest&last=5", async (socket) => {
      await writeKeys(gateway, "later", "a");
      assert.equal((await socket.frames("later", 1))[0].cursor, 1);
    }));

  test("a pattern, a snapshot and a third start option are refused", async () => {
    for (const path of [
      "/events?match=j*&from=latest&last=1",
      at("jobs", "/events?from=snapshot&last=1"),
      at("jobs", "/events?from=latest&last=1&after=0"),
    ])
      assertProblem(await call(gateway, "GET", path, { headers: { accept: "application/json" } }), 400, "invalid-parameter");
  });
});
