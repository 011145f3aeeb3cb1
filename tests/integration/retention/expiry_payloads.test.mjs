// engines: sqlite postgres
// builds: broad asan
//
// `on-expiry`, and the time that writers get to return after an outage.

import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { describe, test } from "node:test";
import { startClosedGateway } from "../../support/closed_gateway.mjs";
import { operatorFile } from "../../support/credentials.mjs";
import { sharedGateway, startGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, publish, readAll, streamInfo } from "../../support/http.mjs";
import { PostgresServer, psqlOk, usesPostgres } from "../../support/postgres.mjs";
import { requestsTo } from "../../support/requests.mjs";
import { bySql, setRule } from "../../support/retention.mjs";
import { setSchema } from "../../support/schemas.mjs";
import { command, exportOf, move } from "../../support/transfer.mjs";
import { until } from "../../support/wait.mjs";
import { withWs } from "../../support/websocket.mjs";

const envelopes = { "content-type": "application/x-ndjson; profile=envelope" };
const expiry = (payload, ttl = 3600) => `ttl=${ttl}&on-expiry=${encodeURIComponent(JSON.stringify(payload))}`;
const set = (gateway, stream, key, query) => publish(gateway, stream, '"running"', { query: `?key=${key}&${query}` });

/** The payloads of each key, with "deleted" for a tombstone. */
async function histories(gateway, stream) {
  const found = {};
  for (const { key, deleted, payload } of await readAll(gateway, stream)) found[key] = [...(found[key] ?? []), deleted ? "deleted" : payload];
  return found;
}

const reaches = (gateway, stream, head) => until(async () => (await streamInfo(gateway, stream)).head >= head, `event ${head} of ${stream}`);

function makeAllDue(gateway) {
  const sql = (table) => `UPDATE ${table} SET expires_at = 0;`;
  return bySql(gateway, { sqlite: sql("streamld_key_expiry"), postgres: sql("streamld.key_expiry") });
}

describe("on-expiry", () => {
  const gateway = sharedGateway({ args: ["--max-payload", "4KiB", "--max-body", "1MiB", "--abandon-timeout", "1s"] });
  const { post } = requestsTo(gateway);
  const lost = { state: "lost & 100% gone", by: "é\u0000" };

  test("replaces the tombstone once, in every way of publishing, also with a second gateway", async (t) => {
    await startGateway(t, { store: gateway.store, args: ["--abandon-timeout", "1s"] });
    await set(gateway, "ways", "http", expiry(lost));
    await post("ways", '{"key":"own","payload":"running","onExpiry":null}\n{"key":"batch","payload":"running"}', envelopes, `?${expiry(7)}`);
    await post("ways", "running\n", {}, `?each=line&key=line&${expiry(lost)}`);
    await withWs(gateway, "", (client) => client.ask({ "@type": "Publish", stream: "ways", key: "ws", payload: "running", ttl: 60, onExpiry: lost }));
    await command(["publish", "ways", '"running"', "--key", "cli", "--ttl", "1h", "--on-expiry", JSON.stringify(lost), "--url", gateway.base]);
    await set(gateway, "ways", "plain", "ttl=3600");

    await makeAllDue(gateway);
    await reaches(gateway, "ways", 14);

    const last = { http: lost, own: null, batch: 7, line: lost, ws: lost, cli: lost, plain: "deleted" };
    assert.deepEqual(await histories(gateway, "ways"), Object.fromEntries(Object.entries(last).map(([key, end]) => [key, ["running", end]])));
  });

  test("belongs to one event, and survives an export", async (t) => {
    const target = await startGateway(t, { args: ["--abandon-timeout", "1s"] });
    for (const key of ["kept", "finished", "plain", "changed"]) await set(gateway, "moved", key, expiry(lost));
    await set(gateway, "moved", "finished", "");
    await set(gateway, "moved", "plain", "ttl=3600");
    await set(gateway, "moved", "changed", expiry(2));

    assert.match(await exportOf(gateway.store), /^\{[^\n]*"version":6/);
    await move(gateway, target);
    await makeAllDue(target);
    await reaches(target, "moved", 10);

    const twice = ["running", "running"];
    assert.deepEqual(await histories(target, "moved"), {
      kept: ["running", lost],
      finished: twice,
      plain: [...twice, "deleted"],
      changed: [...twice, 2],
    });
  });

  test("must be JSON with a key and a ttl, within the schema and the limits", async () => {
    await setSchema(gateway, "refused", { type: "integer" });
    const keys = Array.from({ length: 300 }, (_, n) => JSON.stringify({ key: `k${n}`, payload: 1 })).join("\n");
    for (const [body, headers, query, status, cause] of [
      ["1", {}, "key=k&on-expiry=1", 400, /requires a key and `ttl`/],
      ["1", {}, expiry(1), 400, /requires a key/],
      ["1", {}, "key=k&ttl=1&on-expiry=failed", 400, /`on-expiry` is not valid JSON/],
      ['{"key":"k","payload":1,"onExpiry":1}', envelopes, "", 400, /^line 1: .*requires the parameter `ttl`/],
      ["1", {}, `key=k&${expiry("text")}`, 422, /payload for the expiry/],
      ["1", {}, `key=k&${expiry("x".repeat(5000))}`, 413, /4096 bytes/],
      [keys, envelopes, expiry("x".repeat(4000)), 413, /for each key/],
    ]) {
      const answer = await post("refused", body, headers, `?${query}`);
      assert.equal(answer.status, status, answer.text);
      assert.match(answer.json.detail, cause);
    }
    const addressed = '{"streamId":"refused","key":"k","payload":1,"onExpiry":1}';
    assert.equal((await call(gateway, "POST", "/events", { headers: envelopes, body: addressed })).status, 400);
    assert.equal((await call(gateway, "GET", at("refused"))).status, 404);
  });

  test("is refused for a signed webhook, whose signature does not cover it", async (t) => {
    const secret = "a-secret-of-the-webhook-for-expiries";
    const own = await startClosedGateway(t, {}, ["--webhooks", operatorFile(`hooks github ${secret}\n`, t)]);
    const headers = { "x-hub-signature-256": `sha256=${createHmac("sha256", secret).update("1").digest("hex")}` };
    assertProblem(await call({ port: own.port }, "POST", at("hooks", `/events?key=k&${expiry(2)}`), { headers, body: "1" }), 403, "forbidden");
  });
});

describe("after an outage", () => {
  const lease = (gateway, stream, ttl) => call(gateway, "PUT", at(stream, `/lease?ttl=${ttl}`));
  const isAbandoned = async (gateway, stream) => (await streamInfo(gateway, stream)).reason === "abandoned";

  /** Makes the stopped gateway's store look as if its writers had been silent for years. */
  async function age(gateway) {
    await makeAllDue(gateway);
    await bySql(gateway, {
      sqlite: `UPDATE streamld_stream SET created_at = 1, last_published_at = 1;
        UPDATE streamld_key_expiry SET owner = '1' || substr(owner, instr(owner, ' ')) WHERE instr(owner, ' ');`,
      postgres: `UPDATE streamld.stream_identity SET created_at = 1; UPDATE streamld.stream_head SET last_event_at = 1;
        UPDATE streamld.key_expiry SET owner = regexp_replace(owner, '^[0-9]+ ', '1 ');`,
    });
  }

  test("writers get --abandon-timeout to return, and other keys and newer writers expire as usual", async (t) => {
    const gateway = await startGateway(t);
    await lease(gateway, "leased", 3600);
    await publish(gateway, "silent", 1);
    for (const key of ["dead", "returns"]) await set(gateway, "jobs", key, expiry("failed"));
    await set(gateway, "jobs", "plain", "ttl=3600");
    await gateway.stop();
    await age(gateway);

    await gateway.start("--abandon-timeout", "1h");
    for (const stream of ["silent", "new silent"]) await setRule(gateway, stream, { closeAfter: 1 });
    await publish(gateway, "new silent", 1);
    await lease(gateway, "new leased", 1);
    await set(gateway, "jobs", "new", expiry("failed", 1));
    await set(gateway, "jobs", "returns", expiry("failed"));
    for (const stream of ["new silent", "new leased"]) await until(() => isAbandoned(gateway, stream), `the end of ${stream}`);
    await reaches(gateway, "jobs", 7);

    const expected = { dead: ["running"], returns: ["running", "running"], plain: ["running", "deleted"], new: ["running", "failed"] };
    assert.deepEqual(await histories(gateway, "jobs"), expected);
    assert.deepEqual([await isAbandoned(gateway, "leased"), await isAbandoned(gateway, "silent")], [false, false]);

    await gateway.stop();
    await gateway.start("--abandon-timeout", "1s");
    for (const stream of ["leased", "silent"]) await until(() => isAbandoned(gateway, stream), `the end of ${stream}`);
    await reaches(gateway, "jobs", 8);
    assert.deepEqual(await histories(gateway, "jobs"), { ...expected, dead: ["running", "failed"] });

    for (const query of ["", "?each=line"])
      assert.match(assertProblem(await requestsTo(gateway).post("leased", "1", {}, query), 409, "stream-closed").detail, /abandoned/);
  });

  // This takes real time, because a gateway takes only three seconds without a writable store for an outage.
  if (usesPostgres)
    test("during which the database was read-only, writers also get that time", async (t) => {
      const server = await PostgresServer.create(t, { fsync: false });
      const gateway = await startGateway(t, { store: server.url(), args: ["--abandon-timeout", "1h"] });
      await lease(gateway, "leased", 3600);
      await set(gateway, "jobs", "plain", "ttl=3600");

      await server.configure({ default_transaction_read_only: "on" });
      await until(async () => (await call(gateway, "POST", at("probe", "/events"), { body: "1" })).status === 503, "the outage");
      const start = Date.now();
      await until(() => Date.now() - start > 5000, "a long outage");
      await psqlOk(server.url(), "BEGIN READ WRITE; UPDATE streamld.key_expiry SET expires_at = 0; COMMIT");
      await server.configure({ default_transaction_read_only: "off" });

      await reaches(gateway, "jobs", 2);
      assert.equal(await isAbandoned(gateway, "leased"), false);
    });

  test("of one gateway, another one that kept running does not wait", async (t) => {
    const first = await startGateway(t, { args: ["--abandon-timeout", "1s"] });
    await lease(first, "leased", 3600);
    await set(first, "jobs", "dead", expiry("failed"));
    await startGateway(t, { store: first.store, args: ["--abandon-timeout", "1h"] });

    await age(first);

    await until(() => isAbandoned(first, "leased"), "the end of the stream");
    await reaches(first, "jobs", 2);
  });
});
