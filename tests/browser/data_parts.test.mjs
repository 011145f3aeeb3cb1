// engines: sqlite
// builds: release
// load: long
//
// The parts of the rows view and the chart view that need no browser.

import assert from "node:assert/strict";
import { test } from "node:test";
import { startGateway } from "../support/gateway.mjs";
import { publishBatch } from "../support/http.mjs";
import { load } from "./support/sources.mjs";

const { RowTable } = await load("rows/row_table.ts");
const { Samples, samplesMax, fieldsMax, keysMax } = await load("chart/samples.ts");
const { parseKeepingPayloads } = await load("gateway/event_text.ts");

const row = (key, text) => ({ key, form: "json", text: text ?? "", isTombstone: text === undefined });
const sample = (seconds, payload, key) => ({ createdAtMs: 1000 * seconds, payload: String(payload), key });

test("a table stays sorted while values of mixed types change", () => {
  const ascending = [
    "-9007199254740993",
    "-9007199254740992",
    "0.25",
    '"0.5"',
    "9007199254740992",
    "9007199254740993",
    "1e999",
    '"a2"',
    '"a10"',
    "null",
  ];
  const table = new RowTable();
  const expected = new Map();
  for (let i = 0; i < 1000; i += 1) {
    const [key, rank] = [(i * i) % 101, (i * 7) % 11];
    table.apply(row(`${key}`, ascending[rank] && `{"v":${ascending[rank]}}`));
    expected.set(key, rank);
    const sorted = [...expected].filter(([, rank]) => ascending[rank]).sort((a, b) => a[1] - b[1] || a[0] - b[0]);
    assert.deepEqual(
      table.inOrder({ sort: "/v" }).map(({ key }) => Number(key)),
      sorted.map(([key]) => key),
    );
  }
});

test("a table forgets replaced fields, and reports rows that exceed its limits", () => {
  for (const extra of [[row("b", "{}"), row("c", "{}")], [row("a", "1".repeat(100))]]) {
    const table = new RowTable({ rows: 2, characters: 100 });
    for (let i = 0; i < 100; i += 1) table.apply(row("a", `{"f${i}":1}`));
    assert.deepEqual([[...table.columns.keys()], table.isTruncated], [["/f99"], false]);

    for (const event of extra) table.apply(event);

    assert.equal(table.isTruncated, true);
    assert.equal(table.get(extra.at(-1).key), undefined);
  }
});

test("a sample has the finite numbers of a payload, at any depth", () => {
  const samples = new Samples();
  samples.add(sample(1, '{"__proto__":1,"a/~":{"b":["2.5"]},"c":"","d":null,"e":true,"f":1e999,"g":"0x1"}'));
  samples.add(sample(2, `{"@type":"xsd:base64Binary","@value":"${btoa("3\n")}"}`));

  const found = [...samples.fields.keys()].map((field) => `${field}=${samples.linesOf(field, 1).get("")[1]}`);
  assert.deepEqual(found, ["/__proto__=1", "/a~1~0/b/0=2.5", "=3"]);
});

test("a downsampled line keeps its spikes and gaps", () => {
  const samples = new Samples();
  for (const value of [1, 2, 90, 2, -5, 2, 3]) samples.add(sample(1.8e9, value));
  samples.markGap();
  samples.add(sample(1.8e9 - 5, 4));

  const [times, values] = samples.linesOf("", 60).get("");
  assert.deepEqual(values, [1, 90, -5, 3, null, 4]);
  assert.deepEqual(
    times,
    [...new Set(times)].sort((a, b) => a - b),
  );
});

test("a line breaks at a publisher's outage, but not between rare events or batches", () => {
  const breaks = (...times) => {
    const samples = new Samples();
    for (const time of times) samples.add(sample(time, 1));
    return samples.linesOf("", 1).get("")[1].includes(null);
  };

  assert.deepEqual([breaks(1, 2, 600, 601), breaks(1, 600, 1200, 1800), breaks(1, 1, 600, 600)], [true, false, false]);
});

test("samples, fields and lines stay within their limits", () => {
  const samples = new Samples(["/n"]);
  for (let i = 1; i <= samplesMax + 5000; i += 1) samples.add(sample(i, `{"f${i % 99}":1,"n":1}`, `${i % (keysMax + 1)}`));

  assert.deepEqual([samples.size, samples.droppedAt, samples.fields.size, samples.hasMoreFields], [samplesMax, 5000, fieldsMax, true]);
  assert.deepEqual([...samples.linesOf("/n", 100).keys()], [null]);
  samples.dropBefore(samplesMax + 5000);
  assert.equal(samples.size, 1);
});

test("a range reaches the client with each payload as its text", async (t) => {
  const gateway = await startGateway(t);
  const payloads = Array.from({ length: 3000 }, (_, i) => `{"payload":"€€€€€€€€€€","n":${i}.10}`);
  await publishBatch(gateway, "s", payloads);

  const response = await fetch(`${gateway.base}/streams/s/events`, { headers: { accept: "application/x-ndjson" } });

  const lines = (await response.text()).trimEnd().split("\n");
  assert.deepEqual(
    lines.map((line) => parseKeepingPayloads(line).payload),
    payloads,
  );
});
