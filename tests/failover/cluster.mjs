// Three Postgres servers under Patroni, and one etcd, all on loopback.

import { spawn } from "node:child_process";
import { closeSync, openSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { freePort } from "../support/port.mjs";
import { binaries, SqlSession, serverFolder, serverUser, withSql } from "../support/postgres.mjs";
import { until, within } from "../support/wait.mjs";

const timeoutSeconds = 180;
const freeAddress = async () => `127.0.0.1:${await freePort()}`;

function signal(pid, name) {
  try {
    process.kill(pid, name);
  } catch (error) {
    if (error.code !== "ESRCH") throw error;
  }
}

/** Returns an empty string if the file is gone, because its process has exited. */
function readIfPresent(path) {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return "";
  }
}

/** Stops a process and its descendants, so that none can fork or react to the death of another. Returns their IDs. */
function freezeTree(pid) {
  signal(pid, "SIGSTOP");
  const processes = readdirSync("/proc").filter((name) => /^\d+$/.test(name));
  const parents = processes.map((id) => [Number(id), Number(/.*\) \S (\d+)/.exec(readIfPresent(`/proc/${id}/stat`))?.[1])]);
  const tree = [pid];
  for (const member of tree) {
    signal(member, "SIGSTOP");
    for (const [child, parent] of parents) if (parent === member) tree.push(child);
  }
  return tree;
}

/** A Postgres process that stops outside a system call can hold a spinlock, which would block the whole server. */
async function stopInSystemCall(pid) {
  const call = () => readIfPresent(`/proc/${pid}/syscall`);
  await until(async () => {
    signal(pid, "SIGSTOP");
    await until(() => !call().startsWith("running"), "a stopped process");
    if (!call().startsWith("-1")) return true;
    signal(pid, "SIGCONT");
    return false;
  }, "a process in a system call");
}

function killTree(pid) {
  for (const member of freezeTree(pid)) signal(member, "SIGKILL");
}

function killChild(child) {
  if (child?.pid && child.exitCode === null && child.signalCode === null) killTree(child.pid);
}

/** Patroni detaches the postmaster, so its ID comes from the data directory. That file can be stale. */
function killPostgres({ directory }) {
  const pid = Number.parseInt(readIfPresent(join(directory, "postmaster.pid")), 10);
  if (readIfPresent(`/proc/${pid}/cmdline`).includes(directory)) killTree(pid);
}

export class Cluster {
  #folder = serverFolder();
  #logs;
  #isSynchronous;
  #etcd;
  #nodes = [];
  #onExit = () => this.stop();
  primary;

  constructor(isSynchronous, logs) {
    this.#isSynchronous = isSynchronous;
    this.#logs = logs;
    process.prependListener("exit", this.#onExit); // The servers must end before their folder is removed.
  }

  /** The multi-host URL for gateways. Its role is not a superuser. */
  get url() {
    return `postgres://streamld@${this.#nodes.map((node) => node.address).join(",")}/postgres`;
  }

  async start() {
    const etcd = await this.#startEtcd();
    for (const name of ["pg1", "pg2", "pg3"]) {
      const address = await freeAddress();
      const node = { name, address, api: await freeAddress(), directory: join(this.#folder, name), url: `postgres://postgres@${address}/postgres` };
      writeFileSync(`${node.directory}.yml`, JSON.stringify(this.#configuration(node, etcd)));
      this.#nodes.push(node);
      this.#startPatroni(node);
      this.primary ??= node;
      await until(() => this.#get(this.primary, "/primary"), "the first primary", timeoutSeconds);
    }
    await this.waitUntilHealthy();
    await this.sql("CREATE ROLE streamld LOGIN; GRANT CREATE ON DATABASE postgres TO streamld; CREATE TABLE probe ()");
  }

  stop() {
    process.off("exit", this.#onExit);
    for (const node of this.#nodes) {
      killChild(node.patroni);
      killPostgres(node);
    }
    killChild(this.#etcd);
  }

  sql(text, parameters) {
    return withSql(this.primary.url, (session) => session.run(text, parameters));
  }

  /** Waits until both standbys have replayed everything that was committed before the call, and Patroni can promote one. */
  async waitUntilHealthy() {
    await withSql(this.primary.url, async (session) => {
      const position = await session.value("SELECT pg_current_wal_flush_lsn()");
      const isHealthy = async () => {
        await pause(200);
        const rows = await session.run("SELECT 1 FROM pg_stat_replication WHERE state = 'streaming' AND replay_lsn >= $1", [position]);
        if (rows.length < 2) return false;
        const members = (await this.#get(this.primary, "/cluster"))?.members ?? [];
        const running = members.filter(({ state }) => ["running", "streaming"].includes(state));
        return running.length === 3 && (!this.#isSynchronous || running.some(({ role }) => role === "sync_standby"));
      };
      await until(isHealthy, "two streaming standbys", timeoutSeconds);
    });
  }

  /** Stops the primary's WAL senders, so that its next commits reach no standby. */
  async holdReplication() {
    for (const { pid } of await this.sql("SELECT pid FROM pg_stat_replication")) await stopInSystemCall(pid);
  }

  /** Kills the primary, and waits until another node commits a write. Returns the times of the steps. */
  async failOver({ killsPatroni }) {
    const old = this.primary;
    const standbys = this.#nodes.filter((node) => node !== old);
    const sessions = await Promise.all(standbys.map((node) => SqlSession.open(node.url)));
    const killedAt = Date.now();
    if (killsPatroni) killChild(old.patroni);
    killPostgres(old);

    // This is the last time at which both were known to be standbys, so the gateways' share is never understated.
    let promotedAt = killedAt;
    let winner = -1;
    while (winner < 0) {
      await pause(20);
      const askedAt = Date.now();
      if (askedAt - killedAt > timeoutSeconds * 1000) throw new Error("Patroni did not promote a standby");
      // Patroni may restart the standby that it does not promote.
      const states = await Promise.all(sessions.map((session) => session.value("SELECT pg_is_in_recovery()").catch(() => null)));
      winner = states.indexOf(false);
      if (winner < 0) promotedAt = askedAt;
    }
    this.primary = standbys[winner];
    await within(sessions[winner].run("INSERT INTO probe DEFAULT VALUES"), "a commit on the new primary", timeoutSeconds);
    const writableAt = Date.now();
    await Promise.all(sessions.map((session) => session.close()));
    if (killsPatroni) this.#startPatroni(old);
    return { from: old.name, to: this.primary.name, killedAt, promotedAt, writableAt };
  }

  #get(node, path) {
    return fetch(`http://${node.api}${path}`, { signal: AbortSignal.timeout(10_000) })
      .then((response) => (response.ok ? response.json() : null))
      .catch(() => null);
  }

  #spawn(name, program, args) {
    const log = openSync(join(this.#logs, `${name}.log`), "a");
    const env = { PATH: process.env.PATH, HOME: this.#folder, LC_ALL: "C.UTF-8" };
    const child = spawn(program, args, { ...serverUser(), cwd: this.#folder, env, stdio: ["ignore", log, log] });
    closeSync(log);
    return child;
  }

  async #startEtcd() {
    const [clients, peers] = [await freeAddress(), await freeAddress()];
    this.#etcd = this.#spawn("etcd", "etcd", [
      `--listen-client-urls=http://${clients}`,
      `--advertise-client-urls=http://${clients}`,
      `--listen-peer-urls=http://${peers}`,
      `--initial-advertise-peer-urls=http://${peers}`,
      `--initial-cluster=default=http://${peers}`,
    ]);
    await until(() => this.#get({ api: clients }, "/health"), "etcd");
    return clients;
  }

  #startPatroni(node) {
    node.patroni = this.#spawn(node.name, "patroni", [`${node.directory}.yml`]);
  }

  #configuration(node, etcd) {
    const dcs = {
      ttl: 20, // The lowest value that current versions of Patroni accept.
      loop_wait: 1,
      retry_timeout: 9,
      primary_start_timeout: 0, // Fail over instead of restarting a crashed primary.
      maximum_lag_on_failover: 2 ** 30, // The test makes standbys lag on purpose.
      synchronous_mode: this.#isSynchronous,
      synchronous_mode_strict: this.#isSynchronous,
      postgresql: { use_pg_rewind: true, parameters: { wal_keep_size: "256MB", wal_retrieve_retry_interval: "200ms" } },
    };
    return {
      scope: "streamld",
      name: node.name,
      etcd3: { host: etcd },
      restapi: { listen: node.api, connect_address: node.api },
      watchdog: { mode: "off" },
      bootstrap: { dcs, initdb: [{ encoding: "UTF8" }, "no-sync"] },
      postgresql: {
        listen: node.address,
        connect_address: node.address,
        data_dir: node.directory,
        bin_dir: binaries(),
        pgpass: `${node.directory}.pgpass`,
        authentication: { superuser: { username: "postgres" }, replication: { username: "replicator" } },
        pg_hba: ["host all all 127.0.0.1/32 trust", "host replication all 127.0.0.1/32 trust"],
        basebackup: [{ checkpoint: "fast" }],
        // With POSIX shared memory, killed servers would leave files in /dev/shm.
        parameters: { unix_socket_directories: this.#folder, dynamic_shared_memory_type: "mmap" },
      },
    };
  }
}
