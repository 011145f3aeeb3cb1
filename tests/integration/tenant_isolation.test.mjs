// A property test: whatever happens to a captured table, each tenant's reader gets that tenant's rows and no others.

import assert from "node:assert/strict";
import { test } from "node:test";
import { connect } from "../client/support/client.mjs";
import { byId, captureTools, rebuild, tableFrom } from "./support/capture.mjs";
import { startClosedGateway } from "./support/closed_gateway.mjs";
import { tokenOf } from "./support/credentials.mjs";
import { at, call } from "./support/http.mjs";
import { usesPostgres } from "./support/postgres.mjs";
import { generator, seed } from "./support/random.mjs";
import { until } from "./support/wait.mjs";

const streams = { a: "t.a", A: "t.A", "a.b": "t.a%2Eb", "a%2Eb": "t.a%252Eb", "*": "t.%2A" };
const tenants = Object.keys(streams);
const columns = `id integer PRIMARY KEY, tenant text, code integer ${usesPostgres ? "" : "UNIQUE"}, version integer`;

/** Generates statements, and records the rows that result from them. */
class Model {
  rows = new Map();
  /** Has "TENANT ID" and "TENANT ID VERSION" for each row that has ever existed. */
  owned = new Set();
  #random = generator();
  #version = 0;

  pick = (list) => list[this.#random.between(0, list.length - 1)];

  /** Stores a new version of a row, and returns its values as SQL. */
  #store(row) {
    const { id, tenant, code } = row;
    const version = ++this.#version;
    this.rows.set(id, { ...row, version });
    this.owned.add(`${tenant} ${id}`).add(`${tenant} ${id} ${version}`);
    return `(${id}, ${tenant === null ? "NULL" : `'${tenant}'`}, ${code}, ${version})`;
  }

  insert() {
    const id = this.#version + 1;
    return `INSERT INTO t VALUES ${this.#store({ id, tenant: this.pick(tenants), code: id })}`;
  }

  statement() {
    const all = [...this.rows.values()];
    if (all.length === 0 || this.#random.chance(0.3)) return this.insert();
    if (this.#random.chance(0.04)) {
      this.rows.clear();
      return usesPostgres ? "TRUNCATE t" : "DELETE FROM t";
    }
    const [row, tenant, id] = [this.pick(all), this.pick([...tenants, "", null]), this.#version + 1];
    const update = (change) => `SET (id, tenant, code, version) = ${this.#store({ ...row, ...change })} WHERE t.id = ${row.id}`;
    const replace = (change) =>
      usesPostgres
        ? `INSERT INTO t (id) VALUES (${row.id}) ON CONFLICT (id) DO UPDATE ${update(change)}`
        : `REPLACE INTO t VALUES ${this.#store({ ...row, ...change })}`;
    const moveAll = () => {
      this.rows.set(row.id, row);
      const target = this.pick(tenants);
      for (const each of all.filter((other) => other.id % 3 === row.id % 3)) {
        each.tenant = target;
        this.owned.add(`${target} ${each.id}`).add(`${target} ${each.id} ${each.version}`);
      }
      return `UPDATE t SET tenant = '${target}' WHERE id % 3 = ${row.id % 3}`;
    };
    this.rows.delete(row.id);
    return this.pick([
      () => `DELETE FROM t WHERE id = ${row.id}`,
      () => `UPDATE t ${update(this.pick([{}, { tenant }, { id }, { id, tenant }]))}`,
      () => replace(this.pick([{ tenant }, { id, tenant }, { code: id, tenant }])),
      moveAll,
    ])();
  }
}

test(`each tenant's reader ends with exactly its rows, and never receives another's (seed ${seed})`, async (t) => {
  const grants = Object.fromEntries(tenants.map((tenant, n) => [`tenant${n}`, { subscribe: [streams[tenant]] }]));
  const gateway = await startClosedGateway(t, grants, ["--poll-interval", "100ms"]);
  const { sql, capture, problems, sqlTable } = captureTools(gateway);
  const model = new Model();
  const statements = () => [...Array.from({ length: 25 }, () => model.statement()), model.insert()].join(";\n");
  const commit = (script) => sql(`BEGIN ${usesPostgres ? "" : "IMMEDIATE"}; ${script}; COMMIT`);
  await commit(`CREATE TABLE t (${columns}); ${statements()}`);
  await capture("t", "--stream", "t.{tenant}");

  const readers = tenants.map((tenant, n) => {
    const events = [];
    const client = connect(t, gateway, { token: tokenOf(`tenant${n}`), transport: n < 3 ? "websocket" : "sse" });
    const options = { from: "latest", gap: "stop", onEvent: (event) => events.push(event) };
    return { tenant, events, subscription: n % 2 ? client.subscribeMatching("t.*", options) : client.subscribe(streams[tenant], options) };
  });

  async function check(step) {
    assert.deepEqual(await sqlTable("t"), byId([...model.rows.values()]), "the model");
    await until(async () => ["", "table-altered"].includes(await problems("t.{tenant}")), "the repair");
    for (const { tenant, events } of readers) {
      const { head = 0 } = (await call(gateway, "GET", at(streams[tenant], "?sync=true"))).json;
      await until(() => (events.at(-1)?.sequence ?? 0) >= head, `event ${head} of ${tenant}`);
      assert.deepEqual(tableFrom(events), byId([...model.rows.values()].filter((row) => row.tenant === tenant)), `${tenant} after ${step}`);
      for (const { key, payload, deleted } of events)
        assert.ok(model.owned.has(deleted ? `${tenant} ${key}` : `${tenant} ${key} ${payload.version}`), `${tenant} received the row ${key}`);
    }
  }

  async function kill() {
    await Promise.all([commit(statements()), gateway.kill9()]);
    await commit(statements());
    await gateway.start("--listen", `127.0.0.1:${gateway.port}`);
  }

  const steps = {
    kill,
    alter: () => commit("ALTER TABLE t RENAME TO u; ALTER TABLE u ADD extra text; ALTER TABLE u DROP extra; ALTER TABLE u RENAME TO t"),
    // A gateway repairs the changes that are made without triggers.
    rebuild: () => commit(`${rebuild("t", columns)} ${statements()}`).then(kill),
    async recapture() {
      // This gives the table row triggers on Postgres.
      await commit(`${rebuild("t", columns)} ${usesPostgres ? "ALTER TABLE t FORCE ROW LEVEL SECURITY;" : ""} ${statements()}`);
      await Promise.all([capture("t"), commit(statements())]);
    },
  };
  await until(() => readers.every(({ subscription }) => subscription.state === "live"), "the first rows");
  for (const left = new Set(Object.keys(steps)); left.size > 0; ) {
    const step = model.pick([...left]);
    left.delete(step);
    await steps[step]();
    await check(step);
    await commit(`${statements()}; ${statements()}`);
    await check(`the writes that follow ${step}`);
  }
});
