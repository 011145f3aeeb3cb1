// Durable publishing to Postgres, through the gateway and with SQL, compared with inserts into a plain table.

import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { binaries, psqlOk } from "../../support/postgres.mjs";
import { noWorse } from "../goals.mjs";
import { runLoad } from "../machine.mjs";
import { withPostgres } from "../postgres.mjs";
import { onPostgres } from "./contender.mjs";
import { entries, publishing, underRule } from "./publish.mjs";

const durable = { fsync: "on" };
const payload = JSON.stringify({ text: "x".repeat(245) });

const batchedInsert = {
  label: "INSERT, 64 rows per commit",
  run: ({ seconds }) => withPostgres(async (url) => entries(await runLoad("postgres-pipeline", { url, rows: 64, seconds }), "commit"), durable),
};

const throughGateway = (name, streams, shape) => ({
  name,
  title: `durable publish on Postgres, 64 connections${streams ? ` over ${streams} streams` : ""}`,
  unit: "events/s",
  limit: batchedInsert.label,
  goals: [noWorse],
  contenders: (gateways) => [
    ...gateways.map((gateway) => onPostgres(gateway, publishing({ connections: 64, warmup: 1, ...(streams && { streams }), ...shape }), durable)),
    batchedInsert,
  ],
});

const withRetention = {
  name: "publish-postgres-retention",
  title: "durable publish on Postgres beside a retention rule, 64 connections over 1000 streams",
  unit: "events/s",
  goals: [noWorse],
  contenders: (gateways) => gateways.map((gateway) => onPostgres({ ...gateway, retention: underRule.retention }, underRule.run, durable)),
};

/** Runs `statement` in 16 sessions, each time in a transaction of its own and with a random :stream. */
function runPgbench(url, statement, seconds) {
  const input = `\\set stream random(1, 1000)\n${statement}`;
  const words = ["--no-vacuum", "--protocol=prepared", "--client=16", `--time=${Math.ceil(seconds)}`, "--file=-", url];
  const output = execFileSync(join(binaries(), "pgbench"), words, { input, encoding: "utf8" });
  return [{ figure: Number(/^tps = ([\d.]+)/m.exec(output)[1]) }];
}

// pgbench would take a colon in the payload for a variable.
const payloadSql = `E'${payload.replace(":", "\\x3a")}'::text`;

async function publishWithSql({ url }, { seconds }) {
  await psqlOk(url, "SELECT streamld.publish('s' || i, '1') FROM generate_series(1, 1000) AS i");
  const statement = `SELECT streamld.publish('s' || :stream, ${payloadSql})`;
  runPgbench(url, statement, 1);
  return runPgbench(url, statement, seconds);
}

const singleInsert = {
  label: "INSERT, one row per commit",
  run: ({ seconds }) =>
    withPostgres(async (url) => {
      await psqlOk(url, "CREATE TABLE event (id bigserial PRIMARY KEY, stream text, created_at timestamptz DEFAULT now(), payload text)");
      const statement = `INSERT INTO event (stream, payload) VALUES ('s' || :stream, ${payloadSql})`;
      runPgbench(url, statement, 1);
      return runPgbench(url, statement, seconds);
    }, durable),
};

const withSql = {
  name: "publish-postgres-sql",
  title: "streamld.publish() in 16 sessions over 1000 streams, with a running gateway",
  unit: "events/s",
  limit: singleInsert.label,
  goals: [noWorse],
  contenders: (gateways) => [...gateways.map((gateway) => onPostgres(gateway, publishWithSql, durable)), singleInsert],
};

export const postgresWorks = [
  throughGateway("publish-postgres"),
  throughGateway("publish-postgres-streams", 1000),
  throughGateway("publish-postgres-streams-100000", 100_000, { "warmup-events": 200_000 }), // The warm-up creates most of the streams.
  withRetention,
  withSql,
];
