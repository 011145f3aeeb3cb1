// engines: postgres
// builds: release
// tools: pgbouncer
// load: idle
//
// The status lists a failing listener or poll as a warning, while requests still succeed. These tests need real time,
// because only a failure that lasts is a problem. sqlite_long_reads.test.mjs covers the write-ahead log.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { runToEnd, startGateway } from "../../support/gateway.mjs";
import { call, publish } from "../../support/http.mjs";
import { metric } from "../../support/metrics.mjs";
import { pgbouncer, startPgBouncer } from "../../support/pgbouncer.mjs";
import { PostgresServer, psqlOk, withParts } from "../../support/postgres.mjs";
import { CutProxy } from "../../support/proxy.mjs";
import { listedProblem, problemsOf, untilHealthy } from "../../support/status.mjs";
import { needsCommand } from "../../support/tools.mjs";
import { until } from "../../support/wait.mjs";

const createServer = (t) => PostgresServer.create(t, { fsync: false });
const isNotified = async (gateway) => (await call(gateway, "GET", "/readyz")).json.wakes === "notified";
const typesOf = async (gateway) => (await problemsOf(gateway)).map(({ type, severity }) => `${type} ${severity}`);
const needsPooler = { skip: needsCommand(pgbouncer, "--version") };

describe("problems of background jobs", { concurrency: true }, () => {
  test("a listener whose connection is silently lost is listed until it has a new one", async (t) => {
    const server = await createServer(t);
    const network = await CutProxy.open(t, server);
    const gateway = await startGateway(t, { store: server.url(), args: ["--postgres-listen-url", withParts(server.url(), { port: network.port })] });
    await until(() => isNotified(gateway), "notifications");

    network.goSilent();

    assert.match((await listedProblem(gateway, "listener-failing")).remedy, /--postgres-listen-url/);
    assert.deepEqual(await typesOf(gateway), ["listener-failing warning"]);
    assert.equal(await metric(gateway, "streamld_problems", { type: "listener-failing", severity: "warning" }), 1);
    assert.equal((await call(gateway, "GET", "/readyz")).status, 200);
    assert.match(gateway.stderr, /cannot listen for notifications: notifications stopped arriving/);

    network.speakAgain();
    network.cut();
    await untilHealthy(gateway);
    await until(() => /notifications are arriving again/.test(gateway.stderr), "the recovery in the log");
  });

  test("a failing poll is listed without the database's message, which the log has", async (t) => {
    const server = await createServer(t);
    const gateway = await startGateway(t, { store: server.url() });
    await publish(gateway, "s", 1);

    await psqlOk(server.url(), "ALTER FUNCTION streamld.changed_streams RENAME TO hidden");

    const { description, remedy } = await listedProblem(gateway, "poll-failing");
    assert.equal(description, "the gateway cannot poll for new events: the streamld schema is missing or has a different version");
    assert.match(remedy, /streamld verify/);
    assert.deepEqual(await typesOf(gateway), ["poll-failing warning"]);
    assert.match(gateway.stderr, /cannot poll for new events: .*changed_streams/);
    const doctor = await runToEnd(["doctor", gateway.base]);
    assert.match(doctor.stdout, /cannot poll for new events/);
    assert.equal(doctor.code, 0);

    await psqlOk(server.url(), "ALTER FUNCTION streamld.hidden RENAME TO changed_streams");
    await untilHealthy(gateway);
  });

  test("an outage is one problem, although the listener and the poll fail too", async (t) => {
    const server = await createServer(t);
    const gateway = await startGateway(t, { store: server.url() });

    await server.stop();

    await until(() => /cannot poll for new events.*this has lasted/.test(gateway.stderr), "five seconds of failures");
    assert.deepEqual(await typesOf(gateway), ["store-unavailable error"]);
  });

  test("a pooler without notifications is a problem only if --postgres-listen-url leads to it", needsPooler, async (t) => {
    const store = await startPgBouncer(t, (await createServer(t)).url(), 20);
    const supported = await startGateway(t, { store });
    await until(() => /notifications are not arriving/.test(supported.stderr), "the first missing ping");
    // This gateway starts later, so the other one has had enough time to list the same problem.
    const mistaken = await startGateway(t, { store, args: ["--postgres-listen-url", store] });

    await listedProblem(mistaken, "listener-failing");

    assert.deepEqual(await typesOf(supported), []);
  });
});
