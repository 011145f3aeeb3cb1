// engines: postgres
// builds: release
//
// A mirror of a Postgres origin that is restored from a dump while its gateway runs.

import assert from "node:assert/strict";
import { test } from "node:test";
import { startGateway } from "../../support/gateway.mjs";
import { call, fill, publish, subscriptionCount } from "../../support/http.mjs";
import { exported, level, logs, startAgain, startMirror, succeeds } from "../../support/mirrors.mjs";
import { psqlOk } from "../../support/postgres.mjs";
import { openReader } from "../../support/transports.mjs";
import { until } from "../../support/wait.mjs";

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
  const request = { stream: "intact", after: 10, signals: false };
  const readers = [
    await openReader(edge, "SSE", request),
    await openReader(edge, "SSE", { stream: ["intact", "other"], signals: false, headers: { "last-event-id": "intact=10" } }),
    await openReader(edge, "WebSocket", request),
  ];
  for (const { close } of readers) t.after(close);
  const poll = call(edge, "GET", "/streams/intact/events?after=10&wait=30", { fresh: true });
  await until(async () => (await subscriptionCount(edge, "intact")) === readers.length + 1, "all readers");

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

  for (const { next } of readers) {
    const { event } = await next();
    assert.deepEqual([event?.sequence, event?.payload], [11, "new"]);
  }
  // A long-poll has already returned, because the refused copy was stale.
  assert.match((await poll).text, /"sequence":11,.*"payload":"new"|"events":\[\].*"stale":true/);
  await level(edge, origin);
  assert.deepEqual(await exported(edge), await exported(origin));
});
