// engines: postgres
// builds: release
// load: alone
//
// A shard makes at most 64 concurrent reads for its clients. Health checks and revocations do not wait for that limit.
// The test runs alone, because a held read times out after 10 seconds.

import assert from "node:assert/strict";
import { test } from "node:test";
import { as } from "../../support/credentials.mjs";
import { startHoldingGateway } from "../../support/held_read.mjs";
import { call, publish } from "../../support/http.mjs";
import { metric } from "../../support/metrics.mjs";
import { ready } from "../../support/mirrors.mjs";
import { PostgresServer } from "../../support/postgres.mjs";
import { overHttp } from "../../support/protocol.mjs";
import { asUser, loginArgs, revoke } from "../../support/revocations.mjs";
import { until } from "../../support/wait.mjs";

const readsMax = 64;
const furtherReads = [
  "/streams/app.free",
  "/streams/app.free/events/1",
  "/streams",
  "/streams/app.free/events?last=1&where=/n=1",
  "/ds/app.free?offset=-1",
];

test("client reads beyond the limit wait, while readiness and revocations use the spare connections", async (t) => {
  // Each held read occupies a connection. The pool must be larger than the limit, which is too much for the shared server.
  const server = await PostgresServer.create(t, { fsync: false });
  const args = ["--shards", "1", "--postgres-connections", "72", "--durable-streams", "/ds", "--revocations", "revocations", ...loginArgs(t)];
  const { gateway, release } = await startHoldingGateway(t, server.url(), "hold this read", { args });
  gateway.headers = as("operator");
  await ready(gateway);
  await publish(gateway, "app.held", '"hold this read"');
  await publish(gateway, "app.free", { n: 1 });

  // Only the reads use HTTP/2, whose metric shows that a request has arrived.
  const monitor = overHttp(1, gateway);
  const reader = overHttp(2, gateway);
  const storeReads = () => metric(monitor, "streamld_store_reads_total");
  const userStatus = async () => (await call(monitor, "POST", "/streams/app.other/events", { headers: asUser("ann"), body: "1" })).status;
  const answers = [];
  let answered = 0;
  function send(paths) {
    answers.push(...paths.map((path) => call(reader, "GET", path).finally(() => (answered += 1))));
    return until(async () => (await metric(monitor, "streamld_http2_streams")) + answered >= answers.length, "the requests have arrived");
  }
  const before = await storeReads();

  await send(Array(readsMax + 6).fill("/streams/app.held/events/1"));
  await send(furtherReads);

  assert.equal((await call(monitor, "GET", "/readyz")).status, 200);
  assert.equal(await userStatus(), 201);
  await revoke(monitor, "ann");
  await until(async () => (await userStatus()) === 401, "the token is revoked");
  assert.deepEqual({ reads: (await storeReads()) - before, answered }, { reads: readsMax, answered: 0 });

  release();
  for (const answer of await Promise.all(answers)) assert.equal(answer.status, 200, answer.text);
});
