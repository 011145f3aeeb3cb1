// engines: postgres
// builds: release
// extended: postgres
// tools: pgbouncer
// load: alone
//
// The database's bad days, directly and through PgBouncer, while clients keep sending requests. Each incident needs real
// time, because it must outlast the limits that Postgres enforces. The test runs alone, because an overloaded machine is an
// incident too. The servers speak Russian, because the gateway must not depend on the text of their messages.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { chmodSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { startGateway } from "../../support/gateway.mjs";
import { at, call, publish } from "../../support/http.mjs";
import { pgbouncer, startPgBouncer } from "../../support/pgbouncer.mjs";
import { PostgresServer, SqlSession, withParts } from "../../support/postgres.mjs";
import { CutProxy } from "../../support/proxy.mjs";
import { runOk } from "../../support/run.mjs";
import { listedProblem, problemsOf, untilHealthy } from "../../support/status.mjs";
import { needsCommand, needsMount } from "../../support/tools.mjs";
import { until } from "../../support/wait.mjs";

// See docs/operations/postgres.md.
const documentedConnections = 18;
const longestLimitSeconds = 31;
const ownSessions = 2;
const incidentSeconds = longestLimitSeconds + 8;

const processesOf = (server) => readFileSync(`/proc/${server.pid}/task/${server.pid}/children`, "utf8").match(/\d+/g).map(Number);

/** Counts the clients' processes, because pg_stat_activity omits those whose login has not finished. */
function countClients(server) {
  return processesOf(server).filter((pid) => {
    try {
      return readFileSync(`/proc/${pid}/cmdline`, "utf8").includes("127.0.0.1(");
    } catch {
      return false; // It has ended.
    }
  }).length;
}

/** Signals the server and its processes, except the test's own sessions. */
function signalServer({ server, application, observer }, signal) {
  process.kill(server.pid, signal);
  for (const pid of processesOf(server)) {
    try {
      if (pid !== application.backend && pid !== observer.backend) process.kill(pid, signal);
    } catch (error) {
      assert.equal(error.code, "ESRCH");
    }
  }
}

const heldByApplication = ({ application }) => new RegExp(`held by process ${application.backend} \\(application 'billing'`);

async function reconfigure(session, change) {
  await session.run(`ALTER SYSTEM ${change}`);
  await session.run("SELECT pg_reload_conf()");
}

// Clients must not notice an incident that has no `problem`.
const incidents = {
  "a locked table": {
    begin: ({ application }) => application.run("BEGIN; LOCK TABLE streamld.event"),
    end: ({ application }) => application.run("ROLLBACK"),
    problem: (scene) => ["store-unavailable", heldByApplication(scene)],
  },
  "a locked stream": {
    begin: ({ application }) => application.run("BEGIN; SELECT streamld.publish('s', '1')"),
    end: ({ application }) => application.run("ROLLBACK"),
    problem: (scene) => ["stream-locked", heldByApplication(scene)],
    onlyProblem: true,
    servesReads: true,
  },
  "a locked system catalog": {
    begin: ({ application }) => application.run("BEGIN; LOCK TABLE pg_trigger"),
    end: ({ application }) => application.run("ROLLBACK"),
    problem: () => ["store-unavailable", /keep failing/],
  },
  "a frozen server": {
    begin: (scene) => signalServer(scene, "SIGSTOP"),
    end: (scene) => signalServer(scene, "SIGCONT"),
    problem: () => ["store-unavailable", /reads and writes keep failing/],
    stopsTimers: true,
  },
  "a silent network": {
    hasNetwork: true,
    begin: ({ network }) => network.goSilent(),
    end: ({ network }) => network.speakAgain(),
    problem: () => ["store-unavailable", /reads and writes keep failing/],
  },
  "a missing synchronous standby": {
    begin: ({ server }) => server.configure({ synchronous_standby_names: "nobody" }),
    end: ({ server }) => server.configure({}),
    problem: () => ["store-unavailable", /^the store's writes keep failing: commits are waiting for a synchronous standby/],
    servesReads: true,
  },
  "a read-only server": {
    begin: ({ server }) => server.configure({ default_transaction_read_only: "on" }),
    end: ({ server }) => server.configure({}),
    problem: () => ["store-unavailable", /^the store's writes keep failing: the database is read-only/],
    servesReads: true,
  },
  "a full disk": {
    server: { small: "200m" },
    skip: needsMount(),
    async begin({ server, application }) {
      // Postgres stops if it cannot write its log, so the log first gets an empty segment.
      await application.run("SELECT pg_switch_wal()");
      await application.run("CREATE TABLE starts_the_segment ()");
      server.fill();
    },
    end: ({ server }) => server.makeRoom(),
    problem: () => ["store-unavailable", /^the store's writes keep failing: no space left/],
    servesReads: true,
  },
  "slow logins": {
    begin: ({ application }) => reconfigure(application, "SET post_auth_delay = 12"),
    end: ({ application }) => reconfigure(application, "RESET post_auth_delay"),
  },
  "logins that get no response": {
    begin: ({ application }) => reconfigure(application, "SET pre_auth_delay = 5"),
    end: ({ application }) => reconfigure(application, "RESET pre_auth_delay"),
  },
  "refused logins": {
    begin: ({ application }) => application.run("ALTER ROLE postgres NOLOGIN"),
    end: ({ application }) => application.run("ALTER ROLE postgres LOGIN"),
  },
};

/** Servers that start afterwards can use the locale. */
async function installLocale(t) {
  const folder = mkdtempSync(join(tmpdir(), "streamld-locale-"));
  t.after(() => rmSync(folder, { recursive: true }));
  chmodSync(folder, 0o755);
  await runOk("localedef", "-i", "ru_RU", "-f", "UTF-8", join(folder, "ru_RU.UTF-8"));
  process.env.LOCPATH = `${folder}:/usr/lib/locale`;
}

/** The server has started in English, which the tests' own tools read. */
async function switchLanguage(session) {
  await session.run(`COPY (SELECT $$lc_messages = 'ru_RU.UTF-8'$$) TO PROGRAM 'cat >> postgresql.conf'`);
  await session.run("SELECT pg_reload_conf()");
  await until(() => session.run("SELECT 1 / 0").catch(({ message }) => /деление на ноль/.test(message)), "a Russian message");
}

async function createScene(t, incident, isPooled) {
  const server = await PostgresServer.create(t, { fsync: false, ...incident.server });
  const application = await SqlSession.open(server.url(), { application_name: "billing" });
  const observer = await SqlSession.open(server.url());
  t.after(() => Promise.all([application.close(), observer.close()]));
  await switchLanguage(application);
  const database = isPooled ? await startPgBouncer(t, server.url(), 60) : server.url();
  const target = { port: Number(new URL(database).port) };
  const network = incident.hasNetwork ? await CutProxy.open(t, target) : target;
  const args = isPooled ? ["--postgres-listen-url", server.url()] : [];
  const gateway = await startGateway(t, { store: withParts(database, { port: network.port }), args });
  await publish(gateway, "s", 0);
  await publish(gateway, "other", 0);
  const countSessions = (condition) =>
    observer.value(`SELECT count(*)::int FROM pg_stat_activity WHERE application_name LIKE 'streamld%' AND ${condition}`);
  await countSessions("true"); // The session cannot load its caches while a catalog is locked.
  return { server, application, observer, network, gateway, countSessions };
}

const requests = [
  (gateway) => call(gateway, "POST", at("s", "/events"), { body: JSON.stringify(randomBytes(4000).toString("hex")), fresh: true }),
  (gateway, client) => call(gateway, "PUT", at("other", `/consumers/c${client}`), { body: '{"offset":1}', fresh: true }),
  (gateway, client) => call(gateway, "GET", at("s", `/events?after=0&limit=${client}`), { fresh: true }),
];

/** Runs each job again and again, with a pause in between, until the returned function is called. */
function keepRunning(t, jobs) {
  let isOver = false;
  const finished = Promise.all(
    jobs.map(async ([pauseMs, job]) => {
      for (; !isOver; await pause(pauseMs)) await job();
    }),
  );
  finished.catch(() => {});
  t.after(() => (isOver = true));
  return () => {
    isOver = true;
    return finished;
  };
}

async function staysAvailable(t, incident, scene) {
  const { gateway } = scene;
  const all = [...requests, () => call(gateway, "GET", "/readyz")];
  const failures = [];
  async function burst() {
    const answers = await Promise.all(Array.from({ length: 32 }, (_, client) => all[client % all.length](gateway, client)));
    failures.push(...answers.filter(({ status }) => status >= 300).map(({ text }) => text));
  }

  await incident.begin(scene);
  const stopClients = keepRunning(t, [[1000, burst]]);
  await pause(incidentSeconds * 1000);
  await stopClients();
  await incident.end(scene);

  assert.deepEqual(failures, []);
  assert.doesNotMatch(gateway.stderr, /keep failing/);
}

async function reportsAndRecovers(t, incident, scene) {
  const { gateway, observer, countSessions } = scene;
  await incident.begin(scene);
  const began = Date.now();
  const clients = Array.from({ length: 30 }, (_, client) => [3000, () => requests[client % 3](gateway, client)]);
  const stopClients = keepRunning(t, clients);
  try {
    await listedProblem(gateway, ...incident.problem(scene));
    await pause(Math.max(0, began + incidentSeconds * 1000 - Date.now()));
    assert.notDeepEqual(await problemsOf(gateway), []);
    assert.doesNotMatch(gateway.stderr, /has recovered/);
    if (incident.servesReads) assert.equal((await requests[2](gateway, 1)).status, 200);
    const isTooOld = `xact_start < now() - interval '${longestLimitSeconds + 4}s' AND wait_event IS DISTINCT FROM 'SyncRep'`;
    if (incident.onlyProblem) assert.doesNotMatch(gateway.stderr, /keep failing/);
    if (!incident.stopsTimers) assert.equal(await countSessions(isTooOld), 0);
  } finally {
    await incident.end(scene);
  }

  const ended = await observer.value("SELECT now()::text");
  await stopClients();
  await untilHealthy(gateway);
  await until(async () => (await countSessions(`xact_start < '${ended}'`)) === 0, "no transaction from the incident");
  for (const request of requests) await until(async () => (await request(gateway, 1)).status < 300, "a successful request");
  await until(() => /the store has recovered/.test(gateway.stderr), "the recovery in the log");
}

async function survives(t, incident, scene) {
  const counts = [];
  const stopCounting = keepRunning(t, [[500, () => counts.push(countClients(scene.server) - ownSessions)]]);
  await (incident.problem ? reportsAndRecovers : staysAvailable)(t, incident, scene);
  await stopCounting();
  // A session ends a moment after its connection was closed, so only two counts in a row prove an excess.
  const most = Math.max(...counts.slice(1).map((count, i) => Math.min(count, counts[i])));
  assert.ok(most <= documentedConnections, `${most} sessions`);
  t.diagnostic(`at most ${most} sessions`);
  await scene.gateway.stop();
}

const options = { concurrency: true, skip: needsCommand(pgbouncer, "--version") };

test("a gateway stays within its limits, reports the problem and recovers", options, async (t) => {
  await installLocale(t);
  // Creating a server blocks this process, so no incident begins before the last one exists.
  const rows = [];
  for (const [name, incident] of Object.entries(incidents))
    for (const [route, isPooled] of Object.entries({ directly: false, "through PgBouncer": true }))
      rows.push({ title: `${name}, ${route}`, incident, scene: incident.skip ? null : await createScene(t, incident, isPooled) });

  await Promise.all(rows.map(({ title, incident, scene }) => t.test(title, { skip: incident.skip }, (row) => survives(row, incident, scene))));
});
