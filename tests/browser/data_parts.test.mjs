// engines: sqlite
// builds: release
// load: long
//
// The parts of the rows view that need no browser.

import assert from "node:assert/strict";
import { test } from "node:test";
import { startGateway } from "../support/gateway.mjs";
import { publishBatch } from "../support/http.mjs";
import { load } from "./support/sources.mjs";

const { RowTable } = await load("rows/row_table.ts");
const { parseKeepingPayloads } = await load("gateway/event_text.ts");

const row = (key, text) => ({ key, form: "json", text: text ?? "", isTombstone: text === undefined });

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
