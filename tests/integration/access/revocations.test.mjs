// engines: sqlite postgres
// builds: quick asan
//
// --revocations: which credentials an entry rejects, and how each kind of gateway follows the stream.

import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { before, describe, test } from "node:test";
import { captureTools } from "../../support/capture.mjs";
import { as, assertRefusesToken, bearer, dateIn, operatorFile } from "../../support/credentials.mjs";
import { runToEnd, sharedGateway, startGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, publish, subscriptionCount } from "../../support/http.mjs";
import { metric } from "../../support/metrics.mjs";
import { logs, ready, startAgain } from "../../support/mirrors.mjs";
import { psqlOk, usesPostgres } from "../../support/postgres.mjs";
import { bySql, deleteStream, ruleOf } from "../../support/retention.mjs";
import {
  accepts,
  asCookie,
  asProxyUser,
  asUser,
  lift,
  loginArgs,
  rejects,
  revoke,
  secret,
  startRevokingGateway,
  statusOf,
  tokenFor,
  withHeaders,
} from "../../support/revocations.mjs";
import { openSse } from "../../support/sse.mjs";
import { compact } from "../../support/tables.mjs";
import { openUpload, reachesHead } from "../../support/upload.mjs";
import { until } from "../../support/wait.mjs";
import { WsClient } from "../../support/websocket.mjs";

const problemsOf = async (gateway) => (await call(gateway, "GET", "/streamld/status")).json.problems.map(({ type }) => type);
const hasRule = (gateway) => until(async () => (await ruleOf(gateway, "revocations")).keepLatest, "the retention rule");

async function authenticate(gateway, token) {
  const socket = await WsClient.open(gateway);
  socket.send({ "@type": "Authenticate", token, ref: 1 });
  return socket;
}

describe("an entry", () => {
  const gateway = Object.assign(sharedGateway({ args: ["--revocations", "revocations", ...loginArgs()] }), { headers: as("operator") });
  before(() => ready(gateway));

  test("from SQL ends all connections of its user, and no others", async (t) => {
    const token = tokenFor("ann", 100);
    const ann = withHeaders(gateway, bearer(token));
    const newTicket = async () => (await call(ann, "POST", "/tickets")).json.ticket;
    const unusedTicket = await newTicket();
    const upload = openUpload(ann, "app.news");
    t.after(() => upload.destroy());
    upload.write("1\n");
    await reachesHead(gateway, "app.news", 1);
    const events = await openSse(withHeaders(gateway), at("app.news", "/events?disconnect=event"), { headers: bearer(token) });
    const poll = call(ann, "GET", at("app.news", "/events?after=1&wait=50"));
    const other = await WsClient.open(gateway, "?stream=app.news", { headers: asUser("anna", 100) });
    t.after(() => other.terminate());
    const sockets = [
      await authenticate(gateway, token),
      await WsClient.open(gateway, `?ticket=${await newTicket()}`),
      await WsClient.open(gateway, "", { headers: asCookie(token) }),
      await WsClient.open(gateway, "", { headers: asProxyUser("ann") }),
    ];
    await sockets[0].typed("Authenticated");
    await until(async () => (await subscriptionCount(gateway, "app.news")) === 3, "the subscriptions");
    // A reload empties the cache, so that only the connections have the grants.
    gateway.signal("SIGHUP");
    await logs(gateway, /credentials reloaded/);

    await bySql(gateway, {
      sqlite: "INSERT INTO streamld_publish (stream, key, payload) VALUES ('revocations', 'ann', '{}');",
      postgres: "SELECT streamld.publish('revocations', '{}'::jsonb, key => 'ann');",
    });

    assert.equal((await events.named("disconnect")).body.reason, "token-expired");
    for (const socket of sockets) assert.equal(await socket.closeCode(), 4401);
    assertRefusesToken(await poll);
    assertRefusesToken(await upload.answer());
    for (const headers of [bearer(token), asCookie(token), asProxyUser("ann")]) assert.equal(await statusOf(gateway, headers), 401);
    await assert.rejects(WsClient.open(gateway, `?ticket=${unusedTicket}`), { status: 401 });
    assert.equal(await (await authenticate(gateway, token)).closeCode(), 4401);
    await logs(gateway, /credentials revoked subject=ann\b/);
    await publish(gateway, "app.news", 2);
    assert.equal((await other.frame("app.news")).cursor, 2);
  });

  test("rejects a token depending on its payload and the token's `iat` claim", async () => {
    const cases = [
      ["earlier", { issuedBefore: 100 }, 99, 401],
      ["equal", { issuedBefore: 100 }, 100, 200],
      ["fraction", { issuedBefore: 100.5 }, 100, 401],
      ["no iat", { issuedBefore: 0 }, undefined, 401],
      ["text iat", { issuedBefore: 100 }, "200", 401],
      ["text limit", { issuedBefore: "100" }, 200, 401],
      ["null", null, 200, 401],
      ["auth0|a.b%*", {}, 1e300, 401],
      [7, {}, 200, 401],
    ];
    for (const [user, entry, iat] of cases) {
      assert.equal(await statusOf(gateway, asUser(user, iat)), 200, "the token enters the cache");
      await revoke(gateway, user, entry);
    }
    await rejects(gateway, asUser(7, 200));

    for (const [user, , iat, status] of cases) assert.equal(await statusOf(gateway, asUser(user, iat)), status, `${user}`);
  });

  test("from the manual's SQL rejects the tokens so far, but no later ones", async () => {
    const page = readFileSync(new URL("../../../docs/reference/revocation.md", import.meta.url), "utf8");
    const earlier = asUser("user-7", Math.floor(Date.now() / 1000));
    await captureTools(gateway).sql(page.split(`sql name=${gateway.engine}`)[1].split("```")[0]);
    await rejects(gateway, earlier);
    assert.equal(await statusOf(gateway, asUser("user-7", dateIn(1))), 200);
  });

  test("is lifted by a tombstone", async () => {
    await accepts(gateway, asUser("bob"));
    await revoke(gateway, "bob");
    await rejects(gateway, asUser("bob"));

    await lift(gateway, "bob");

    await accepts(gateway, asUser("bob"));
  });

  test("with a time ends only the earlier requests of a proxy user", async (t) => {
    const open = () => WsClient.open(gateway, "?stream=app.proxy", { headers: asProxyUser("cat") });
    const earlier = await open();
    const limit = Date.now() + 1;
    await until(() => Date.now() > limit, "a later time");
    const later = await open();
    t.after(() => later.terminate());

    await revoke(gateway, "cat", { issuedBefore: limit / 1000 });

    assert.equal(await earlier.closeCode(), 4401);
    assert.equal((await later.ask({ "@type": "Publish", stream: "app.proxy", payload: 1 }))["@type"], "Published");
    assert.equal(await statusOf(gateway, asProxyUser("cat")), 200);
  });

  test("with a time accepts a later token from `token sign`", async (t) => {
    await revoke(gateway, "dan", { issuedBefore: dateIn(-5) });
    await rejects(gateway, asUser("dan"));

    const { stdout } = await runToEnd(["token", "sign", "--key-file", operatorFile(secret, t), "--subject", "dan"]);

    assert.equal(await statusOf(gateway, bearer(stdout.trim())), 200);
  });

  test("without a key is logged, and does not reject tokens without a subject", async () => {
    await publish(gateway, "revocations", {});
    await revoke(gateway, "operator");
    await rejects(gateway, asUser("operator"));

    await logs(gateway, /of the revocations has no key/);
    for (const headers of [asUser(undefined), as("operator")]) assert.equal(await statusOf(gateway, headers), 200);
  });

  test("is lifted by a trim or a deletion of the stream, which gets its rule again", async () => {
    const through = await revoke(gateway, "eve");
    await revoke(gateway, "fay");
    await rejects(gateway, asUser("fay"));

    assert.equal((await call(gateway, "DELETE", at("revocations", `/events?through=${through}`))).status, 200);
    await accepts(gateway, asUser("eve"));
    assert.equal(await statusOf(gateway, asUser("fay")), 401);

    await deleteStream(gateway, "revocations");
    await accepts(gateway, asUser("fay"));
    await hasRule(gateway);
    assert.equal((await ruleOf(gateway, "revocations")).age, 86_400);
  });
});

test("a captured table blocks its users, also after compaction and a restart", async (t) => {
  const gateway = await startRevokingGateway(t);
  const { sql, capture } = captureTools(gateway);
  await hasRule(gateway);
  await sql(`CREATE TABLE blocked (id integer PRIMARY KEY);
    WITH RECURSIVE ids (id) AS (SELECT 1 UNION ALL SELECT id + 1 FROM ids WHERE id < 600) INSERT INTO blocked SELECT id FROM ids`);

  await capture("blocked", "--stream", "revocations", "--columns", "*");
  await rejects(gateway, asUser(7));
  await sql("DELETE FROM blocked WHERE id = 7");
  await accepts(gateway, asUser(7));

  await compact(gateway, "revocations");
  await gateway.stop();
  await gateway.start();
  await ready(gateway);

  assert.deepEqual(await Promise.all([1, 7, 600].map((id) => statusOf(gateway, asUser(id)))), [401, 200, 401]);
  assert.equal(await metric(gateway, "streamld_revocations_entries"), 599);
});

test("a mirror accepts only static tokens until it has copied the entries", async (t) => {
  const upstream = await startGateway(t, { engine: "sqlite" });
  await revoke(upstream, "ann");
  await upstream.stop();
  const mirror = await startRevokingGateway(t, { args: ["--mirror", upstream.base] });

  assertProblem(await call(mirror, "GET", "/readyz"), 503, "store-unavailable");
  for (const headers of [asUser("bob"), asUser(undefined), asProxyUser("bob")]) assert.equal(await statusOf(mirror, headers), 503);
  assert.equal(await (await authenticate(mirror, tokenFor("bob"))).closeCode(), 1013);
  assert.ok((await problemsOf(mirror)).includes("revocations-missing"));

  await startAgain(upstream);
  await ready(mirror);
  assert.deepEqual([await statusOf(mirror, asUser("ann")), await statusOf(mirror, asUser("bob"))], [401, 200]);
  await revoke(upstream, "bob");
  await rejects(mirror, asUser("bob"));
});

if (usesPostgres) {
  test("a read-only gateway follows the entries, and keeps them while it cannot read the store", async (t) => {
    const primary = await startGateway(t);
    const replica = await startRevokingGateway(t, { store: primary.store, args: ["--read-only"] });
    await revoke(primary, "ann");
    await rejects(replica, asUser("ann"));

    await psqlOk(primary.store, "ALTER TABLE streamld.event RENAME TO hidden_event");
    await until(async () => (await problemsOf(replica)).includes("revocations-outdated"), "the problem");
    assert.equal(await metric(replica, "streamld_revocations_up"), 0);
    assert.equal(await statusOf(replica, asUser("ann")), 401);

    await psqlOk(primary.store, "ALTER TABLE streamld.hidden_event RENAME TO event");
    await until(async () => (await metric(replica, "streamld_revocations_up")) === 1, "a successful read");
    assert.doesNotMatch(replica.stderr, /retention rule/);
    await replica.stop();
  });
} else {
  test("`check` reports a setting that cannot work", async (t) => {
    const mirror = ["--mirror", `unix:${operatorFile("", t)}`, "--mirror-stream", "app.*"];
    for (const [args, isValid, message] of [
      [[""], false, /--revocations must be a stream name/],
      [["blocked", ...mirror], false, /does not copy; add it to --mirror-stream/],
      [["app.blocked", ...mirror], true, /--revocations rejects nobody without/],
    ]) {
      const { code, stderr } = await runToEnd(["check", "--revocations", ...args]);
      assert.match(stderr, message);
      assert.equal(code === 0, isValid, stderr);
    }
  });

  test("a reload does not turn revocations off", async (t) => {
    const file = operatorFile("revocations = revocations\n", t);
    const gateway = await startGateway(t, { args: ["--config", file, ...loginArgs(t)] });
    gateway.headers = as("operator");

    writeFileSync(file, "# No settings.\n");
    gateway.signal("SIGHUP");

    await logs(gateway, /need a restart settings=revocations/);
    await revoke(gateway, "ann");
    await rejects(gateway, asUser("ann"));
  });
}
