// engines: sqlite postgres
// builds: broad asan
//
// A store that is exported and imported exposes nothing that its source has withheld.

import assert from "node:assert/strict";
import { test } from "node:test";
import { captureTools } from "../../support/capture.mjs";
import { program, startGateway } from "../../support/gateway.mjs";
import { run } from "../../support/process.mjs";
import { setRule, trimmedTo } from "../../support/retention.mjs";
import { revoke, startRevokingGateway } from "../../support/revocations.mjs";
import { exportOf, move, table } from "../../support/transfer.mjs";

/** Moves the streams to a SQLite store and back, and returns the gateway of the last store. */
async function moveTwice(t, source) {
  const [between, target] = await Promise.all([startGateway(t, { engine: "sqlite" }), startGateway(t)]);
  await move(source, between);
  await move(between, target);
  return target;
}

test("no rule lifts an imported revocation, although the gateway lacks --revocations", async (t) => {
  const source = await startRevokingGateway(t);
  await revoke(source, "ann");
  await setRule(source, "revocations", { count: 0 });
  await trimmedTo(source, "revocations", 0);

  const target = await moveTwice(t, source);
  await revoke(target, "bob");
  await trimmedTo(target, "revocations", 0);

  assert.deepEqual(await table(target, "revocations"), { ann: {}, bob: {} });
});

test("a capture of imported streams requires the options that have withheld columns and rows", async (t) => {
  const create = `CREATE TABLE note (id integer PRIMARY KEY, tenant text, private boolean);
    INSERT INTO note VALUES (1, 'a', false), (2, 'a', true)`;
  const source = await startGateway(t);
  await captureTools(source).sql(create);
  const streams = ["all", "note.{tenant}"];
  for (const stream of streams) await captureTools(source).capture("note", "--stream", stream, "--columns", "id", "--where", "private=false");

  const { sql, capture, liveTable } = captureTools(await moveTwice(t, source));
  await sql(create);

  for (const stream of streams) {
    await assert.rejects(capture("note", "--stream", stream, "--where", "private=false"), /needs --columns/);
    await assert.rejects(capture("note", "--stream", stream, "--columns", "id"), /was imported .* with --where/);
  }
  for (const stream of streams) {
    await capture("note", "--stream", stream, "--columns", "id", "--where", "private=false");
    await capture("note", "--stream", stream);
    assert.deepEqual(await liveTable(stream.replace("{tenant}", "a")), { 1: { id: 1 } });
  }
});

test("an import stores no safeguard from an invalid or edited header", async (t) => {
  const { store } = await startGateway(t);
  const empty = await exportOf(store);

  for (const [safeguards, message] of [
    ['["secret"]', /safeguard that this version does not support/],
    ["[1]", /no valid "safeguards"/],
    ['["protected_stream:a"]', /checksum/],
  ]) {
    const { stderr } = await run(program, ["import", store], { input: empty.replace("}", `,"safeguards":${safeguards}}`) });
    assert.match(stderr, message);
  }
  assert.equal(await exportOf(store), empty);
});
