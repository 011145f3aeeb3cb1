// engines: sqlite postgres
// builds: broad asan
//
// GET /streamld/status, and the same problems in the metrics and in `streamld doctor`.

import assert from "node:assert/strict";
import { test } from "node:test";
import { captureTools } from "../../support/capture.mjs";
import { startClosedGateway } from "../../support/closed_gateway.mjs";
import { as, assertWantsMoreRights } from "../../support/credentials.mjs";
import { runToEnd, startGateway } from "../../support/gateway.mjs";
import { at, call, fill } from "../../support/http.mjs";
import { signingKey, startKeyServer } from "../../support/key_server.mjs";
import { startMirror } from "../../support/mirrors.mjs";
import { freshDatabase, usesPostgres, withParts } from "../../support/postgres.mjs";
import { CutProxy } from "../../support/proxy.mjs";
import { until } from "../../support/wait.mjs";

const get = (gateway, path, role) => call(gateway, "GET", path, { headers: role ? as(role) : {} });

/** Waits until the status lists exactly these problems, each given as "severity type". */
const statusWith = (gateway, ...expected) =>
  until(async () => {
    const { json } = await get(gateway, "/streamld/status");
    return json.problems.map(({ severity, type }) => `${severity} ${type}`).join() === expected.join() && json;
  }, `the problems [${expected}]`);

async function doctor(gateway) {
  const { stdout } = await runToEnd(["doctor", gateway.base, "--json"]);
  return JSON.parse(stdout)
    .findings.filter(({ check }) => check === "status")
    .map(({ verdict, text }) => `${verdict} ${text}`)
    .join("\n");
}

test("a stale capture is reported until it is repaired, and a bad row does not make it stale", async (t) => {
  const gateway = await startGateway(t, { args: ["--heartbeat", "1s"] });
  const { sql, capture } = captureTools(gateway);
  const create = "CREATE TABLE orders (id TEXT PRIMARY KEY)";
  await sql(create);
  await capture("orders", "--columns", "*");

  await sql("DROP TABLE orders");
  await statusWith(gateway, "error capture-stale");
  assert.match((await get(gateway, "/metrics")).text, /_problems\{stream="orders",problem="triggers-missing"\} 1$.*^streamld_captures_stale 1$/ms);
  assert.match(await doctor(gateway), /^fault the capture of the table .*orders' is stale: .*run `streamld capture` again$/);

  await sql(create);
  await capture("orders");
  const { version, ...status } = await statusWith(gateway);
  assert.match(version, /^\d+\.\d+/);
  assert.deepEqual(status, { store: "writable", problems: [], problemsTruncated: false, filtered: false });

  await sql("INSERT INTO orders VALUES ('')");
  await statusWith(gateway, "warning capture-problem");
  assert.match((await get(gateway, "/metrics")).text, /^streamld_captures_stale 0$.*^streamld_capture_unpublished_changes 1$/ms);
  assert.match(await doctor(gateway), /^note .*1 change was not published/);
});

test("a token sees only the problems of its own streams and consumers", async (t) => {
  const gateway = await startClosedGateway(t, { user: { subscribe: ["mine"], consumers: ["app"] }, publisher: { publish: ["*"] } });
  const { sql, capture } = captureTools(gateway);
  for (const stream of ["mine", "secret"]) {
    await fill(gateway, stream, 5, 3);
    for (const name of ["app", "secret-worker"]) await call(gateway, "PUT", at(stream, `/consumers/${name}`), { body: '{"offset":1}' });
  }
  await sql("CREATE TABLE secrets (id INTEGER PRIMARY KEY)");
  await capture("secrets", "--columns", "*");
  await sql("DROP TABLE secrets");
  const schema = `'{"type":7}'`;
  await sql(
    usesPostgres
      ? `SELECT streamld.set_schema(stream => 'secret', schema => ${schema})`
      : `INSERT INTO streamld_schemas (stream, schema) VALUES ('secret', ${schema})`,
  );
  await statusWith(gateway, "error capture-stale", "error schema-unusable", ...Array(4).fill("warning consumer-lost-events"));

  const { json } = await get(gateway, "/streamld/status", "user");
  const metrics = await get(gateway, "/metrics", "user");

  assert.deepEqual(
    json.problems.map(({ description }) => description),
    ["the consumer 'app' has lost 2 events of the stream 'mine' to trimming"],
  );
  assert.equal(json.filtered, true);
  assert.doesNotMatch(metrics.text, /secret/);
  assert.match(metrics.text, /^streamld_captures_stale 1$/m);
  assertWantsMoreRights(await get(gateway, "/streamld/status", "publisher"));
  const quick = (await get(gateway, "/streamld/status?quick=true", "tester")).json;
  assert.deepEqual(quick.problems.map(({ type }) => type).sort(), ["capture-stale", "schema-unusable"]);
  assert.deepEqual((await get(gateway, "/streamld/status?quick=true", "user")).json, { ...json, problems: [] });
});

test("the list has at most 100 problems", async (t) => {
  const gateway = await startGateway(t);
  await fill(gateway, "orders", 5, 3);
  for (let n = 0; n < 101; n += 1) await call(gateway, "PUT", at("orders", `/consumers/${n}`), { body: '{"offset":1}' });

  const { json } = await get(gateway, "/streamld/status");

  assert.deepEqual([json.problems.length, json.problemsTruncated], [100, true]);
});

test("missing and outdated login keys are reported without the query of their URL", async (t) => {
  const provider = await startKeyServer(t);
  const fail = (_, response) => response.writeHead(500).end();
  provider.respond = fail;
  const gateway = await startClosedGateway(t, {}, ["--jwt-keys", `${provider.jwksUrl}?key=secret`]);
  assert.doesNotMatch(JSON.stringify(await statusWith(gateway, "error login-keys-missing")), /secret/);

  provider.respond = (_, response) => response.end(JSON.stringify({ keys: [signingKey("one").jwk] }));
  await statusWith(gateway);

  provider.respond = fail;
  gateway.signal("SIGHUP");
  await statusWith(gateway, "warning login-keys-outdated");
});

test("a mirror reports the loss of its upstream", async (t) => {
  const upstream = await startGateway(t);
  const mirror = await startMirror(t, upstream);
  await statusWith(mirror);

  await upstream.kill9();

  await statusWith(mirror, "error mirror-disconnected");
});

if (usesPostgres)
  test("a database that has stopped responding is reported until it returns", async (t) => {
    const database = await freshDatabase();
    const proxy = await CutProxy.open(t, { port: Number(new URL(database.url).port) });
    const gateway = await startGateway(t, { store: withParts(database.url, { port: proxy.port }) });
    t.after(() => database.drop());

    proxy.goSilent();
    assert.equal((await statusWith(gateway, "error store-unavailable")).store, "unavailable");

    proxy.speakAgain();
    proxy.cut();
    await statusWith(gateway);
  });
