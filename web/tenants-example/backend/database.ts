// Transactions on Postgres or SQLite. Your application needs only one of the two.

import { DatabaseSync } from "node:sqlite";
import pg from "pg";
import { setting } from "./settings.ts";

/** Runs a statement with the parameters $1, $2 and so on, and returns its rows. */
export type Sql = <Row>(text: string, ...values: (string | number)[]) => Promise<Row[]>;
type Work<Result> = (sql: Sql) => Promise<Result>;

const store = setting("STORE");
export const isPostgres = /^postgres(ql)?:/.test(store);
export const transaction = isPostgres ? openPostgres() : openSqlite();

function openPostgres() {
  const pool = new pg.Pool({ connectionString: store, allowExitOnIdle: true });
  // Without these listeners, a lost connection would end the process.
  pool.on("error", () => {}).on("connect", (client) => client.on("error", console.error));
  return async <Result>(work: Work<Result>) => {
    const client = await pool.connect();
    const sql: Sql = async (text, ...values) => (await client.query(text, values)).rows;
    return runTransaction(sql, work).finally(() => client.release());
  };
}

function openSqlite() {
  const database = new DatabaseSync(store.replace(/^sqlite:/, ""), { timeout: 5000 });
  const sql: Sql = async <Row>(text: string, ...values: (string | number)[]) => {
    const parameters = Object.fromEntries(values.map((value, i) => [`$${i + 1}`, value]));
    return database.prepare(text).all(parameters) as Row[];
  };
  // There is one connection, so each transaction waits for the previous one.
  let previous: Promise<unknown> = Promise.resolve();
  return <Result>(work: Work<Result>) => {
    const result = previous.then(() => runTransaction(sql, work));
    previous = result.catch(() => {});
    return result;
  };
}

async function runTransaction<Result>(sql: Sql, work: Work<Result>) {
  await sql(isPostgres ? "BEGIN" : "BEGIN IMMEDIATE");
  try {
    const result = await work(sql);
    await sql("COMMIT");
    return result;
  } catch (error) {
    await sql("ROLLBACK");
    throw error;
  }
}
