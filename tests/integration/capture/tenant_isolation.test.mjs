// engines: sqlite postgres
// builds: broad asan release
// extended: asan
// load: light
//
// A property test: whatever happens to a captured table, each tenant's reader gets that tenant's rows and no others.

import assert from "node:assert/strict";
import { test } from "node:test";
import { captureTools, rebuild, tableFrom } from "../../support/capture.mjs";
import { connect } from "../../support/client.mjs";
import { startClosedGateway } from "../../support/closed_gateway.mjs";
import { tokenOf } from "../../support/credentials.mjs";
import { at, call } from "../../support/http.mjs";
import { usesPostgres } from "../../support/postgres.mjs";
import { generator, seed } from "../../support/random.mjs";
import { until } from "../../support/wait.mjs";

const streams = { a: "t.a", A: "t.A", "a.b": "t.a%2Eb", "a%2Eb": "t.a%252Eb", "*": "t.%2A" };
const tenants = Object.keys(streams);
// Codes are negative. If this hidden column had a row's first version, updates after a rebuild could look like a swap.
const kept = `id integer PRIMARY KEY, tenant text, code integer ${usesPostgres ? "" : "UNIQUE"}, version integer, private boolean`;
const names = "id, tenant, code, version, private";
const hidden = "secret text DEFAULT 'secret'";
const valuesOf = (row) => `(${row.id}, ${row.tenant === null ? "NULL" : `'${row.tenant}'`}, ${row.code}, ${row.version}, ${row.private})`;

/** Generates statements, and records the rows that result from them. */
class Model {
  rows = new Map();
  /** Has "TENANT ID" and "TENANT ID VERSION" for each row that has ever met the condition. */
  owned = new Set();
  /** Statements leave the rows with lower keys alone. */
  firstBusyId = 0;
  movesRows = true;
  #random = generator();
  #version = 0;

  pick = (list) => list[this.#random.between(0, list.length - 1)];

  /** Stores a new version of a row, and returns its values as SQL. */
  #store(row) {
    const stored = { ...row, version: ++this.#version, private: this.#random.chance(0.25) };
    this.rows.set(row.id, stored);
    this.#own(stored);
    return valuesOf(stored);
  }

  #own(row) {
    if (!row.private) this.owned.add(`${row.tenant} ${row.id}`).add(`${row.tenant} ${row.id} ${row.version}`);
  }

  visibleTo = (tenant) => [...this.rows.values()].filter((row) => row.tenant === tenant && !row.private);

  insert() {
    const id = this.#version + 1;
    return `INSERT INTO t (${names}) VALUES ${this.#store({ id, tenant: this.pick(tenants), code: -id })}`;
  }

  statement() {
    const all = [...this.rows.values()].filter(({ id }) => id >= this.firstBusyId);
    if (all.length === 0 || this.#random.chance(0.3)) return this.insert();
    if (this.firstBusyId === 0 && this.#random.chance(0.04)) {
      this.rows.clear();
      return usesPostgres ? "TRUNCATE t" : "DELETE FROM t";
    }
    const [row, id] = [this.pick(all), this.#version + 1];
    const tenant = this.movesRows ? this.pick([...tenants, "", null]) : row.tenant;
    const update = (change) => `SET (${names}) = ${this.#store({ ...row, ...change })} WHERE t.id = ${row.id}`;
    const replace = (change) =>
      usesPostgres
        ? `INSERT INTO t (id) VALUES (${row.id}) ON CONFLICT (id) DO UPDATE ${update(change)}`
        : `REPLACE INTO t (${names}) VALUES ${this.#store({ ...row, ...change })}`;
    const moveAll = () => {
      this.rows.set(row.id, row);
      const target = this.pick(tenants);
      for (const each of all.filter((other) => other.id % 3 === row.id % 3)) {
        each.tenant = target;
        this.#own(each);
      }
      return `UPDATE t SET tenant = '${target}' WHERE id % 3 = ${row.id % 3} AND id >= ${this.firstBusyId}`;
    };
    this.rows.delete(row.id);
    return this.pick([
      () => `DELETE FROM t WHERE id = ${row.id}`,
      () => `UPDATE t ${update(this.pick([{}, { tenant }, { id }, { id, tenant }]))}`,
      () => replace(this.pick([{ tenant }, { id, tenant }, { code: -id, tenant }])),
      ...(this.movesRows ? [moveAll] : []),
    ])();
  }
}

test(`each tenant's reader ends with exactly its rows or is told, and never receives another's (seed ${seed})`, async (t) => {
  const grants = Object.fromEntries(tenants.map((tenant, n) => [`tenant${n}`, { subscribe: [streams[tenant]] }]));
  const gateway = await startClosedGateway(t, grants, ["--poll-interval", "100ms"]);
  const { sql, capture, problems, sqlTable } = captureTools(gateway);
  const model = new Model();
  const statements = () => [...Array.from({ length: 25 }, () => model.statement()), model.insert()].join(";\n");
  const commit = (script) => sql(`BEGIN ${usesPostgres ? "" : "IMMEDIATE"}; ${script}; COMMIT`);
  // The columns `extra` and `spare` exist to be dropped, and only the former is published.
  let optional = ["extra", "spare"];
  const columns = () => [kept, hidden, ...optional.map((name) => `${name} text`)].join(", ");
  const copy = () => `SELECT ${[names, "secret", ...optional].join(", ")} FROM t`;
  const options = () => ["--columns", ["id,version", ...optional.filter((name) => name === "extra")].join(), "--where", "private=false"];
  await commit(`CREATE TABLE t (${columns()}); ${statements()}`);
  await capture("t", "--stream", "t.{tenant}", ...options());

  const readers = tenants.map((tenant, n) => {
    const reader = { tenant, events: [] };
    const client = connect(t, gateway, { token: tokenOf(`tenant${n}`), transport: n < 3 ? "websocket" : "sse" });
    const handlers = { from: "latest", gap: "stop", onEvent: (event) => reader.events.push(event) };
    reader.subscribe = () => {
      reader.subscription = n % 2 ? client.subscribeMatching("t.*", handlers) : client.subscribe(streams[tenant], handlers);
    };
    reader.subscribe();
    return reader;
  });
  const versions = (rows) => Object.fromEntries(Object.values(rows).map(({ id, version }) => [id, version]));

  function assertOnlyOwnValues({ tenant, events }) {
    for (const { key, payload, deleted } of events) {
      assert.ok(model.owned.has(deleted ? `${tenant} ${key}` : `${tenant} ${key} ${payload.version}`), `${tenant} received the row ${key}`);
      assert.doesNotMatch(JSON.stringify(payload ?? null), /secret|private|spare/);
    }
  }

  const needsOperator = async () => /columns-changed.*(triggers-missing|table-replaced)/s.test(await problems("t.{tenant}"));
  const isHealthy = async () => ["", "table-altered"].includes(await problems("t.{tenant}"));

  async function check(step) {
    assert.deepEqual(versions(await sqlTable("t")), versions([...model.rows.values()]), "the model");
    await until(isHealthy, `the repair after ${step}`);
    for (const reader of readers) {
      const { tenant, events } = reader;
      const { head = 0 } = (await call(gateway, "GET", at(streams[tenant], "?sync=true"))).json;
      await until(() => (events.at(-1)?.sequence ?? 0) >= head, `event ${head} of ${tenant}`);
      assert.deepEqual(versions(tableFrom(events)), versions(model.visibleTo(tenant)), `${tenant} after ${step}`);
      assertOnlyOwnValues(reader);
    }
  }

  async function kill() {
    await Promise.all([commit(statements()), gateway.kill9()]);
    await commit(statements());
    await gateway.start("--listen", `127.0.0.1:${gateway.port}`);
  }

  /** Adds rows, of which only the last ten are busy during the next migration. Returns a published row that is not. */
  async function addRows({ movesRows = false } = {}) {
    await commit(Array.from({ length: 70 }, () => model.insert()).join(";"));
    await check("more rows");
    const added = [...model.rows.values()].slice(-70);
    Object.assign(model, { firstBusyId: added[60].id, movesRows });
    return added.find((row) => !row.private);
  }

  /** Writes until the gateway has decided. The writes are generated first, so that a seed gives the same ones. */
  async function migrate(migration, expected) {
    const writes = Array.from({ length: 60 }, () => model.statement());
    await commit(`${migration}; ${writes.splice(0, 10).join(";")}`);
    await until(async () => {
      await commit(writes.shift() ?? `UPDATE t SET code = code WHERE id >= ${model.firstBusyId}`);
      return (await isHealthy()) || (await needsOperator());
    }, "the gateway's decision");
    await commit(writes.join(";"));
    assert.equal((await needsOperator()) ? "refused" : "repaired", expected, migration);
    if (expected === "repaired") return;
    await until(() => readers.every(({ subscription }) => subscription.stale), "the stale state of all readers");
    // The operator puts the right values into the table, and confirms the options.
    await commit(`DROP TABLE t; CREATE TABLE t (${columns()}); INSERT INTO t (${names}) VALUES ${[...model.rows.values()].map(valuesOf)}`);
    await capture("t", ...options());
  }

  const steps = {
    kill,
    alter: () => commit("ALTER TABLE t RENAME TO u; ALTER TABLE u ADD added text; ALTER TABLE u DROP added; ALTER TABLE u RENAME TO t"),
    vacuum: () => sql(usesPostgres ? "VACUUM FULL t" : "VACUUM"),
    async swap() {
      await addRows();
      await migrate(`CREATE TABLE n (${columns()}); INSERT INTO n ${copy()}; ALTER TABLE t RENAME TO former; ALTER TABLE n RENAME TO t`, "repaired");
    },
    async addColumn() {
      await addRows();
      const rows = copy().replace(" FROM", ", 'secret' FROM");
      optional.push("recent");
      await migrate(rebuild("t", columns(), rows), "repaired");
    },
    async dropColumns() {
      await addRows();
      const inPlace = `ALTER TABLE t ${optional.map((name) => `DROP ${name}`)}`;
      optional = [];
      await migrate(usesPostgres && model.pick([true, false]) ? inPlace : rebuild("t", columns(), copy()), "repaired");
    },
    async replaceTenant() {
      const { id } = await addRows({ movesRows: true });
      const team = `CASE WHEN ${model.pick([`id <> ${id}`, "false"])} THEN tenant WHEN tenant = 'a' THEN 'A' ELSE 'a' END`;
      await migrate(rebuild("t", columns(), copy().replace("tenant", team)), "refused");
    },
    async replacePublished() {
      await addRows();
      const replaced = columns().replace("version integer", "version text").replace(`, ${hidden}`, "");
      await migrate(rebuild("t", replaced, copy().replace(", secret", "").replace("version", "secret")), "refused");
    },
    async deleteStream() {
      const reader = model.pick(readers);
      assertOnlyOwnValues(reader);
      reader.subscription.close();
      await call(gateway, "DELETE", at(streams[reader.tenant]));
      reader.events.length = 0;
      reader.subscribe();
    },
    // A gateway repairs the changes that are made without triggers.
    async rebuild() {
      await addRows();
      await commit(`${rebuild("t", columns(), copy())} ${statements()}`).then(kill);
    },
    async recapture() {
      await addRows({ movesRows: true });
      // This gives the table row triggers on Postgres.
      await commit(`${rebuild("t", columns(), copy())} ${usesPostgres ? "ALTER TABLE t FORCE ROW LEVEL SECURITY;" : ""} ${statements()}`);
      await Promise.all([capture("t", ...options()), commit(statements())]);
    },
  };
  await until(() => readers.every(({ subscription }) => subscription.state === "live"), "the first rows");
  for (const left = new Set(Object.keys(steps)); left.size > 0;) {
    const step = model.pick([...left]);
    left.delete(step);
    await steps[step]();
    await check(step);
    Object.assign(model, { firstBusyId: 0, movesRows: true });
    await commit(`${statements()}; ${statements()}`);
    await check(`the writes that follow ${step}`);
  }
});
