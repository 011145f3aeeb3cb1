// A gateway on a Postgres server of its own, and the steps of which failovers, recoveries and moves are made.

import assert from "node:assert/strict";
import { join } from "node:path";
import { startGateway } from "../../../support/gateway.mjs";
import { at, call, publish, streamInfo } from "../../../support/http.mjs";
import { freePort } from "../../../support/port.mjs";
import { binaries, PostgresServer, psqlOk, withSql } from "../../../support/postgres.mjs";
import { run } from "../../../support/process.mjs";
import { openSse } from "../../../support/sse.mjs";
import { until } from "../../../support/wait.mjs";

const settings = { wal_level: "logical", wal_retrieve_retry_interval: "100ms", shared_buffers: "8MB", max_connections: 40 };

/** A server with the role `app`, which is no superuser. */
async function createServer(t, options) {
  const server = await PostgresServer.create(t, { fsync: false, cached: false, settings, ...options });
  await psqlOk(server.url(), "CREATE ROLE app LOGIN; GRANT CREATE ON DATABASE postgres TO app;");
  return server;
}

/** Runs one of Postgres's programs, and returns what it printed. */
export async function postgresTool(name, ...args) {
  const { code, stdout, stderr } = await run(join(binaries(), name), args, { seconds: 120 });
  assert.equal(code, 0, stderr);
  return stdout;
}

export class Deployment {
  /** The stream `s` has the events 1 to 8. */
  static async start(t, args = ["--poll-interval", "100ms"]) {
    const deployment = new Deployment();
    deployment.t = t;
    deployment.server = await createServer(t, { cached: true });
    deployment.gateway = await startGateway(t, { store: deployment.server.url("postgres", "app"), args });
    for (let n = 1; n <= 8; n += 1) await publish(deployment.gateway, "s", n);
    return deployment;
  }

  sql(text) {
    return psqlOk(this.server.url(), text);
  }

  /** Publishes the events 9 and 10, and notes the cursor of a reader that has them. */
  async readTenEvents() {
    for (const n of [9, 10]) await publish(this.gateway, "s", n);
    this.epoch = (await streamInfo(this.gateway, "s")).epoch;
    this.reader = await openSse(this.gateway, at("s", "/events?after=10"));
    this.t.after(() => this.reader?.close());
    await this.reader.named("position");
  }

  /** Notes the position of a pattern reader that has all events. */
  async readPattern() {
    this.position = (await call(this.gateway, "GET", "/events?prefix=s&after=0")).json.next;
  }

  async stopGateway() {
    this.reader?.close();
    this.reader = null;
    await this.gateway.stop();
  }

  /** Resolves when the gateway can write again. */
  async gatewayRecovers() {
    if (!this.gateway.isRunning) await this.gateway.start();
    await until(async () => (await call(this.gateway, "POST", at("other", "/events"), { body: "0" })).status === 201, "a publish");
  }

  async restart(mode) {
    await this.server.stop(mode);
    await this.server.start();
  }

  /** Replaces the server with `next`. The gateway can reach `next` only after `prepare` has run on it and it has restarted. */
  async replaceServer(next, prepare) {
    const { port } = this.server;
    await this.server.stop("immediate");
    this.server = next;
    if (prepare) {
      next.port = await freePort();
      await next.start();
      await prepare();
      await next.stop();
    }
    next.port = port;
    await next.start();
  }

  /** Copies the database to a new server by logical replication, which leaves the sequences at their start. */
  async replicateLogically() {
    const next = await createServer(this.t);
    await psqlOk(next.url(), await postgresTool("pg_dump", "--schema-only", this.server.url()));
    await this.sql("CREATE PUBLICATION everything FOR ALL TABLES;");
    await withSql(next.url(), async (session) => {
      await session.run(`CREATE SUBSCRIPTION copy CONNECTION '${this.server.url()}' PUBLICATION everything`);
      await until(() => session.value("SELECT bool_and(srsubstate IN ('s', 'r')) FROM pg_subscription_rel"), "the initial copy");
      await session.run("DROP SUBSCRIPTION copy");
    });
    await next.stop();
    return next;
  }

  /** Publishes until the stream is past the readers' cursor, and returns what they are told: "kept" or "gap". */
  async outcome() {
    await this.gatewayRecovers();
    const next = async () => (await call(this.gateway, "POST", at("s", "/events"), { body: "0" })).json.sequence;
    await until(async () => (await next()) > 10, "event 11");
    const paths = [at("s", `/events?after=10&epoch=${this.epoch}`)];
    if (this.position) paths.push(`/events?prefix=s&after=${this.position}`);
    const outcomes = [];
    if (this.reader) {
      const heard = await this.reader.inbox.take(({ data, event }) => data && event !== "position", "an event or a gap");
      const frame = JSON.parse(heard.data);
      outcomes.push(frame["@type"] === "GapSignal" ? "gap" : frame.cursor === 11 ? "kept" : heard.data);
    }
    for (const path of paths) {
      const page = await until(async () => {
        const answer = await call(this.gateway, "GET", path);
        return answer.status !== 503 && answer;
      }, "a page");
      outcomes.push(page.json["@type"] === "GapSignal" ? "gap" : page.json.events[0]?.sequence === 11 ? "kept" : page.text);
    }
    return [...new Set(outcomes)].join(", ");
  }
}
