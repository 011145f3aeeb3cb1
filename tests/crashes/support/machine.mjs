// A store and an address, at which one gateway after the other runs above crash_points.cpp, and whose power can be cut.

import assert from "node:assert/strict";
import { existsSync, linkSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { env } from "node:process";
import { Gateway, runToEnd } from "../../support/gateway.mjs";
import { freePort } from "../../support/port.mjs";
import { freshDatabase, usesPostgres, withSql } from "../../support/postgres.mjs";
import { until, within } from "../../support/wait.mjs";
import { Disk } from "./disk.mjs";
import { Interruption, interruptionOf } from "./interruption.mjs";
import { parseTrace } from "./trace.mjs";

// The log's index is mapped memory. It stays as the crash left it, and so may be newer than the log.
const suffixes = { database: "", log: "-wal", journal: "-journal", marker: "-seen" };
const port = await freePort();

export async function assertWhole(store) {
  const { code, stdout, stderr } = await runToEnd(["verify", store]);
  assert.equal(code, 0, stdout + stderr);
}

/** This also finds a renewal at a time when no test knows an epoch yet. */
const assertNoRenewal = (gateway) => assert.doesNotMatch(gateway?.stderr ?? "", /restored to an earlier state/, "a crash is not a restore");

class Machine {
  dir = realpathSync(mkdtempSync(join(tmpdir(), "streamld-crash-")));
  path = join(this.dir, "events.db");
  disk = new Disk();
  gateway = null;
  #trace = join(this.dir, "trace");

  constructor(url) {
    this.store = url ?? `sqlite:${this.path}`;
    writeFileSync(this.#trace, "");
  }

  /** For any program that works on this machine's store. */
  get variables() {
    assert.ok(existsSync(env.CRASH_LIBRARY ?? ""), "CRASH_LIBRARY names what is built of crash_points.cpp");
    return [`LD_PRELOAD=${env.CRASH_LIBRARY}`, `CRASH_TRACE=${this.#trace}`, `CRASH_STORE=${this.path}`, `CRASH_PORT=${port}`];
  }

  /** A gateway that dies at the `point`, if there is one. What io_uring sends passes no point. */
  async start({ point = "", ioUring = point.includes("send client") ? "off" : "auto" } = {}) {
    const shell = `export ${[...this.variables, `CRASH_AT=${point}`].map((variable) => `'${variable}'`).join(" ")};`;
    const args = ["--listen", `127.0.0.1:${port}`, "--shards", "2", "--io-uring", ioUring];
    this.gateway = new Gateway({ dir: this.dir, store: this.store, shell, args });
    try {
      return await this.gateway.start();
    } catch (error) {
      throw /SIGKILL/.test(error.message) ? new Interruption(error.message) : error;
    }
  }

  /**
   * Starts a gateway and runs `work`, which must end it unless the point does. Resolves to the calls that were made, and whether
   * it died at the point.
   */
  async live(options, work) {
    const interruption = await interruptionOf([this.start(options).then(work)]);
    const { code, signal } = await within(this.gateway.exited, `the gateway's end, after ${interruption ?? "its work"}`);
    assert.ok(signal === "SIGKILL" || (code === 0 && !interruption), `it ended with ${signal ?? code}`);
    assertNoRenewal(this.gateway);
    if (usesPostgres) await this.#awaitLastSession();
    const calls = parseTrace(readFileSync(this.#trace));
    writeFileSync(this.#trace, "");
    for (const call of calls) if (["folder", "draft"].includes(call.target) || call.target in suffixes) this.disk.follow(call);
    const diedAtPoint = calls.some(({ call }) => call === "kill");
    return { calls, diedAtPoint };
  }

  /** No change has gone past the trace. That need not hold after a kill from outside, which may fall between a call and its record. */
  assertDiskIsTrue() {
    const none = Buffer.alloc(0);
    for (const [target, suffix] of Object.entries(suffixes)) {
      const real = existsSync(this.path + suffix) ? readFileSync(this.path + suffix) : none;
      assert.ok(real.equals(this.disk.read(target) ?? none), `the trace explains the ${target}`);
    }
  }

  /** Call it after live(). The files keep their birth times, as in a real power failure, so none looks like a copy. */
  cutPower(survives) {
    this.disk.cutPower(survives);
    for (const [target, suffix] of Object.entries(suffixes)) {
      const [path, content, inode] = [this.path + suffix, this.disk.read(target), this.disk.inodeOf(target)];
      if (!content || inode) rmSync(path, { force: true });
      if (inode) linkSync(`${this.path}.inode-${inode}`, path);
      if (content) writeFileSync(path, content);
    }
  }

  /** Postgres may still commit what a dead gateway has sent. */
  #awaitLastSession() {
    const others = "SELECT 1 FROM pg_stat_activity WHERE datname = current_database() AND application_name LIKE 'streamld%'";
    return withSql(this.store, (session) => until(async () => !(await session.value(others)), "the gateway's sessions end"));
  }
}

/** Runs `use` with a machine whose store is new, one at a time. An error gets the `label` and the last gateway's log. */
export async function withMachine(label, use) {
  const database = usesPostgres ? await freshDatabase() : null;
  const machine = new Machine(database?.url);
  try {
    const result = await use(machine);
    assertNoRenewal(machine.gateway);
    return result;
  } catch (cause) {
    throw new Error(`${label}: ${cause.message}\n${machine.gateway?.stderr.slice(-2000)}`, { cause });
  } finally {
    if (machine.gateway?.isRunning) await machine.gateway.kill9();
    rmSync(machine.dir, { recursive: true });
    await database?.drop();
  }
}
