// engines: sqlite
// builds: broad release
//
// A collection with `last` always shows what a fresh load would, and no function ignores a start option or filter.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { isDeepStrictEqual } from "node:util";
import { createStreamCollection } from "../../web/client/dist/collection.js";
import { watchStreams } from "../../web/client/dist/store.js";
import { allTransports, connect } from "../support/client.mjs";
import { sharedGateway } from "../support/gateway.mjs";
import { at, call, publish } from "../support/http.mjs";
import { publishMany } from "../support/publish_many.mjs";
import { generator } from "../support/random.mjs";
import { compact, writeKeys } from "../support/tables.mjs";
import { until } from "../support/wait.mjs";

const gateway = sharedGateway();

/** `requests` has the `last` of each subscription, and `events` counts what they have delivered. */
function open(t, client, stream, options) {
  const board = { requests: [], events: 0 };
  const subscribe = (name, { onEvent, ...asked }) => {
    board.requests.push(asked.last);
    const count = (event) => {
      board.events += 1;
      onEvent(event);
    };
    return client.subscribe(name, { ...asked, onEvent: count });
  };
  board.table = createStreamCollection(stream, { client: { subscribe, publish: client.publish.bind(client) }, ...options });
  t.after(board.table.subscribe(() => {}));
  const hasRows = (rows) => board.table.getSnapshot().isReady && isDeepStrictEqual(new Map(board.table.getSnapshot().rows), new Map(rows));
  board.has = (rows) => until(() => hasRows(rows), `the rows ${JSON.stringify([...rows])}`);
  board.shows = (keys) => board.has([...keys].map((key) => [key, 1]));
  return board;
}

for (const transport of allTransports)
  describe(`a collection with last, over ${transport},`, { concurrency: true }, () => {
    it("downloads only its rows, and loads again only if it cannot replace a deleted one", async (t) => {
      const stream = `jobs.${transport}`;
      await writeKeys(gateway, stream, "abcdefghij");
      const board = open(t, connect(t, gateway, { transport }), stream, { last: 2 });
      await board.shows("ij");
      assert.equal(board.events, 2);

      await writeKeys(gateway, stream, "a");
      await board.shows("ja");
      await writeKeys(gateway, stream, "A");
      await board.shows("ij");
      assert.deepEqual(board.requests, [2]);

      await writeKeys(gateway, stream, "J");
      await board.shows("hi");
      await writeKeys(gateway, stream, "IH");
      await board.shows("fg");
      assert.deepEqual(board.requests, [2, 4]);
    });

    it("replaces a row that is deleted just before the stream closes", async (t) => {
      const stream = `closing.${transport}`;
      await writeKeys(gateway, stream, "abc");
      const board = open(t, connect(t, gateway, { transport }), stream, { last: 1 });
      await board.shows("c");

      await call(gateway, "POST", at(stream, "/events?key=c&tombstone=true&close=true"));

      await board.shows("b");
      await until(() => board.table.getSnapshot().hasEnded, "the end");
    });
  });

describe("a collection with last", () => {
  it("equals a plain computation after random changes and deletions, also with a filter", async (t) => {
    const random = generator(9);
    const below = (count) => random.between(0, count - 1);
    const client = connect(t, gateway);
    const [all, odd] = [open(t, client, "random", { last: 5 }), open(t, client, "random", { last: 3, where: { isOdd: true } })];
    const rows = new Map();

    for (let step = 0; step < 300; step += 1) {
      const isDeletion = rows.size > 0 && below(100) < (step % 100 < 60 ? 20 : 90);
      const key = isDeletion ? [...rows.keys()].at(-1 - below(Math.min(rows.size, 4))) : `${below(40)}`;
      rows.delete(key);
      if (!isDeletion) rows.set(key, { step, isOdd: step % 2 === 1 });
      await publish(gateway, "random", rows.get(key) ?? "", { query: `?key=${key}${isDeletion ? "&tombstone=true" : ""}` });
      if (below(4) > 0) continue;
      await all.has([...rows].slice(-5));
      await odd.has([...rows].filter(([, row]) => row.isOdd).slice(-3));
    }
  });

  it("loads only its rows after a gap", async (t) => {
    await writeKeys(gateway, "replaced", "ab");
    const client = connect(t, gateway);
    const keys = [];
    const subscription = client.subscribe("replaced", {
      from: "latest",
      last: 1,
      gap: () => recreated.then(() => "latest"),
      onEvent: ({ key }) => keys.push(key),
    });
    await until(() => subscription.state === "live", "the first load");

    const recreated = call(gateway, "DELETE", at("replaced")).then(() =>
      publishMany(
        gateway,
        [..."xyz"].map((key) => ({ streamId: "replaced", key, payload: 1 })),
      ),
    );

    await until(() => keys.includes("z"), "the second load");
    assert.deepEqual(keys, ["b", "z"]);
  });

  it("replaces a row that is deleted and compacted during the load", async (t) => {
    await writeKeys(gateway, "overtaken", "abcdefgh");
    let isOvertaken = false;
    // A poll's first page has one row.
    const fetchAfterCompaction = async (url, init) => {
      if (`${url}`.includes("latestThrough") && !isOvertaken) {
        isOvertaken = true;
        await writeKeys(gateway, "overtaken", "H");
        await compact(gateway, "overtaken");
      }
      return fetch(url, init);
    };

    await open(t, connect(t, gateway, { transport: "polling", fetch: fetchAfterCompaction }), "overtaken", { last: 3 }).shows("efg");
  });

  it("reports lost rows only while it has room for them", async (t) => {
    await writeKeys(gateway, "trimmed", "abcdef");
    await call(gateway, "DELETE", at("trimmed", "/events?through=2"));
    const board = open(t, connect(t, gateway), "trimmed", { last: 2 });
    const noticeAfter = async (changes, rows) => {
      await writeKeys(gateway, "trimmed", changes);
      await board.shows(rows);
      return board.table.getSnapshot().incomplete;
    };

    assert.equal(await noticeAfter("", "ef"), undefined);
    assert.equal(await noticeAfter("F", "de"), undefined);
    assert.deepEqual(await noticeAfter("ED", "c"), ["rows-lost"]);
    assert.equal(await noticeAfter("x", "cx"), undefined);
  });

  it("reports that a pattern cannot have it", async (t) => {
    const table = createStreamCollection({ match: "jobs.*" }, { client: connect(t, gateway), last: 1 });
    t.after(table.subscribe(() => {}));

    assert.match((await until(() => table.getSnapshot().error, "an error")).message, /`last` applies only to a single stream/);
  });
});

it("a function rejects a start option or filter that it would ignore", async (t) => {
  const client = connect(t, gateway);
  const naming = (option) => ({ name: "TypeError", message: new RegExp(`"${option}"`) });

  for (const [option, value] of Object.entries({ after: 0, since: "-1h", from: "snapshot", consumer: "c", until: "-1h" })) {
    const table = createStreamCollection("s", { client, [option]: value });
    t.after(table.subscribe(() => {}));
    assert.match((await until(() => table.getSnapshot().error, "an error")).message, naming(option).message);
    await assert.rejects(client.read("s", { [option]: value }), naming(option));
  }
  await assert.rejects(client.read("s", { last: 1 }), naming("last"));
  await assert.rejects(client.readMatching("s*", { before: 1 }), naming("before"));
  assert.throws(() => client.subscribe("s", { until: "-1h" }), naming("until"));
  assert.throws(() => watchStreams("s", () => {}, { client, where: { a: 1 } }), naming("where"));
});
