// engines: sqlite postgres
// builds: quick asan
//
// The cursor, limits and notices of a read of buckets. buckets_model.test.mjs checks the statistics.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { describe, test } from "node:test";
import { Description } from "../../support/description.mjs";
import { sharedGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, fill, publish, publishBatch } from "../../support/http.mjs";
import { firstItem } from "../../support/transports.mjs";

const countOf = ({ series }) => series.flatMap(({ buckets }) => buckets).reduce((sum, { count }) => sum + count, 0);
const repeated = (name, length) => Array.from({ length }, (_, i) => `${name}=/${i}`).join("&");

describe("buckets", () => {
  const gateway = sharedGateway();
  const read = (name, query = "") =>
    call(gateway, "GET", name.endsWith("*") ? `/events/buckets?match=${name}&${query}` : at(name, `/buckets?${query}`));

  for (const kind of ["stream", "pattern"]) {
    const subject = (stream) => (kind === "stream" ? stream : `${stream}*`);

    test(`a subscription to a ${kind} continues at next while a publisher is running`, async () => {
      const name = `live-${kind}`;
      let published = 0;
      const publishNext = () => publish(gateway, kind === "stream" ? name : `${name}.${published % 3}`, ++published);
      const results = [];
      const publishAll = async () => {
        while (published < 40) await publishNext();
      };
      const readAll = async () => {
        while (published < 40 && results.length < 40) results.push((await read(subject(name), "field=&since=-1d")).json);
      };
      await publishNext();
      await Promise.all([publishAll(), readAll()]);
      await publishNext();

      for (const result of results) {
        const { stream, match, epoch, next } = result;
        const { event } = await firstItem(gateway, "SSE", { stream, match, epoch, after: next });
        assert.equal(event.payload, countOf(result) + 1);
      }
    });
  }

  test("series beyond the limit are omitted with a reason, and the others stay whole", async () => {
    await fill(gateway, "many", 51);
    await fill(gateway, "many", 51);
    const { json, headers } = await read("many", "by=/n&limit=50");
    assert.deepEqual([json.series.length, countOf(json), json.incomplete], [50, 100, ["series-omitted"]]);
    assert.equal(headers["streamld-incomplete"], "series-omitted");
    assert.equal((await read("many", "by=/n&limit=51")).json.incomplete, undefined);
  });

  test("a series with oversized labels is refused, or with `limit` omitted with a reason", async () => {
    await publishBatch(gateway, "labels", [{ n: "x".repeat(4096) }, { n: "x" }]);
    assert.match(assertProblem(await read("labels", "by=/n"), 400, "invalid-parameter").detail, /labels of more than 4096 bytes/);
    const { json } = await read("labels", "by=/n&limit=200");
    assert.deepEqual([countOf(json), json.incomplete], [1, ["series-omitted"]]);
  });

  test("labels are compared by value, and long integers stay distinct", async () => {
    await publishBatch(gateway, "equal", ["1", "1.0", '"a"', '"\\u0061"', "9007199254740992", "9007199254740993"]);
    assert.equal((await read("equal", "by=")).json.series.length, 4);
  });

  test("too many buckets widen an automatic step, and are an error with a fixed step", async () => {
    const rows = Array.from({ length: 6251 }, (_, i) => [...Array(8).fill(1), i >> 1, i % 2]);
    await publishBatch(gateway, "wide", rows);
    const query = `${repeated("field", 8)}&time=/8&by=/9`;
    assert.match(assertProblem(await read("wide", `${query}&step=1s`), 400, "invalid-parameter").detail, /more than 50000 buckets/);
    const { json } = await read("wide", `${query}&steps=5000`);
    assert.deepEqual([json.stepMs, countOf(json)], [5000, 50_008]);
  });

  test("the mean of the largest numbers does not overflow", async () => {
    await publishBatch(gateway, "huge", Array(3).fill({ t: 0, v: Number.MAX_VALUE }));
    assert.equal((await read("huge", "field=/v&time=/t")).json.series[0].buckets[0].mean, Number.MAX_VALUE);
  });

  test("the zero time of Go and .NET keeps its four-digit year", async () => {
    await publish(gateway, "zero", { t: "0001-01-01T00:00:00Z" });
    assert.equal((await read("zero", "time=/t")).json.series[0].buckets[0].start, "0001-01-01T00:00:00Z");
  });

  test("an invalid parameter is rejected with its rule", async () => {
    await fill(gateway, "rules", 1);
    for (const [detail, ...queries] of [
      [/`field` must be a JSON Pointer/, "field=n", "field=/~2", "field=/%ff", `field=/${"x".repeat(256)}`],
      [/`by` must be `key`, `stream` or a JSON Pointer/, "by=host"],
      [/`time`/, "time=t", "time=/a&time=/b"],
      [/at most 8 values/, repeated("field", 9), repeated("by", 9)],
      [/from 2 to 5000/, "steps=1", "steps=5001", "steps=x"],
      [/from 1 to 200/, "limit=0", "limit=201"],
      [/from 1ms to 3660d/, "step=0s", "step=3661d", "step=5"],
      [/only one of/, "step=1s&steps=5"],
      [/earlier than `until`/, "since=2020-01-01&until=2020-01-01"],
      [/must be a time/, "since=soon", "until=soon"],
      [/after/, "after=1"],
    ]) {
      for (const query of queries) assert.match(assertProblem(await read("rules", query), 400, "invalid-parameter", query).detail, detail);
    }
  });

  test("an unknown stream is an error, and a pattern without streams is empty", async () => {
    assertProblem(await read("unknown"), 404, "unknown-stream");
    assert.deepEqual((await read("unknown*")).json.series, []);
  });

  test("responses match the OpenAPI description", async () => {
    const description = new Description(JSON.parse(readFileSync(new URL("../../../gateway/api/site/documents/openapi.json", import.meta.url))));
    await publishBatch(gateway, "described", [{ t: 1, v: 1 }, { t: 2, v: null }, { t: 3, v: 1 }, { v: 1 }]);
    for (const query of ["", "field=/v&time=/t&by=/t&limit=2"]) {
      description.assertDescribes("GET", "/streams/{stream}/buckets", await read("described", query));
      description.assertDescribes("GET", "/events/buckets", await read("described*", query));
    }
  });
});
