// Two builds serve the same store, and must return the same bytes for the same reads.

import assert from "node:assert/strict";
import { test } from "node:test";
import { parseArgs } from "node:util";
import { as, operatorFile, tokenLines } from "../support/credentials.mjs";
import { startGateway } from "../support/gateway.mjs";
import { call } from "../support/http.mjs";
import { PostgresServer } from "../support/postgres.mjs";
import { generator } from "../support/random.mjs";
import { until } from "../support/wait.mjs";
import { compareDeletions } from "./deletions.mjs";
import { hasEarlierDefaults, withExplicitOptions, withoutNewSignals } from "./earlier_defaults.mjs";
import { createHistory } from "./history.mjs";
import { drawRead, Recording } from "./reads.mjs";
import { compareRoutes } from "./routes.mjs";

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { seed: { type: "string" }, routes: { type: "boolean" }, help: { type: "boolean" } },
});
if (values.help || positionals.length !== 1) {
  console.log(`usage: ./dev compare BINARY [--seed N | --routes]

Checks that BINARY and this build return the same bytes for random reads, on both engines. With --routes, it compares
the responses to every path and method instead, for each kind of credential, sender and gateway.`);
  process.exit(values.help ? 0 : 2);
}

const seed = Number(values.seed ?? 1);
const readsPerChange = 100;
const grants = { admin: { publish: ["*"], subscribe: ["*"], admin: true }, tenant: { subscribe: ["a.plain", "a.c*", "a.trimmed"] } };
const expectedTexts = [
  "ReplicationFrame",
  "CaughtUp",
  '"caughtUp":true',
  "Position",
  "StreamEnded",
  '"stale":true',
  '"stale":false',
  '"trimmed"',
  '"ahead"',
  '"reason":"epoch"',
  '"deleted":true',
  "latestThrough",
  "Disconnect",
  "aborted",
];

/** The reads of one gateway. */
class Side {
  recordings = [];

  constructor(gateway) {
    this.gateway = gateway;
    this.witness = this.open({ transport: "SSE", path: "/events?match=*&gap=event", accept: "text/event-stream", role: "admin" });
  }

  open(read) {
    this.recordings.push(Object.assign(new Recording(this.gateway, read), { read }));
    return this.recordings.at(-1);
  }

  /** True if each read has ended, or waits at the head. */
  async isIdle() {
    const open = this.recordings.filter((recording) => !recording.hasEnded);
    if (open.some(({ read }) => read.path?.includes("wait=0"))) return false;
    const { subscriptions } = (await call(this.gateway, "GET", "/subscriptions?limit=1000")).json;
    const withEndedStream = open.filter(
      (recording) => recording.read.path?.includes("stream=empty") && recording.text.includes("StreamEnded"),
    ).length;
    return (
      subscriptions.filter(({ stream }) => stream !== "empty").length + withEndedStream === open.length && subscriptions.every(({ lag }) => lag === 0)
    );
  }
}

async function assertSameBytes(ours, theirs, isEarlier) {
  // The SSE signals of 0.4.0 have an empty `event`.
  const textOf = ({ text, read }) => (isEarlier ? withoutNewSignals(text, read) : text).replaceAll(',"event":{}}', "}");
  const differ = (a, b) => a.text !== b.text && textOf(a) !== textOf(b) && !(a.dependsOnTiming && b.dependsOnTiming);
  const firstDifference = () => ours.recordings.findIndex((recording, index) => differ(recording, theirs.recordings[index]));
  try {
    await until(async () => firstDifference() < 0, "the same bytes", 10);
  } catch (error) {
    const index = firstDifference();
    console.log(ours.recordings[index].read);
    assert.equal(textOf(ours.recordings[index]), textOf(theirs.recordings[index]));
    throw error;
  }
}

async function compare(t, store) {
  const random = generator(seed);
  const args = [
    "--tokens",
    operatorFile(tokenLines(grants), t),
    "--public-url",
    "http://gateway.example",
    "--durable-streams",
    "/ds",
    "--shards",
    "1",
    "--heartbeat",
    "5m",
    "--poll-interval",
    "50ms",
  ];
  const start = async (options) => Object.assign(await startGateway(t, { args, ...options }), { headers: as("admin") });
  // A third gateway writes, so that both builds learn of each change in the same way.
  const writer = await start({ store });
  const changes = await createHistory(writer, random);
  const sides = [new Side(await start({ store: writer.store })), new Side(await start({ store: writer.store, program: positionals[0] }))];
  const isEarlier = await hasEarlierDefaults(sides[1].gateway);
  const onBoth = (action) => Promise.all(sides.map(action));
  const becomeIdle = () => onBoth((side) => until(() => side.isIdle(), "idle subscriptions"));

  for (const change of changes) {
    // One at a time, because the results can depend on what earlier reads have cached.
    for (let count = 0; count < readsPerChange; count += 1) {
      const read = isEarlier ? withExplicitOptions(drawRead(random)) : drawRead(random);
      await onBoth((side) => side.open(read));
      await becomeIdle();
    }
    await assertSameBytes(...sides, isEarlier);
    const before = sides[0].witness.text;
    for (const recording of sides.flatMap((side) => side.recordings)) recording.hasWaited ||= recording.read.path && recording.text === "";
    await change();
    await onBoth((side) => until(() => side.witness.text !== before, "the change"));
    await becomeIdle();
    await assertSameBytes(...sides, isEarlier);
  }
  await onBoth((side) => side.gateway.stop());
  await onBoth((side) => until(() => side.recordings.every((recording) => recording.hasEnded), "the shutdown"));
  await assertSameBytes(...sides, isEarlier);
  await writer.stop();
  report(t, sides[0].recordings.slice(1));
}

function report(t, recordings) {
  const accepted = recordings.filter(({ text }) => !/^status 40[0-8]|"Error"/.test(text));
  t.diagnostic(`${recordings.length} reads, of which ${accepted.length} were accepted; ${recordings.map(({ text }) => text).join("").length} bytes`);
  const count = (label, fits) => {
    assert.ok(accepted.some(fits), `no read covers ${label}`);
    return `${label} ${accepted.filter(fits).length}`;
  };
  const transports = [...new Set(recordings.map(({ read }) => read.transport))];
  t.diagnostic(transports.map((name) => count(name, ({ read }) => read.transport === name)).join(", "));
  t.diagnostic(expectedTexts.map((part) => count(part, ({ text }) => text.includes(part))).join(", "));
}

function compareReads() {
  test("SQLite", (t) => compare(t));
  test("Postgres", async (t) => compare(t, (await PostgresServer.create(t, { fsync: false })).url()));

  const compareDeletionsIn = (t, stores) => compareDeletions(t, { program: positionals[0], random: generator(seed), stores });

  test("deletions on SQLite", (t) => compareDeletionsIn(t, [undefined, undefined]));
  test("deletions on Postgres", async (t) => {
    const server = await PostgresServer.create(t, { fsync: false });
    await compareDeletionsIn(t, [server.url(), (await server.freshDatabase()).url]);
  });
}

if (values.routes) compareRoutes(positionals[0]);
else compareReads();
