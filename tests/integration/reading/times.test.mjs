// engines: sqlite
// builds: broad asan
//
// The buckets, the parameters and the chart element read times alike. unit/base/moment.cpp uses the same table.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { describe, test } from "node:test";
import { importSource } from "../../client/support/sources.mjs";
import { sharedGateway } from "../../support/gateway.mjs";
import { at, call } from "../../support/http.mjs";

const table = JSON.parse(readFileSync(new URL("../../fixtures/times.json", import.meta.url), "utf8"));
const { timeOf } = await importSource("chart/payload.ts");

describe("times", () => {
  const gateway = sharedGateway();
  const publishAll = (stream, rows) => call(gateway, "POST", at(stream, "/events?each=element"), { body: JSON.stringify(rows) });
  const read = (stream, query) => call(gateway, "GET", at(stream, `/buckets?${query}`));

  test("the chart element reads each time of the table", () => {
    assert.deepEqual(
      table.map(({ value }) => ({ value, ms: timeOf(value) ?? null })),
      table,
    );
  });

  test("the buckets read each time of the table", async () => {
    await publishAll(
      "table",
      table.map(({ value }, row) => ({ value, row })),
    );
    const { json } = await read("table", "field=/row&by=/row&time=/value&limit=200&step=1d");
    const times = new Map(json.series.map(({ buckets: [{ first, firstAtMs }] }) => [first, firstAtMs]));
    assert.deepEqual(
      table.map(({ value }, row) => ({ value, ms: times.get(row) ?? null })),
      table,
    );
  });

  test("since and until accept the forms of a payload", async () => {
    const ms = Date.UTC(2026, 0, 31, 8);
    await publishAll("period", [ms - 1, ms]);
    for (const { value } of table.filter((row) => row.ms === ms)) {
      const timesOf = async (bound) =>
        (await read("period", `field=&time=&step=1ms&${bound}=${encodeURIComponent(value)}`)).json.series[0].buckets.map(({ first }) => first);
      assert.deepEqual([await timesOf("until"), await timesOf("since")], [[ms - 1], [ms]], `${value}`);
    }
  });

  test("a number in a field named year is a year", async () => {
    await publishAll("years", [{ year: 1958 }, { year: 20260131 }]);
    const { json } = await read("years", "field=/year&time=/year");
    assert.deepEqual([json.series[0].buckets[0].firstAtMs, json.untimed], [Date.UTC(1958, 0), 1]);
    assert.deepEqual([timeOf(1958, "/year"), timeOf(20260131, "/year")], [Date.UTC(1958, 0), undefined]);
  });

  test("a read of buckets is incomplete once it skips an event without a valid time", async () => {
    const notice = async () => {
      const { headers, json } = await read("mixed", "time=/date");
      return [headers["streamld-incomplete"], json.incomplete, json.untimed];
    };
    await publishAll("mixed", [{ date: "2026-01-31" }]);
    assert.deepEqual(await notice(), [undefined, undefined, undefined]);
    await publishAll("mixed", [{ date: "31.01.2026" }, {}]);
    assert.deepEqual(await notice(), ["untimed", ["untimed"], 2]);
  });
});
