// A site is one installation of the production workload: a seeded Postgres server, two gateways and a process with their clients.
// The gateways run only during `whileServing`, so that an unused site takes no processor time from the other.

import assert from "node:assert/strict";
import { fork } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import { Gateway } from "../../support/gateway.mjs";
import { serverFolder, withSql } from "../../support/postgres.mjs";
import { run } from "../../support/process.mjs";
import { setRule } from "../../support/retention.mjs";
import { within } from "../../support/wait.mjs";
import { withPostgres } from "../postgres.mjs";
import { secretFile, sign } from "../tokens.mjs";
import { overdueMeter, prefix, readHeads, seed } from "./store.mjs";

// The helpers end their processes and remove their directories on "exit", which a fatal signal would skip.
for (const signal of ["SIGHUP", "SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));

class Site {
  #scale;
  #gateways;
  #clients;

  constructor({ sql, server, scale, gateways, clients }) {
    this.sql = sql;
    this.cpuSeconds = server.cpuSeconds;
    this.#scale = scale;
    this.#gateways = gateways;
    this.#clients = clients;
  }

  /** The gateway for an administrator's requests. */
  get gateway() {
    return this.#gateways[0];
  }

  async gatewayCpuSeconds() {
    const each = await Promise.all(this.#gateways.map((gateway) => gateway.cpuSeconds()));
    return each.reduce((total, seconds) => total + seconds);
  }

  /** Runs a command of clients.mjs. */
  async command(command, options = {}) {
    this.#clients.send({ command, options: { ...options, ports: this.#gateways.map(({ port }) => port) } });
    const [{ result, error }] = await within(once(this.#clients, "message"), `the clients' command ${command}`, (options.seconds ?? 0) + 360);
    if (error) throw new Error(error);
    return result;
  }

  /** Starts the gateways without a rule, connects the subscribers, and calls `use` with what the connecting has cost. */
  async whileServing(start, use) {
    const heads = await readHeads(this.sql, this.#scale.subscribers);
    try {
      for (const gateway of this.#gateways) await gateway.start();
      return await use(await this.measure(() => this.command("connect", { heads, start })));
    } finally {
      await this.command("disconnect");
      await Promise.all(this.#gateways.map((gateway) => gateway.discard()));
      await this.sql.run("DELETE FROM streamld.retention_rule");
    }
  }

  /** Returns the elapsed time of `work`, and the processor time that Postgres has used meanwhile. */
  async measure(work) {
    const [started, cpuBefore] = [performance.now(), this.cpuSeconds()];
    await work();
    return { seconds: (performance.now() - started) / 1000, cpuSeconds: this.cpuSeconds() - cpuBefore };
  }

  /** Sets the age rule for all streams, and returns its `overdueMeter`. */
  async setAge(age) {
    await setRule(this.gateway, `${prefix}*`, { age });
    return overdueMeter(this.sql, age);
  }
}

async function useSite(binary, scale, { store, server, sql }, use) {
  const dir = serverFolder();
  const secret = randomBytes(32).toString("hex");
  await writeFile(secretFile(dir), secret, { mode: 0o600 });
  const gateways = [0, 1].map(() => new Gateway({ program: binary, store, dir, args: ["--jwt-keys", secretFile(dir)] }));
  gateways[0].headers = { authorization: `Bearer ${sign(secret, "operator", { publish: ["*"], subscribe: ["*"], admin: true })}` };

  await gateways[0].start(); // The build under test creates its own schema.
  await gateways[0].stop();
  await seed(sql, scale);
  const { code, stdout, stderr } = await run(binary, ["verify", store], { seconds: 600 });
  assert.equal(code, 0, `streamld verify rejects the seeded store: ${stdout}${stderr}`);

  // The child also exits by itself when this process ends.
  const clients = fork(new URL("clients.mjs", import.meta.url), [JSON.stringify({ ...scale, secret })]);
  try {
    return await use(new Site({ sql, server, scale, gateways, clients }));
  } finally {
    clients.kill();
  }
}

const withSite = (binary, scale, use) =>
  withPostgres((store, server) => withSql(store, (sql) => useSite(binary, scale, { store, server, sql }, use)), { fsync: "on" });

/** Seeds one site for each binary at the same time, and calls `use` with them. */
export async function withSites(binaries, scale, use) {
  let release;
  const released = new Promise((resolve) => (release = resolve));
  const lifetimes = [];
  const open = (binary) =>
    new Promise((resolve, reject) => {
      const hold = (site) => {
        resolve(site);
        return released;
      };
      lifetimes.push(withSite(binary, scale, hold).catch(reject));
    });
  try {
    return await use(await Promise.all(binaries.map(open)));
  } finally {
    release();
    await Promise.all(lifetimes);
  }
}
