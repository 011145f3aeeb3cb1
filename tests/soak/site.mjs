// The servers of one engine: two gateways on one store, and the three shipped proxies in front of both. The steady gateway
// lives for the whole run and is measured; the other one is restarted.

import assert from "node:assert/strict";
import { startGateway } from "../support/gateway.mjs";
import { Http2Client } from "../support/http2.mjs";
import { PostgresServer, SqlSession } from "../support/postgres.mjs";
import { shippedCaddy, shippedHaproxy, shippedNginx } from "../support/proxies.mjs";

/** What the rule of retention keeps of each stream whose name begins with `group`. */
export const eventsKept = 60;

/** Where SQLite's write-ahead log is made to start over (store/options.hpp). Postgres is given the same aim. */
export const walAimMiB = 64;

/** In a long run, each connection of the route carries about 100 readers. */
function http2Route(name, share, { port }, plan) {
  const http2Clients = Array.from({ length: Math.ceil((plan.readers * share) / 5000) }, () => new Http2Client(port));
  return { name: `${name} over HTTP/2`, share, port, http2Clients };
}

/** `owner.after()` takes what ends the servers, to be called last to first. */
export async function startSite(owner, engine, plan) {
  const site = {};
  let store;
  if (engine === "postgres") {
    const server = await PostgresServer.create(owner, { settings: { min_wal_size: "32MB", max_wal_size: `${walAimMiB}MB` } });
    store = server.url();
    site.postgres = await SqlSession.open(store);
    owner.after(() => site.postgres.close());
  }
  // Two shards on every machine, since the size of the caches goes with them. The usual heartbeats would be half of all that is read.
  const args = [
    "--shards=2",
    "--cache-size=2MiB", // See README.md.
    "--heartbeat=50s",
    "--durable-streams=/ds",
    `--retention=group*?count=${eventsKept}`,
    `--retention=job.*?expire-after=${plan.jobExpiry}`,
    "--log-level=warning",
    "--drain",
    plan.drain,
  ];
  site.steady = await startGateway(owner, { engine, store, args });
  site.restarted = await startGateway(owner, { store: site.steady.store, args });
  site.proxies = [];
  site.routes = [
    { name: "the steady gateway", share: 9, port: site.steady.port },
    http2Route("the steady gateway", 5, site.steady, plan),
    { name: "the restarted gateway", share: 2, port: site.restarted.port },
    http2Route("the restarted gateway", 1, site.restarted, plan),
  ];
  site.http2Clients = site.routes.flatMap(({ http2Clients = [] }) => http2Clients);
  for (const [name, start] of Object.entries({ nginx: shippedNginx, HAProxy: shippedHaproxy, Caddy: shippedCaddy })) {
    const proxy = await start(owner, [site.steady, site.restarted]);
    site.proxies.push(proxy);
    site.routes.push({ name, share: 1, port: proxy.port, hidesCuts: start === shippedCaddy });
  }
  return site;
}

/** It runs, and its log has none of the lines that mean a fault of the program. */
export function assertSound(gateway) {
  assert.ok(gateway.isRunning, `a gateway has ended by itself: ${gateway.stderr.slice(-800)}`);
  const fault = /^.*(a request failed|a job failed|(error|warning) health ).*$/m.exec(gateway.stderr);
  assert.ok(!fault, `a gateway has logged: ${fault?.[0]}`);
}
