// engines: sqlite postgres
// builds: quick asan
//
// from=latest: the newest event of each key, then all that follows; and tombstones.

import assert from "node:assert/strict";
import { before, describe, test } from "node:test";
import { runToEnd, sharedGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, publish, readAll } from "../../support/http.mjs";
import { generator } from "../../support/random.mjs";
import { withSse } from "../../support/sse.mjs";
import { withWs } from "../../support/websocket.mjs";

const numbers = (events) => events.map((event) => event.sequence);
const range = (first, last) => Array.from({ length: last - first + 1 }, (_, i) => first + i);

/** Of a log's keys, by number from 1: the numbers of the first part. */
function newest(keys) {
  const last = new Map(keys.map((key, i) => [key, i + 1]));
  last.delete(undefined);
  return [...last.values()].sort((a, b) => a - b);
}

describe("from=latest", () => {
  const gateway = sharedGateway();
  const get = (stream, query) => call(gateway, "GET", at(stream, `/events?${query}`));
  const small = ["a", "b", undefined, "a", "c", "c", undefined];

  async function sow(stream, keys) {
    const body = keys.map((key) => JSON.stringify({ payload: 1, key })).join("\n");
    const headers = { "content-type": "application/x-ndjson; profile=envelope" };
    assert.equal((await call(gateway, "POST", at(stream, "/events"), { headers, body })).status, 201);
  }

  before(() => sow("table", small));

  test("a page, a long-poll, a range and the command have each key's last event", async () => {
    for (const query of ["from=latest", "from=latest&wait=30"]) {
      const page = (await get("table", query)).json;
      assert.deepEqual([numbers(page.events), page.next, page.latestThrough], [[2, 4, 6], 7, undefined], query);
    }
    assert.deepEqual(numbers(await readAll(gateway, "table", { query: "from=latest" })), [2, 4, 6]);
    assert.deepEqual(numbers((await get("table", "from=latest&key=a")).json.events), [4]);
    const { stdout } = await runToEnd(["read", "table", "--latest", "--url", gateway.base]);
    assert.deepEqual(stdout.match(/^\d+/gm), ["2", "4", "6"]);
  });

  for (const [name, wait] of [
    ["pages", ""],
    ["long-polls", "&wait=30"],
  ]) {
    test(`${name} stay at the head that the first one met`, async () => {
      await sow(name, small);
      let answer = await get(name, `from=latest&limit=1${wait}`);
      assert.equal(answer.json.latestThrough, 7);
      await sow(name, ["c", "c"]);

      const got = numbers(answer.json.events);
      while (answer.link("next")) {
        answer = await call(gateway, "GET", answer.link("next") + wait);
        got.push(...numbers(answer.json.events));
      }

      assert.deepEqual(got, [2, 4, 6, 8, 9]);
    });
  }

  for (const [i, query] of ["", "&stream=silent"].entries()) {
    test(`an event stream resumes at each of its ids (from=latest${query})`, async () => {
      const path = `/events?stream=resumed${i}&from=latest${query}`;
      await sow(`resumed${i}`, small);
      const ids = await withSse(gateway, path, {}, async (events) => {
        const all = [await events.named("position"), ...(await events.messages(3)), await events.named("position")];
        return all.map((one) => one.id);
      });
      await sow(`resumed${i}`, ["a", undefined, "a"]);

      for (const [seen, id] of ids.entries()) {
        const wanted = [...[2, 4, 6].slice(seen), 8, 9, 10];
        const got = await withSse(gateway, path, { headers: { "last-event-id": id } }, (events) => events.messages(wanted.length));
        assert.deepEqual(
          got.map((one) => one.frame.cursor),
          wanted,
          id,
        );
      }
    });
  }

  test("beside a publisher there is no gap and no repeat between the two parts", async () => {
    const random = generator(16);
    const some = (count) => Array.from({ length: count }, () => (random.chance(0.1) ? undefined : `k${random.between(1, 1500)}`));
    const keys = some(4000);
    await sow("busy", keys);
    const follow = async (socket) => {
      const { latestThrough } = await socket.ask({ stream: "busy", from: "latest" });
      await socket.typed("StreamEnded");
      return { latestThrough, got: socket.inbox.peek().flatMap((one) => one.event?.sequence ?? []) };
    };

    const readers = [];
    for (let round = 0; round < 20; round += 1) {
      if (round % 4 === 0) readers.push(withWs(gateway, "", follow));
      keys.push(...some(20));
      await sow("busy", keys.slice(-20));
    }
    await call(gateway, "POST", at("busy", "/events?close=true"));

    for (const { latestThrough, got } of await Promise.all(readers))
      assert.deepEqual(got, [...newest(keys.slice(0, latestThrough)), ...range(latestThrough + 1, keys.length)]);
  });

  test("a stream that is not there yet is followed from its first event", async () => {
    await withWs(gateway, "?stream=later&from=latest", async (socket) => {
      await sow("later", ["a", "a", undefined]);
      assert.deepEqual(
        (await socket.frames("later", 3)).map((frame) => frame.cursor),
        [1, 2, 3],
      );
    });
  });

  test("a trim past the cursor is a gap in the first phase, unless the reader allows lost rows", async () => {
    await sow("trimmed", small);
    await get("trimmed", "from=latest");
    await call(gateway, "DELETE", at("trimmed", "/events?through=4"));
    assert.deepEqual(numbers((await get("trimmed", "from=latest&wait=30")).json.events), [6]);
    assert.equal((await get("trimmed", "after=2&latestThrough=7&wait=30")).json.reason, "trimmed");
    assert.deepEqual(numbers((await get("trimmed", "after=2&latestThrough=7&wait=30&allowLostRows=true")).json.events), [6]);

    await call(gateway, "DELETE", at("trimmed", "/events?through=7"));

    assert.equal((await get("trimmed", "after=2&latestThrough=7&wait=30")).json.reason, "trimmed");
    assert.equal((await get("trimmed", "after=2&latestThrough=8&wait=30")).json.reason, "ahead");
  });

  test("a browser that had the whole table is told on its return that the stream is another one", async () => {
    const path = at("remade", "/events?from=latest");
    await sow("remade", ["a"]);
    const { id } = await withSse(gateway, path, {}, (events) => events.message());
    await call(gateway, "DELETE", at("remade"));
    await sow("remade", ["b"]);

    await withSse(gateway, path, { headers: { "last-event-id": id } }, (events) => assert.equal(events.status, 409));
  });

  test("a tombstone is its key's last event", async () => {
    await sow("graves", ["a", "b"]);
    await publish(gateway, "graves", "", { query: "?key=a&tombstone=true" });
    await withWs(gateway, "", (socket) => socket.ask({ "@type": "Publish", stream: "graves", key: "b", tombstone: true }));
    await publish(gateway, "graves", "null", { query: "?key=c" });

    const { events } = (await get("graves", "from=latest")).json;

    assert.deepEqual(
      events.map(({ key, payload, deleted, contentType }) => [key, payload, deleted, contentType]),
      [
        ["a", null, true, undefined],
        ["b", null, true, undefined],
        ["c", null, undefined, undefined],
      ],
    );
  });

  test("what contradicts itself is refused", async () => {
    const post = (query, body) => call(gateway, "POST", at("table", `/events?${query}`), { body });
    for (const answer of [
      post("tombstone=true"),
      post("tombstone=true&key=a", "1"),
      post("tombstone=true&key=a&snapshot=true"),
      get("table", "latestThrough=7"),
      get("table", "from=latest&after=1"),
    ])
      assertProblem(await answer, 400, "invalid-parameter");
  });
});
