// engines: sqlite postgres
// builds: broad asan
//
// What a reader without options is told about a loss, and the options that accept one.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { sharedGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, fill, publish, publishBatch, streamInfo } from "../../support/http.mjs";
import { saveOffset } from "../../support/retention.mjs";
import { withSse } from "../../support/sse.mjs";
import { capturedTable } from "../../support/staleness.mjs";
import { compact, writeKeys } from "../../support/tables.mjs";
import { firstItem, readResponse, transports } from "../../support/transports.mjs";
import { withWs } from "../../support/websocket.mjs";

describe("a reader without options", () => {
  const gateway = sharedGateway();
  const trim = (stream, through) => call(gateway, "DELETE", at(stream, `/events?through=${through}`));

  test("a page or range with a cursor gets a gap, unless it has strict=false", async () => {
    await fill(gateway, "log", 5, 3);
    await saveOffset(gateway, "log", "c", 1);
    for (const transport of ["page", "NDJSON"])
      for (const [request, expected] of [
        [{ after: 1 }, "trimmed"],
        [{ consumer: "c" }, "trimmed"],
        [{ consumer: "new" }, "trimmed"],
        [{ after: 6 }, "ahead"],
        [{ after: 0, strict: true }, "trimmed"],
        [{}, 4],
        [{ after: 0 }, 4],
        [{ last: 9 }, 4],
        [{ after: 3 }, 4],
        [{ after: 1, strict: false }, 4],
        [{ consumer: "c", strict: false }, 4],
      ]) {
        const { gap, event } = await firstItem(gateway, transport, { stream: "log", ...request });
        assert.equal(gap?.reason ?? event.sequence, expected, `${transport} ${JSON.stringify(request)}`);
      }
  });

  test("from=snapshot gets a gap instead of the changes to a trimmed snapshot", async () => {
    await publish(gateway, "account", 100, { query: "?snapshot=true" });
    await publish(gateway, "account", 5);
    await trim("account", 1);
    const request = { stream: "account", from: "snapshot" };
    for (const transport of transports) {
      assert.equal((await firstItem(gateway, transport, { ...request, signals: false })).gap?.reason, "trimmed", transport);
      const accepting = /SSE|WebSocket/.test(transport) ? { signals: true } : { strict: false };
      assert.equal((await firstItem(gateway, transport, { ...request, ...accepting })).event?.payload, 5, transport);
    }
    assert.ok((await firstItem(gateway, "WebSocket", { ...request, signals: false, inUrl: true })).gap);
    assert.ok((await firstItem(gateway, "WebSocket", { ...request, inUrl: true })).event);
    assert.ok((await firstItem(gateway, "SSE", { ...request, signals: false, strict: false })).event);
  });

  test("a WebSocket is told that its table has lost rows, and nothing about a complete one", async () => {
    for (const stream of ["partial", "whole"]) await writeKeys(gateway, stream, ["tea", "milk"]);
    await trim("partial", 1);
    for (const by of ["stream", "match"]) {
      const first = (name) => withWs(gateway, `?${by}=${name}&from=latest`, (socket) => socket.next());
      const { "@type": type, incomplete, ref } = await first("partial");
      assert.deepEqual([type, incomplete, ref], ["Subscribed", ["rows-lost"], undefined], by);
      assert.equal((await first("whole"))["@type"], "ReplicationFrame", by);
    }
  });

  test("SSE and WebSocket subscribers are told that their table is stale", async () => {
    const table = await capturedTable(gateway, "prices");
    const query = "?stream=prices&from=latest";
    await withSse(gateway, `/events${query}`, {}, (stream) =>
      withWs(gateway, query, async (socket) => {
        assert.equal((await stream.named("position")).body.head, (await socket.frame("prices")).cursor);
        await table.drop();
        assert.equal((await stream.named("staleness")).body.stale, true);
        assert.equal((await socket.typed("Staleness")).stale, true);
      }),
    );
    assert.deepEqual((await withWs(gateway, query, (socket) => socket.next())).incomplete, ["stale"]);
  });

  test("a range begins with the kept events, also with a filter or a limit", async () => {
    await writeKeys(gateway, "stock", ["tea", "milk", "tea", "salt", "tea"]);
    await call(gateway, "POST", at("stock", "/events?key=salt&tombstone=true"));
    await compact(gateway, "stock", 4);
    for (const [request, sequences] of [
      [{}, [2, 3, 4, 5, 6]],
      [{ key: "tea" }, [3, 5]],
      [{ keyPrefix: "m" }, [2]],
      [{ limit: 1 }, [2]],
      [{ after: 4 }, [5, 6]],
    ]) {
      const { items, response } = await readResponse(gateway, "NDJSON", { stream: "stock", ...request });
      const received = items.filter(({ event }) => event).map(({ event }) => event.sequence);
      assert.deepEqual(received, sequences, JSON.stringify(request));
      assert.equal(response.headers["streamld-incomplete"], request.after ? undefined : "trimmed");
      assert.equal(response.headers["streamld-epoch"], (await streamInfo(gateway, "stock")).epoch);
    }
  });

  test("a download continues among the kept events with the headers of its first part", async () => {
    await writeKeys(gateway, "parts", ["a", "b", "c", "b", "d"]);
    await compact(gateway, "parts", 4);
    const { headers } = (await readResponse(gateway, "NDJSON", { stream: "parts", limit: 1 })).response;
    const rest = { after: 1, epoch: headers["streamld-epoch"], latestThrough: headers["streamld-latest-through"] };
    const { items } = await readResponse(gateway, "NDJSON", { stream: "parts", ...rest });
    assert.deepEqual(
      items.flatMap(({ event }) => event?.key ?? []),
      ["c", "b", "d"],
    );
  });

  test("buckets have every series, or the request fails", async () => {
    const shops = (from, count) => Array.from({ length: count }, (_, i) => ({ shop: from + i }));
    const read = (query = "") => call(gateway, "GET", at("sales", `/buckets?by=/shop${query}`));
    await publishBatch(gateway, "sales", shops(0, 200));
    assert.equal((await read()).json.series.length, 200);

    await publishBatch(gateway, "sales", shops(200, 1));
    assert.match(assertProblem(await read(), 400, "invalid-parameter").detail, /more than 200 series.*`limit`/);
    assert.deepEqual((await read("&limit=200")).json.incomplete, ["series-omitted"]);
  });
});
