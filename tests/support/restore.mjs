// A store that is put back to an earlier state.

import { at, call, subscriptionCount } from "./http.mjs";
import { succeeds } from "./mirrors.mjs";
import { psqlOk } from "./postgres.mjs";
import { quoted, sqliteOk } from "./process.mjs";
import { publishBySql } from "./sql_publisher.mjs";
import { openSse } from "./sse.mjs";
import { until } from "./wait.mjs";
import { WsClient } from "./websocket.mjs";

/** What a restore does to every stream, by plain SQL: a gateway that runs is not told. */
export async function renewEpochs(gateway) {
  if (gateway.engine === "postgres") {
    const renewed = "'000000' || left(replace(gen_random_uuid()::text, '-', ''), 10)";
    await psqlOk(gateway.store, `UPDATE streamld.stream_identity SET epoch = ${renewed};`);
  } else {
    await sqliteOk(gateway.path, "UPDATE streamld_stream SET epoch = '000000' || lower(hex(randomblob(5)));");
  }
}

/** Resolves once the gateway has looked at its store since the call: it tells of an event that nobody has announced. */
export async function letLook(gateway) {
  await call(gateway, "PUT", at("looked"));
  const answer = call(gateway, "GET", at("looked", "/events?wait=60"), { seconds: 70, fresh: true });
  await until(async () => (await subscriptionCount(gateway, "looked")) === 1, "a reader");
  if (gateway.engine === "postgres") await psqlOk(gateway.store, "SET streamld.notify = 'off'; SELECT streamld.publish('looked', '1');");
  else await publishBySql(gateway, "looked", "1");
  await answer;
}

/** Keeps a copy of the store as it is, and resolves to what puts it back, as an operator would. */
export async function keepCopy(gateway) {
  if (gateway.engine === "postgres") {
    const tables = ["stream_identity", "stream_head", "event"];
    await psqlOk(gateway.store, `CREATE SCHEMA old; ${tables.map((name) => `CREATE TABLE old.${name} AS TABLE streamld.${name};`).join(" ")}`);
    const load = tables.map(
      (name) => `INSERT INTO streamld.${name} ${name === "stream_identity" ? "OVERRIDING SYSTEM VALUE" : ""} TABLE old.${name};`,
    );
    // TRUNCATE may deadlock with a gateway. The first to notice gives way.
    const begin = "BEGIN; SET LOCAL deadlock_timeout = '1min';";
    return () => psqlOk(gateway.store, `${begin} TRUNCATE ${tables.map((name) => `streamld.${name}`)}; ${load.join(" ")} COMMIT;`);
  }
  const copy = `${gateway.path}.copy`;
  await sqliteOk(gateway.path, `VACUUM INTO ${quoted(copy)};`);
  return () => sqliteOk(gateway.path, `.restore ${copy}`);
}

/** Resolves to a function that restores the whole store while its gateway runs. */
export async function backUpStore({ engine, store, path }, name) {
  if (engine === "sqlite") {
    await succeeds("backup", store, `${path}.${name}`);
    return () => succeeds("restore", store, `${path}.${name}`, "--discard");
  }
  const tables = (await psqlOk(store, "SELECT tablename FROM pg_tables WHERE schemaname = 'streamld'")).split("\n");
  const copy = tables.map((table) => `CREATE TABLE ${name}.${table} AS TABLE streamld.${table};`);
  const load = tables.map((table) => `DELETE FROM streamld.${table}; INSERT INTO streamld.${table} OVERRIDING SYSTEM VALUE TABLE ${name}.${table};`);
  await psqlOk(store, `BEGIN ISOLATION LEVEL REPEATABLE READ; CREATE SCHEMA ${name}; ${copy.join("")} COMMIT;`);
  return async () => {
    await psqlOk(store, `BEGIN; SET LOCAL session_replication_role = replica; SET LOCAL deadlock_timeout = '1min'; ${load.join("")} COMMIT;`);
    await succeeds("restore", store);
  };
}

/** Each begins behind event 10 and resolves, once it is connected, to a promise of what it hears next. */
const transports = {
  async "an event stream"(t, gateway, stream) {
    const events = await openSse(gateway, at(stream, "/events?after=10"));
    t.after(() => events.close());
    await events.named("position");
    return { next: events.next().then(({ data }) => JSON.parse(data)) };
  },
  async "an event stream of several"(t, gateway, stream) {
    const events = await openSse(gateway, `/events?stream=${stream}&stream=${stream}-other&id=epoch`, {
      headers: { "last-event-id": `${stream}=10` },
    });
    t.after(() => events.close());
    await events.named("position");
    return { next: events.next().then(({ data }) => JSON.parse(data)) };
  },
  async "a WebSocket"(t, gateway, stream) {
    const socket = await WsClient.open(gateway, `?stream=${stream}&after=10`);
    t.after(() => socket.terminate());
    return { next: socket.next() };
  },
  async "a long-poll"(_, gateway, stream) {
    const answer = call(gateway, "GET", at(stream, "/events?after=10&wait=30"), { fresh: true });
    return { next: answer.then(({ json }) => json) };
  },
};

/** As many on each transport; resolves once the gateway counts them all. */
export async function connectReaders(t, gateway, stream, count) {
  const connecting = Object.values(transports).flatMap((connect) => Array.from({ length: count }, () => connect(t, gateway, stream)));
  const readers = await Promise.all(connecting);
  await until(async () => (await subscriptionCount(gateway, stream)) === readers.length, "all readers");
  return readers;
}
