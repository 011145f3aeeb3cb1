// engines: postgres
// builds: release
//
// A mirror of a Postgres origin that is restored from a dump while its gateway runs.

import assert from "node:assert/strict";
import { test } from "node:test";
import { startGateway } from "../../support/gateway.mjs";
import { fill, publish } from "../../support/http.mjs";
import { exported, level, logs, startAgain, startMirror, succeeds } from "../../support/mirrors.mjs";
import { psqlOk } from "../../support/postgres.mjs";
import { connectReaders } from "../../support/restore.mjs";

const tables = ["event", "journal", "journal_queue", "journal_head", "stream_head", "stream_identity"];
const forEachTable = (statement) => `BEGIN ISOLATION LEVEL REPEATABLE READ; ${tables.map(statement).join(" ")} COMMIT;`;

test("copies survive the time in which the origin has no streams", async (t) => {
  const origin = await startGateway(t);
  for (const stream of ["intact", "shortened"]) await fill(origin, stream, 10);
  await psqlOk(
    origin.store,
    forEachTable((name) => `CREATE TABLE public.${name} AS TABLE streamld.${name};`),
  );
  await fill(origin, "shortened", 2);
  await fill(origin, "forgotten", 1);
  const edge = await startMirror(t, origin, undefined, { engine: "sqlite" });
  await level(edge, origin);
  const readers = await connectReaders(t, edge, "intact", 1);

  await psqlOk(origin.store, "DELETE FROM streamld.stream_identity;");
  await logs(edge, /cannot mirror the stream: the upstream has no such stream.*stream=intact/);
  await origin.stop();
  await psqlOk(
    origin.store,
    forEachTable((name) => `TRUNCATE streamld.${name}; INSERT INTO streamld.${name} OVERRIDING SYSTEM VALUE TABLE public.${name};`),
  );
  await succeeds("restore", origin.store);
  await startAgain(origin);
  await publish(origin, "intact", '"new"');

  // A long-poll has already returned, because the refused copy was stale.
  for (const { next } of readers) assert.match(JSON.stringify(await next), /"sequence":11,.*"payload":"new"|"events":\[\].*"stale":true/);
  await level(edge, origin);
  assert.deepEqual(await exported(edge), await exported(origin));
});
