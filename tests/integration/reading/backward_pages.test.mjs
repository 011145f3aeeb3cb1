// engines: sqlite postgres
// builds: broad asan
//
// A backward page has the newest events that fit, and its cost does not depend on how their sizes are distributed.

import assert from "node:assert/strict";
import { before, describe, test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { sharedGateway } from "../../support/gateway.mjs";
import { startHoldingGateway } from "../../support/held_read.mjs";
import { assertSequences, at, call, publishBatch } from "../../support/http.mjs";
import { metric } from "../../support/metrics.mjs";
import { usesPostgres } from "../../support/postgres.mjs";
import { RawConnection } from "../../support/raw.mjs";
import { until } from "../../support/wait.mjs";

const [small, large] = [10, 900_000];
const sizesOf = (...runs) => runs.flatMap(([count, bytes]) => Array(count).fill(bytes));

// A page has its newest event, and 8 MiB before that.
const streams = {
  "large-last": { sizes: sizesOf([300, small], [14, large]), fitting: 10 },
  "large-first": { sizes: sizesOf([14, large], [300, small]), fitting: 309 },
  medium: { sizes: sizesOf([600, 50_000]), fitting: 168 },
};

describe("a backward page", () => {
  const gateway = sharedGateway();
  const storeReads = () => metric(gateway, "streamld_store_reads_total");

  async function read(stream, query) {
    const reads = await storeReads();
    const answer = await call(gateway, "GET", at(stream, `/events?limit=1000&${query}`));
    assert.equal(answer.status, 200, answer.text.slice(0, 200));
    return { ...answer.json, reads: (await storeReads()) - reads };
  }

  async function fill(stream, sizes) {
    const payloads = sizes.map((bytes) => `"${"x".repeat(bytes - 2)}"`);
    for (let from = 0; from < sizes.length; from += payloads[from].length === large ? 1 : 100) {
      const batch = payloads.slice(from, from + (payloads[from].length === large ? 1 : 100));
      await publishBatch(gateway, stream, batch, { query: "?key=k" });
    }
  }

  before(async () => {
    for (const [stream, { sizes }] of Object.entries(streams)) await fill(stream, sizes);
  });

  for (const [stream, { sizes, fitting }] of Object.entries(streams)) {
    const head = sizes.length;

    test(`${stream}: it is measured, and then read once`, async () => {
      const page = await read(stream, `before=${head + 1}`);
      assertSequences(page.events, head - fitting + 1, head);
      assert.equal(page.after, head - fitting);
      assert.equal(page.reads, 2);
    });

    test(`${stream}: a cursor beyond the head, or a filter, gives the same events`, async () => {
      for (const query of ["before=999999999999", `before=${head + 1}&key=k`, `before=${head + 1}&key-prefix=k`]) {
        const page = await read(stream, query);
        assertSequences(page.events, head - fitting + 1, head, query);
        assert.equal(page.after, head - fitting, query);
      }
    });

    test(`${stream}: the previous pages have all earlier events`, async () => {
      const events = [];
      for (let after = head; after > 0;) {
        const page = await read(stream, `before=${after + 1}`);
        events.unshift(...page.events);
        after = page.after;
      }
      assertSequences(events, 1, head);
    });
  }

  test("the search for the last matches does not read all of a stream of large events", async () => {
    const page = await read("medium", "last=3&key-prefix=k");
    assertSequences(page.events, 598, 600);
    assert.ok(page.reads <= 15, `${page.reads} reads, and the whole stream needs 29`);
  });

  test("a trim limits it before its size does, or after that", async () => {
    await fill("trimmed", sizesOf([100, small], [12, large]));
    for (const [through, after] of [
      [50, 102],
      [105, 105],
    ]) {
      await call(gateway, "DELETE", at("trimmed", `/events?through=${through}`));
      const page = await read("trimmed", "before=113");
      assertSequences(page.events, after + 1, 112);
      assert.deepEqual(page.incomplete, through === after ? ["trimmed"] : undefined);
    }
  });

  test("a client that half-closes its connection gets it", async (t) => {
    const connection = await RawConnection.open(gateway.port);
    t.after(() => connection.destroy());
    connection.write(`GET ${at("large-last", "/events?before=5&key-prefix=k")} HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n`);
    connection.end();
    assert.equal((await connection.readAnswer()).status, 200);
  });

  if (usesPostgres)
    test("a long search ends when its client has left", async (t) => {
      await publishBatch(gateway, "long", [...Array(9999).fill(1), '"the newest event"']);
      const held = await startHoldingGateway(t, gateway.store, "the newest event");
      const count = (name) => metric(held.gateway, name);
      const connection = await RawConnection.open(held.gateway.port);
      connection.write(`GET ${at("long", "/events?before=10001&where==2")} HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n`);
      await held.untilHeld();
      const [reads, connections] = [await count("streamld_store_reads_total"), await count("streamld_connections")];

      connection.destroy();
      await pause(1000); // For this long, the gateway assumes that the client has only half-closed.
      held.release();

      await until(async () => (await count("streamld_connections")) < connections, "the end of the request");
      assert.equal(await count("streamld_store_reads_total"), reads);
    });
});
