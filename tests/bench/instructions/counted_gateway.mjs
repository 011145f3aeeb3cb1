// A gateway that runs under Callgrind, and only when it is told to. lockstep.cpp is the other side of the commands.

import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { createServer } from "node:net";
import { join, resolve } from "node:path";
import { env } from "node:process";
import { Gateway } from "../../support/gateway.mjs";
import { RawConnection } from "../../support/raw.mjs";

const commands = { settle: "s", round: "r", instrument: "i", zero: "z", dump: "d" };

const underCallgrind = (dir) => [
  "env",
  `LD_PRELOAD=${resolve(env.LOCKSTEP_LIBRARY ?? "build/release/tests/liblockstep.so")}`,
  // Valgrind counts each byte of `rep movsb` and `rep stosb` as an instruction, so glibc must not use them.
  `GLIBC_TUNABLES=${["movsb", "stosb"].map((name) => `glibc.cpu.x86_rep_${name}_threshold=${2 ** 28}`).join(":")}`,
  "valgrind",
  "--tool=callgrind",
  "--instr-atstart=no",
  "--vgdb=no",
  `--callgrind-out-file=${join(dir, "profile")}`,
];

export class CountedGateway {
  #gateway;
  #control;

  /** Keeps the store and the profile in `dir`. */
  async start(dir, flags) {
    const listener = createServer({ noDelay: true }, (socket) => (this.#control = new RawConnection(socket)));
    await once(listener.listen(0, "127.0.0.1"), "listening");
    try {
      const shell = `exec <>/dev/tcp/127.0.0.1/${listener.address().port};`;
      this.#gateway = new Gateway({ dir, engine: "sqlite", shell, under: underCallgrind(dir) });
      // Many containers forbid io_uring, and the count must not depend on that.
      await this.#gateway.start("--shards", "1", "--io-uring", "off", ...flags);
      await this.#untilIdle();
    } finally {
      listener.close();
    }
  }

  async stop() {
    if (this.#gateway?.isRunning) await this.#gateway.kill9();
  }

  get port() {
    return this.#gateway.port;
  }

  /** Serves requests, with the clock stopped, until the promise settles. Returns its result. */
  async serveUntil(promise) {
    let isSettled = false;
    Promise.allSettled([promise]).then(() => (isSettled = true));
    while (!isSettled) await this.#send(commands.settle);
    return promise;
  }

  /** Serves the requests that have been sent, and advances the clock by one round. */
  async serveRound() {
    await this.#send(commands.round);
  }

  /** Enables counting, which slows the gateway down. */
  async instrument() {
    await this.#send(commands.instrument);
  }

  /** Returns the instructions and syncs of all threads during `work`, and Callgrind's profile. It can be called once. */
  async count(work) {
    await this.#send(commands.zero);
    await work();
    const syncs = await this.#send(commands.dump);
    const profile = await readFile(join(this.#gateway.dir, "profile.1"), "utf8");
    return { instructions: Number(/^totals: (\d+)$/m.exec(profile)[1]), syncs, profile };
  }

  #send(command) {
    this.#control.write(command);
    return this.#untilIdle();
  }

  /** Returns the number of syncs. */
  async #untilIdle() {
    try {
      return (await this.#control.take(4)).readUInt32LE();
    } catch (cause) {
      throw new Error(`the gateway has exited, or waits in a way that lockstep.cpp does not support\n${this.#gateway.stderr}`, { cause });
    }
  }
}
