// engines: sqlite postgres
// builds: broad asan
// load: light
//
// A gateway that does not apply the revocations of its store accepts no JWTs and no proxy users.

import assert from "node:assert/strict";
import { appendFileSync } from "node:fs";
import { describe, test } from "node:test";
import { everything } from "../../support/closed_gateway.mjs";
import { as, operatorFile, tokenLines } from "../../support/credentials.mjs";
import { runToEnd, startGateway } from "../../support/gateway.mjs";
import { at, call } from "../../support/http.mjs";
import { logs, ready } from "../../support/mirrors.mjs";
import { usesPostgres } from "../../support/postgres.mjs";
import { bySql, deleteStream } from "../../support/retention.mjs";
import {
  accepts,
  asCookie,
  asProxyUser,
  asUser,
  loginArgs,
  revoke,
  secret,
  startRevokingGateway,
  statusOf,
  tokenFor,
  withHeaders,
} from "../../support/revocations.mjs";
import { openSse } from "../../support/sse.mjs";
import { listedProblem, untilHealthy } from "../../support/status.mjs";
import { until, within } from "../../support/wait.mjs";
import { WsClient } from "../../support/websocket.mjs";

const message = /revocations in the stream 'revocations'.*--revocations/;

/** Runs a gateway with --revocations until it has recorded its stream in the store. */
async function recordStream(t, owner) {
  const revoking = await startRevokingGateway(t, { store: owner.store });
  const keys = { sqlite: "SELECT key FROM streamld_meta", postgres: "SELECT key FROM streamld.meta" };
  await until(async () => (await bySql(owner, keys)).includes("protected_stream:revocations"), "the record");
  await revoking.stop();
}

async function assertRefusesToStart({ store }, ...args) {
  const { code, stdout, stderr } = await runToEnd(["serve", "--listen", "127.0.0.1:0", "--store", store, ...args]);
  assert.equal(code, 1, stderr);
  assert.match(stderr, message);
  assert.doesNotMatch(stdout, /listening on/);
}

describe("a store with revocations", { concurrency: true }, () => {
  test("keeps a gateway with users from starting without --revocations", async (t) => {
    const owner = await startGateway(t);
    await recordStream(t, owner);
    const keys = ["--jwt-keys", operatorFile(secret, t)];

    await assertRefusesToStart(owner, ...keys);
    const checked = await runToEnd(["check", "--store", owner.store, ...keys]);
    assert.equal(checked.code, 1);
    assert.match(checked.stderr, message);
    assert.equal((await runToEnd(["check", "--store", owner.store, ...keys, "--revocations", "revocations"])).code, 0);
    await assertRefusesToStart(owner, "--user-header", "X-User", "--trusted-proxy", "127.0.0.1", "--jwt-grant", '{"subscribe":["a"]}');
    if (usesPostgres) await assertRefusesToStart(owner, ...keys, "--read-only");
  });

  test("allows another stream of revocations only while its own has no events", async (t) => {
    const owner = await startGateway(t);
    await recordStream(t, owner);
    const args = ["--revocations", "other", ...loginArgs(t)];
    const other = await startGateway(t, { store: owner.store, args });
    await accepts(other, asUser("ann"));
    await other.stop();

    await revoke(owner, "ann");

    await assertRefusesToStart(owner, ...args);
  });

  test("suspends the users of a running gateway until the stream is deleted", async (t) => {
    const gateway = Object.assign(await startGateway(t, { args: loginArgs(t) }), { headers: as("operator") });
    const ann = withHeaders(gateway, asUser("ann"));
    const credentials = [asUser("ann"), asCookie(tokenFor("ann")), asProxyUser("ann")];
    await recordStream(t, gateway);
    for (const headers of credentials) assert.equal(await statusOf(gateway, headers), 200);
    const { ticket } = (await call(ann, "POST", "/tickets")).json;
    const sse = await openSse(ann, at("app.news", "/events"));
    const socket = await WsClient.open(gateway, "?stream=app.news", { headers: asProxyUser("ann") });

    await revoke(gateway, "ann");

    await Promise.all([within(sse.ended, "the end of the event stream"), socket.closeCode()]);
    await listedProblem(gateway, "revocations-missing", /the stream 'revocations'/);
    await logs(gateway, message);
    for (const headers of credentials) assert.equal(await statusOf(gateway, headers), 503);
    await assert.rejects(WsClient.open(gateway, `?ticket=${ticket}`), { status: 503 });
    assert.equal((await call(gateway, "GET", "/readyz")).status, 503);

    await deleteStream(gateway, "revocations");

    await ready(gateway);
    await untilHealthy(gateway);
    for (const headers of credentials) assert.equal(await statusOf(gateway, headers), 200);
  });

  test("does not affect static tokens, and admits no user that a reload adds", async (t) => {
    const owner = await startGateway(t);
    await recordStream(t, owner);
    await revoke(owner, "ann");
    const config = operatorFile(`tokens = ${operatorFile(tokenLines({ operator: everything }), t)}\n`, t);
    const gateway = await startGateway(t, { store: owner.store, args: ["--config", config] });
    assert.equal((await call(gateway, "GET", "/readyz")).status, 200);

    appendFileSync(config, `jwt-keys = ${operatorFile(secret, t)}\njwt-grant = {"subscribe":["app.*"]}\n`);
    gateway.signal("SIGHUP");
    await logs(gateway, /credentials reloaded/);

    assert.equal(await statusOf(gateway, asUser("ann")), 503);
    assert.equal(await statusOf(gateway, as("operator")), 200);
    await gateway.stop();
  });
});
