// A store that outlives its gateways, with readers and consumers, and the tools with which operators copy it.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Gateway, program } from "../../../support/gateway.mjs";
import { at, call, streamInfo } from "../../../support/http.mjs";
import { endsWithUs, freshDatabase, PostgresServer, psqlOk, usesPostgres } from "../../../support/postgres.mjs";
import { preparedDatabase } from "../../../support/prepared_database.mjs";
import { sqliteOk } from "../../../support/process.mjs";
import { runOk } from "../../../support/run.mjs";
import { command, exportOf } from "../../../support/transfer.mjs";
import { until, within } from "../../../support/wait.mjs";
import { postgresTool } from "./recovery.mjs";

/** A gateway that neither checks nor writes a marker, like one of version 0.4.0. */
export const withoutMarkers = { under: ["env", "streamld_private_reader=1"] };

export class Site {
  #cleanups = [];
  #inside = []; // The command that enters the site's mount namespace.

  /** On SQLite, the store is data/events.db in `root`. On Postgres, `server` has the options for a server of its own. */
  static async create(t, { server } = {}) {
    const site = new Site();
    t.after(async () => {
      for (const cleanup of site.#cleanups) await cleanup();
    });
    site.root = mkdtempSync(join(tmpdir(), "streamld-site-"));
    site.after(() => rmSync(site.root, { recursive: true, force: true }));
    mkdirSync(join(site.root, "data"));
    if (!usesPostgres) site.useDirectory("data");
    else if (server) await site.useNewServer(server);
    else site.#useDatabase(await preparedDatabase(program));
    return site;
  }

  /** Like t.after(), but in reverse order. */
  after(cleanup) {
    this.#cleanups.unshift(cleanup);
  }

  useDirectory(name) {
    this.store = join(this.root, name, "events.db");
  }

  #useDatabase(database) {
    this.after(database.drop);
    this.store = database.url;
  }

  async useNewServer(options) {
    this.server = await PostgresServer.create(this, { fsync: false, settings: { autovacuum: "off", shared_buffers: "8MB" }, ...options });
    this.store = this.server.url();
  }

  /** Switches to an empty database or directory. */
  async useNewPlace() {
    if (usesPostgres) this.#useDatabase(await freshDatabase());
    else this.store = join(mkdtempSync(join(this.root, "new-")), "events.db");
  }

  /** Runs a script in `root`, and gives later scripts and gateways the mounts that it has made. */
  async mount(script) {
    const args = ["--mount", "--propagation", "private", "sh", "-c", `${script} && echo mounted && exec cat`];
    const keeper = endsWithUs(spawn("unshare", args, { cwd: this.root, stdio: ["pipe", "pipe", "inherit"] }));
    this.after(() => keeper.kill());
    await within(once(keeper.stdout, "data"), "the mount");
    this.#inside = ["nsenter", "--mount", "--target", `${keeper.pid}`];
  }

  sh(script) {
    return runOk(...this.#inside, "sh", "-ec", `cd "$0"; ${script}`, this.root);
  }

  sql(text) {
    return usesPostgres ? psqlOk(this.store, text) : sqliteOk(this.store, text);
  }

  /** Starts a gateway beside the site's own. */
  startAnother({ args = [], ...options } = {}) {
    const gateway = new Gateway({ store: this.store, dir: this.root, under: this.#inside, args: ["--shards", "1", ...args], ...options });
    this.after(() => gateway.discard());
    return gateway.start();
  }

  async start(options) {
    this.gateway = await this.startAnother(options);
  }

  async stop() {
    if (this.gateway.isRunning) await this.gateway.stop();
  }

  async restart(options) {
    await this.stop();
    await this.start(options);
  }

  /** Returns the sequence number. It waits for the end of an outage. */
  publish(stream = "s") {
    return until(async () => (await call(this.gateway, "POST", at(stream, "/events"), { body: "0" })).json.sequence, "a publish");
  }

  async epoch(gateway = this.gateway) {
    return (await streamInfo(gateway, "s")).epoch;
  }

  /** Publishes the events 1 to 3 to `s`. Its consumer and that of the pattern `s*` have processed the first two. */
  async begin() {
    await this.publish();
    await this.publish();
    const position = (await call(this.gateway, "GET", "/events?limit=100&match=s*&after=0")).json.next;
    for (const [path, saved] of [
      [at("s", "/consumers/worker"), { offset: 2 }],
      ["/consumers/worker?match=s*", { position }],
    ])
      assert.equal((await call(this.gateway, "PUT", path, { body: JSON.stringify(saved) })).json.advanced, true);
    await this.publish();
  }

  /** Publishes through event 5, and notes where a reader of the stream and one of the pattern would resume. */
  async readFiveEvents() {
    await until(async () => (await this.publish()) >= 5, "event 5");
    const { next } = (await call(this.gateway, "GET", "/events?limit=100&match=s*&after=0")).json;
    this.readers = [at("s", `/events?after=5&epoch=${await this.epoch()}`), `/events?limit=100&match=s*&after=${next}`];
  }

  /** Returns "gap", or the sequence number of the first event of the page. */
  async firstOf(path) {
    const page = await until(async () => {
      const answer = await call(this.gateway, "GET", path);
      return answer.status !== 503 && answer;
    }, "a page");
    return page.json["@type"] === "GapSignal" ? "gap" : (page.json.events?.[0]?.sequence ?? page.text);
  }

  backUp() {
    const file = join(this.root, "backup");
    return usesPostgres ? postgresTool("pg_dump", "--format=custom", `--file=${file}`, this.store) : command(["backup", this.store, file]);
  }

  /** Restores the result of backUp() with cp or pg_restore. */
  async restore(...options) {
    await this.stop();
    if (usesPostgres) await postgresTool("pg_restore", "--clean", "--if-exists", ...options, `--dbname=${this.store}`, join(this.root, "backup"));
    else await this.sh(`rm -f '${this.store}-wal' '${this.store}-shm'; cp backup '${this.store}'`);
  }

  async export() {
    this.exported = await exportOf(this.store);
  }

  async importElsewhere(...options) {
    await this.stop();
    await this.useNewPlace();
    await command(["import", this.store, ...options], this.exported);
  }

  /** Runs `streamld restore`. */
  command(...args) {
    return command(["restore", this.store, ...args]);
  }
}
