// engines: sqlite
// builds: broad asan
//
// Requests that are waiting when a reload changes the grants, and limits that depend on a client's identity.

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { test } from "node:test";
import { everything } from "../../support/closed_gateway.mjs";
import { as, bearer, dateIn, jwt, operatorFile, tokenLines } from "../../support/credentials.mjs";
import { startGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, publish, streamInfo, subscriptionCount } from "../../support/http.mjs";
import { RawConnection } from "../../support/raw.mjs";
import { until } from "../../support/wait.mjs";

/** `visitor` has no token, and `setAnonymousGrant` returns once the reload has taken effect. */
async function startPublicGateway(t, grant) {
  const tokens = operatorFile(tokenLines({ operator: everything }), t);
  const settings = (anonymous) => `tokens = ${tokens}\nanonymous-grant = ${JSON.stringify(anonymous)}\n`;
  const file = operatorFile(settings(grant), t);
  const gateway = Object.assign(await startGateway(t, { args: ["--config", file, "--durable-streams", "/ds"] }), { headers: as("operator") });
  const visitor = { port: gateway.port, base: gateway.base };
  const setAnonymousGrant = async (changed) => {
    writeFileSync(file, settings({ ...changed, subscribe: [...changed.subscribe, "marker"] }));
    gateway.signal("SIGHUP");
    await until(async () => (await call(visitor, "GET", at("marker"))).status === 404, "the reload");
  };
  await publish(gateway, "board", 1);
  return { gateway, visitor, setAnonymousGrant };
}

const readers = async (gateway) => (await call(gateway, "GET", "/subscriptions")).json.subscriptions.length;

test("long-polls of every kind are refused once their grant is withdrawn", async (t) => {
  const { gateway, visitor, setAnonymousGrant } = await startPublicGateway(t, { subscribe: ["board"] });
  const paths = [at("board", "/events?after=1&wait=50"), "/ds/board?offset=now&live=long-poll"];
  const polls = paths.map((path) => call(visitor, "GET", path));
  const patternPoll = call(visitor, "GET", "/events?match=b*&wait=50");
  await until(async () => (await readers(gateway)) === 3, "the long-polls wait");

  await setAnonymousGrant({ subscribe: [] });

  for (const poll of polls) assert.equal((await poll).status, 401);
  await until(async () => (await readers(gateway)) === 0, "the long-polls end");
  await publish(gateway, "board", { private: true });
  assert.deepEqual((await patternPoll).json.events, []);
});

test("a long-poll that keeps its permission returns a page from which it can continue", async (t) => {
  const { gateway, visitor, setAnonymousGrant } = await startPublicGateway(t, { subscribe: ["board"] });
  const poll = call(visitor, "GET", at("board", "/events?wait=50"));
  await until(async () => (await subscriptionCount(gateway, "board")) === 1, "the long-poll waits");

  await setAnonymousGrant({ subscribe: ["board"] });

  const { status, json } = await poll;
  assert.deepEqual([status, json.events, json.next], [200, [], 1]);
});

test("a publish whose body arrives after its grant was withdrawn stores nothing", async (t) => {
  const { gateway, setAnonymousGrant } = await startPublicGateway(t, { publish: ["board"] });
  const writer = await RawConnection.open(gateway.port);
  t.after(() => writer.destroy());
  writer.write(`POST ${at("board", "/events")} HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1\r\nExpect: 100-continue\r\n\r\n`);
  assert.equal((await writer.readAnswer()).status, 100);

  await setAnonymousGrant({ subscribe: [] });
  writer.write("2");

  assert.equal((await writer.readAnswer()).status, 401);
  assert.equal((await streamInfo(gateway, "board")).head, 1);
});

test("--publish-rate follows a token across a reload, and does not pass to other tokens", async (t) => {
  const secret = "a shared secret of more than 32 bytes";
  const gateway = await startGateway(t, { args: ["--jwt-keys", operatorFile(secret, t), "--publish-rate", "1"] });
  const exp = dateIn(600);
  const send = (sub) =>
    call(gateway, "POST", at("s", "/events"), { body: "1", headers: bearer(jwt("HS256", secret, { sub, exp, streamld: everything })) });
  const reloads = () => gateway.stderr.match(/reloaded/g)?.length ?? 0;
  // A reload frees the cached grants, whose memory the next tokens then get.
  const reload = async () => {
    const count = reloads();
    gateway.signal("SIGHUP");
    await until(() => reloads() > count, "the reload");
  };

  for (let user = 0; user < 20; user += 1) {
    assert.equal((await send(`user-${user}`)).status, 201);
    await reload();
  }
  const refusal = await until(async () => {
    await reload();
    const answer = await send("busy");
    return answer.status !== 201 && answer;
  }, "the limit");
  assertProblem(refusal, 429, "too-many-requests");
});
