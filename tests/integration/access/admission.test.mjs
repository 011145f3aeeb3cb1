// engines: sqlite postgres
// builds: broad asan
// load: light
//
// Crosses every way to write or read events with every reason to refuse it. The rows are in admission_ways.mjs, and the columns are
// below. Expiry and --publish-rate need real time, because the gateway compares them with its own clock.

import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { after, before, describe, test } from "node:test";
import { everything } from "../../support/closed_gateway.mjs";
import { as, bearer, dateIn, dateSoon, jwt, operatorFile, tokenLines, tokenOf } from "../../support/credentials.mjs";
import { beginDrain, holdDrain } from "../../support/drain.mjs";
import { durableArgs } from "../../support/durable.mjs";
import { startGateway } from "../../support/gateway.mjs";
import { at, call, publish } from "../../support/http.mjs";
import { metric } from "../../support/metrics.mjs";
import { level } from "../../support/mirrors.mjs";
import { usesPostgres, withSql } from "../../support/postgres.mjs";
import { accepts, rejects, revoke, secret } from "../../support/revocations.mjs";
import { setSchema } from "../../support/schemas.mjs";
import { lockStream } from "../../support/stream_lock.mjs";
import { until, within } from "../../support/wait.mjs";
import { empty, marker, served } from "./admission_clients.mjs";
import { delayed, durableAppend, filtered, routesWithoutEvents, singlePublish, ways } from "./admission_ways.mjs";

const protectedEvent = { text: `${marker}protected` };
const permittedEvent = { text: `${marker}permitted` };
const webhookSecrets = { hook: "the secret of these streams", other: "the secret of other streams" };

const tokenWith = (sub, claims = {}) => jwt("HS256", secret, { sub, streamld: everything, ...claims });
const each = (cells, action) => Promise.all(cells.map(action));

/** The test's own requests use a static token. */
async function start(t, args = [], options = {}) {
  const webhooks = Object.entries(webhookSecrets).map(([prefix, key]) => `${prefix}.* github ${key}\n`);
  const common = [
    ...["--tokens", operatorFile(tokenLines({ operator: everything }), t), "--jwt-keys", operatorFile(secret, t)],
    ...["--webhooks", operatorFile(webhooks.join(""), t), "--revocations", "revocations"],
  ];
  const gateway = await startGateway(t, { ...options, args: [...common, ...durableArgs, ...args] });
  await accepts(gateway, bearer(tokenWith("first")));
  return Object.assign(gateway, { headers: as("operator") });
}

let cellCount = 0;

/** Each cell has its own user and streams. A read that is not held finds its events already stored. */
async function createCell(gateway, way, column) {
  cellCount += 1;
  const [user, prefix] = [`user-${cellCount}`, `${way.isWebhook ? "hook" : "app"}.${cellCount}.`];
  const cell = { way, user, prefix, stream: `${prefix}protected`, permittedStream: `${prefix}permitted`, payload: protectedEvent };
  // With a token of its own, the preparation does not count toward the --publish-rate of any other request.
  const store = (stream, event) => publish(gateway, stream, event, { headers: bearer(tokenWith(`${stream}-owner`)) });
  const findsEvents = !way.isWrite && !column.isLate;
  if (!way.createsStream) await store(cell.stream, findsEvents ? protectedEvent : { text: "earlier" });
  if (findsEvents && column.id === "noPermission") await store(cell.permittedStream, permittedEvent);
  Object.assign(
    cell,
    { start: column.isLate ? {} : { after: 0 }, token: tokenWith(user), webhookSecret: webhookSecrets.hook },
    column.client?.(cell),
  );
  return way.isWebhook ? { ...cell, token: undefined } : cell;
}

/** Sends a write twice while the queue has one free place. The refusal of one proves that the other waits. Returns its outcome. */
async function takeLastPlace(gateway, cell) {
  const outcomes = [cell.way.send(gateway, cell), cell.way.send(gateway, cell)];
  const refused = await within(Promise.race(outcomes.map((outcome, index) => outcome.then(() => index))), "a full queue");
  assert.equal((await outcomes[refused]).result, "store-unavailable");
  return { outcome: outcomes[1 - refused] };
}

// A column's `change` brings about the reason for the refusal. It can return a function that undoes the change.

const awaitRejection = (gateway, cells) => each(cells, (cell) => rejects(gateway, bearer(cell.token)));
const requireId = (gateway, cells) => each(cells, (cell) => setSchema(gateway, `${cell.prefix}*`, { required: ["id"] }));

async function revokeUsers(gateway, cells) {
  await each(cells, (cell) => revoke(gateway, cell.user));
  await awaitRejection(gateway, cells);
}

/** Its drain lasts until the test ends. The request that holds the drain has no token. */
async function drainingGateway(t) {
  let endDrain;
  t.after(() => endDrain?.()); // This must precede the hook that stops the gateway, whose second signal would abort the drain.
  const gateway = await start(t, ["--drain", "60s", "--anonymous-grant", '{"publish":["unfinished"]}']);
  let disconnect;
  await holdDrain({ after: (cleanup) => (disconnect = cleanup) }, gateway);
  endDrain = async () => {
    disconnect();
    assert.equal((await within(gateway.exited, "the end of the drain")).code, 0);
  };
  return gateway;
}

async function fillQueue(gateway, _cells, t) {
  const cell = await createCell(gateway, singlePublish, {});
  const lock = await lockStream(t, gateway, cell.stream);
  const { outcome } = await takeLastPlace(gateway, cell);
  return async () => {
    await lock.run("ROLLBACK;");
    assert.equal((await outcome).result, served);
  };
}

/** With --publish-rate 1, one publish uses up a client's allowance for a second. */
async function useUpRate(gateway, [cell]) {
  const way = cell.way.isWebhook ? cell.way : singlePublish;
  await until(async () => (await way.send(gateway, { ...cell, stream: cell.permittedStream })).result === served, "an accepted publish");
}

const ownGateway =
  (...args) =>
  (t) =>
    start(t, args);
const expiresSoon = (cell) => ({ token: tokenWith(cell.user, { exp: dateSoon() }) });

const onlyWrites = { reason: "it restricts only writes" };

// `writes` and `reads` are the expected results, or say why the column does not apply. `client` replaces fields of the cell.
// `gateway` starts a gateway that replaces the shared one. `copy` starts a gateway that has the shared one's streams and receives the
// requests. In a column that `isLate`, the change happens while the gateway holds the request.
const columns = [
  {
    id: "lateExpired",
    title: "the token expires meanwhile",
    writes: "unauthorized",
    reads: "unauthorized",
    isLate: true,
    client: expiresSoon,
    change: awaitRejection,
  },
  { id: "control", title: "nothing is wrong", writes: served, reads: served },
  { id: "lateControl", title: "nothing changes meanwhile", writes: served, reads: served, isLate: true },
  {
    id: "noToken",
    title: "there is no token",
    writes: "unauthorized",
    reads: "unauthorized",
    client: () => ({ token: undefined, webhookSecret: undefined }),
  },
  {
    id: "noPermission",
    title: "the token lacks the permission",
    writes: "forbidden",
    reads: "forbidden",
    // The token has the opposite permission for the stream, and the right one for another stream.
    client: ({ way, user, stream, permittedStream }) => {
      const [needed, opposite] = way.isWrite ? ["publish", "subscribe"] : ["subscribe", "publish"];
      return { token: tokenWith(user, { streamld: { [needed]: [permittedStream], [opposite]: [stream] } }), webhookSecret: webhookSecrets.other };
    },
  },
  {
    id: "expired",
    title: "the token has expired",
    writes: "unauthorized",
    reads: "unauthorized",
    client: ({ user }) => ({ token: tokenWith(user, { exp: dateIn(-60) }) }),
  },
  { id: "revoked", title: "the user is revoked", writes: "unauthorized", reads: "unauthorized", change: revokeUsers },
  { id: "lateRevoked", title: "the user is revoked meanwhile", writes: "unauthorized", reads: "unauthorized", isLate: true, change: revokeUsers },
  { id: "drain", title: "the gateway drains", writes: "shutting-down", reads: "shutting-down", gateway: drainingGateway, change: beginDrain },
  {
    id: "lateDrain",
    title: "the drain begins meanwhile",
    writes: "shutting-down",
    reads: empty,
    isLate: true,
    gateway: drainingGateway,
    change: beginDrain,
  },
  {
    id: "consumer",
    title: "the token may not use the consumer",
    writes: { reason: "a write has no consumer" },
    reads: "forbidden",
    client: ({ user }) => ({ token: tokenWith(user, { streamld: { subscribe: ["*"], consumers: ["own"] } }), start: { consumer: "foreign" } }),
  },
  { id: "schema", title: "the payload violates the schema", writes: "schema-violation", reads: onlyWrites, change: requireId },
  { id: "lateSchema", title: "the schema changes meanwhile", writes: "schema-violation", reads: onlyWrites, isLate: true, change: requireId },
  {
    id: "queue",
    title: "the queue is full",
    writes: "store-unavailable",
    reads: onlyWrites,
    gateway: ownGateway("--max-waiting-publishes", "1"),
    change: fillQueue,
    deadlineSeconds: 5, // After 10 seconds, a write that was queued by mistake would time out with the same error.
  },
  {
    id: "rate",
    title: "the client exceeds --publish-rate",
    writes: "too-many-requests",
    reads: onlyWrites,
    gateway: ownGateway("--publish-rate", "1"),
    change: useUpRate,
    lastsMs: 1000,
  },
  {
    id: "mirror",
    title: "the stream is mirrored",
    writes: "forbidden",
    reads: onlyWrites,
    copy: (t, upstream) => start(t, ["--mirror", upstream.base, "--mirror-token-file", operatorFile(tokenOf("operator"), t)]),
  },
  {
    id: "replica",
    title: "the gateway is a read replica",
    writes: "forbidden",
    reads: onlyWrites,
    skip: !usesPostgres && "--read-only requires Postgres",
    copy: (t, primary) => start(t, ["--read-only"], { store: primary.store }),
  },
];

const expectationOf = (way, column) => way.except?.[column.id] ?? (way.isWrite ? column.writes : column.reads);

/** Runs the cells of some rows in one column. Returns the cells, each with a settled promise of its `outcome`. */
async function runCells(t, column, rows, source) {
  const cells = [];
  for (const way of rows) cells.push(await createCell(source, way, column));
  const gateway = (await column.copy?.(t, source)) ?? source;
  if (column.copy) for (const cell of cells) await level(gateway, source, cell.prefix);

  const finishes = await each(cells, (cell) => (column.isLate ? cell.way.hold(gateway, cell) : () => cell.way.send(gateway, cell)));
  const undo = await column.change?.(gateway, cells, t);
  // A held read must not return an event that is stored after the change. A gateway that drains accepts none, and a
  // subscription ends only within a second after its token expires.
  if (column.isLate && !["lateDrain", "lateExpired"].includes(column.id))
    await each(cells, (cell) => cell.way.isWrite || publish(gateway, cell.stream, protectedEvent));
  const isDelayed = (index) => expectationOf(rows[index], column) === delayed;
  const outcomes = finishes.map((finish, index) => within(finish(), "the outcome", isDelayed(index) ? undefined : column.deadlineSeconds));
  const settled = Promise.allSettled(outcomes);
  await Promise.allSettled(outcomes.filter((_, index) => !isDelayed(index)));
  if (typeof undo === "function") await undo();
  await settled;
  // After this publish, the store has completed any write that the gateway refused but queued nevertheless.
  if (typeof undo === "function") await publish(gateway, "barrier", {});
  return cells.map((cell, index) => ({ ...cell, gateway, outcome: outcomes[index] }));
}

/** Runs each row alone, and again if the machine was so slow that the reason for the refusal may have passed. */
async function runTimedCells(t, column, rows, gateway) {
  const cells = [];
  const attempt = async (way) => {
    const begun = performance.now();
    const [cell] = await runCells(t, column, [way], gateway);
    return ((await cell.outcome).result !== served || performance.now() - begun < column.lastsMs) && cell;
  };
  for (const way of rows) cells.push(await until(() => attempt(way), `a timely attempt of ${way.name}`));
  return cells;
}

async function assertCell({ way, gateway, stream, outcome }, expected) {
  const { result, text } = await outcome;
  assert.equal(result, [filtered, delayed].includes(expected) ? served : expected, `${result} instead of ${expected}: ${text}`);
  if (!way.isWrite) return assert.equal(text.includes(protectedEvent.text), expected === served, `the event in the response: ${text}`);
  const page = await call(gateway, "GET", at(stream, "/events?after=0"), { fresh: true });
  assert.equal(page.status, way.createsStream && result !== served ? 404 : 200, page.text);
  assert.equal(page.text.includes(protectedEvent.text), result === served, `the event in the store: ${page.text}`);
}

/** Stores a revocation without letting the gateway's blocked write through. */
async function revokeDuringLock(gateway, { user }, lock) {
  if (usesPostgres) return withSql(gateway.store, (session) => session.run("SELECT streamld.publish('revocations', '{}'::jsonb, key => $1)", [user]));
  // SQLite has one lock for all writes, so the gateway is suspended while the session commits and locks again.
  const threads = `/proc/${gateway.pid}/task`;
  gateway.signal("SIGSTOP");
  try {
    await until(() => readdirSync(threads).every((id) => /\) T /.test(readFileSync(`${threads}/${id}/stat`, "utf8"))), "the gateway is suspended");
    await lock.run(`INSERT INTO streamld_publish (stream, key, payload) VALUES ('revocations', '${user}', '{}'); COMMIT; BEGIN IMMEDIATE;`);
  } finally {
    gateway.signal("SIGCONT");
  }
}

// The tests that wait for a token to expire come early, so that the others run beside them.
describe("admission", { concurrency: 3 }, () => {
  const cleanups = [];
  let shared;
  before(async () => (shared = await start({ after: (cleanup) => cleanups.unshift(cleanup) })));
  after(async () => {
    for (const cleanup of cleanups) await cleanup();
  });

  for (const { title, expected, claims, change } of [
    { title: "is refused if its token expires", expected: "unauthorized", claims: () => ({ exp: dateIn(3) }) },
    { title: "is refused if its user is revoked", expected: "unauthorized", change: revokeDuringLock },
    { title: "is stored if nothing changes", expected: served },
  ])
    test(`a Durable Streams POST that waits behind another one ${title}`, async (t) => {
      const gateway = await start(t, ["--max-waiting-publishes", "2"]);
      const cell = await createCell(gateway, durableAppend, {});
      const lock = await lockStream(t, gateway, cell.stream);
      const first = durableAppend.send(gateway, { ...cell, token: tokenOf("operator"), payload: { text: "first" } });
      await until(async () => (await metric(gateway, "streamld_store_waiting_appends")) === 1, "the first POST waits for the store");
      cell.token = tokenWith(cell.user, claims?.()); // It must expire within the 10 seconds that the first POST can wait.
      const { outcome } = await takeLastPlace(gateway, cell);

      await change?.(gateway, cell, lock);
      if (expected !== served) await awaitRejection(gateway, [cell]);
      await lock.run("ROLLBACK;");

      assert.equal((await first).result, served);
      await assertCell({ ...cell, gateway, outcome }, expected);
    });

  for (const column of columns)
    test(`when ${column.title}`, { skip: column.skip }, async (t) => {
      const rows = ways.filter((way) => !expectationOf(way, column).reason);
      const gateway = (await column.gateway?.(t)) ?? shared;
      const cells = await (column.lastsMs ? runTimedCells : runCells)(t, column, rows, gateway);
      for (const cell of cells) {
        const expected = expectationOf(cell.way, column);
        await t.test(`${cell.way.name}: ${expected} when ${column.title}`, () => assertCell(cell, expected));
      }
    });

  // unit.api.site.descriptions proves that the two documents list the gateway's routes and messages, apart from the files, the
  // endpoints of `streamld doctor` and the mirror's route.
  test("every route and message is in the table, or is listed as one without events", async () => {
    const { paths } = (await call(shared, "GET", "/openapi.json")).json;
    const { operations } = (await call(shared, "GET", "/asyncapi.json")).json;
    const { allow } = (await call(shared, "OPTIONS", "/ds/any")).headers;
    const methodsOf = (item) => Object.keys(item).filter((name) => name !== "parameters");
    const received = Object.values(operations).flatMap(({ action, messages }) => (action === "receive" ? messages : []));
    const offered = [
      ...Object.entries(paths).flatMap(([path, item]) => methodsOf(item).map((method) => `${method.toUpperCase()} ${path}`)),
      ...received.map(({ $ref }) => `message ${$ref.split("/").at(-1)}`),
      ...allow.split(", ").map((method) => `${method} {durable}`),
      "POST /streamld/mirror",
    ];

    assert.deepEqual(offered.sort(), [...new Set(ways.map((way) => way.route)), ...routesWithoutEvents].sort());
  });
});
