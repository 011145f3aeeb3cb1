// engines: sqlite
// builds: broad asan
// load: idle
//
// Permissions from ordinary claims (--jwt-grant), and how the gateway explains a rejection.

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { describe, test } from "node:test";
import { assertRefusesToken, assertWantsMoreRights, bearer, dateIn, dateSoon, jwt, operatorFile } from "../../support/credentials.mjs";
import { program, runToEnd, sharedGateway, startGateway } from "../../support/gateway.mjs";
import { at, call, publish } from "../../support/http.mjs";
import { run } from "../../support/process.mjs";
import { openSse } from "../../support/sse.mjs";
import { until } from "../../support/wait.mjs";
import { WsClient, withWs } from "../../support/websocket.mjs";

const secret = "a secret of 32 bytes and no less";
const sign = (claims) => jwt("HS256", secret, claims);
const asUser = (claims) => ({ headers: bearer(sign(claims)) });
const grantOptions = (...grants) => grants.flatMap((grant) => ["--jwt-grant", JSON.stringify(grant)]);
const backend = asUser({ streamld: { publish: ["*"] } });

describe("--jwt-grant", () => {
  const settings = [
    "--jwt-keys",
    operatorFile(secret),
    ...grantOptions(
      { subscribe: ["user.{sub}.*"], publish: ["user.{sub}.*"], consumers: ["device.*"], admin: true },
      { subscribe: ["org.{org_ids}.*", "chat"], publish: ["chat"] },
      { require: { "realm_access.roles": "support" }, subscribe: ["tickets"] },
    ),
  ];
  const gateway = sharedGateway({ args: settings });
  const visible = async (claims) => (await call(gateway, "GET", "/streams", asUser(claims))).json.streams.map((one) => one.stream);

  test("a user sees the streams of all grants that apply, and a claim never widens a pattern", async () => {
    const streams = ["org.1.news", "org.2.news", "tickets", "user.%2A.in", "user.a%252Eb.in", "user.a%2Eb.in", "user.a.in"];
    for (const stream of streams) await publish(gateway, stream, {}, backend);

    assert.deepEqual(await visible({ sub: "a" }), ["user.a.in"]);
    assert.deepEqual(await visible({ sub: "a.b" }), ["user.a%2Eb.in"]);
    assert.deepEqual(await visible({ sub: "a%2Eb" }), ["user.a%252Eb.in"]);
    assert.deepEqual(await visible({ sub: "*", org_ids: ["*"] }), ["user.%2A.in"]);
    assert.deepEqual(await visible({ org_ids: [2, "3"], realm_access: { roles: ["support"] } }), ["org.2.news", "tickets"]);
    assert.deepEqual(await visible({ sub: "a", streamld: { subscribe: ["tickets"] } }), ["tickets", "user.a.in"]);
  });

  test("admin and consumers of one grant do not extend to the streams of another", async () => {
    const user = asUser({ sub: "b" });
    const save = (stream, consumer) => call(gateway, "PUT", at(stream, `/consumers/${consumer}`), { ...user, body: '{"offset":1}' });
    for (const stream of ["user.b.in", "chat"]) await publish(gateway, stream, {}, user);

    assert.equal((await save("user.b.in", "device.1")).status, 200);
    assertWantsMoreRights(await save("user.b.in", "billing"));
    assertWantsMoreRights(await save("chat", "device.1"));
    assertWantsMoreRights(await call(gateway, "GET", "/events?stream=chat&consumer=device.1", user));
    const answer = await withWs(gateway, "", (ws) => ws.ask({ "@type": "SaveOffset", stream: "chat", consumer: "device.1", offset: 1 }), user);
    assert.equal(answer.type, "forbidden");
    assertWantsMoreRights(await call(gateway, "DELETE", at("chat"), user));
    assert.ok((await call(gateway, "DELETE", at("user.b.in"), user)).status < 300);
  });

  test("the log says why a request was refused, and never contains the token", async () => {
    const rejections = [
      [/it expired \d+ s ago/, sign({ exp: dateIn(-60) })],
      [/not valid for another \d+ s .* --jwt-leeway/, sign({ nbf: dateIn(600) })],
      [/`aud` claim does not match .*account/, sign({ aud: "account" })],
      [/`org_ids` claim is not a string/, sign({ org_ids: 1.5 })],
      [/signature is invalid/, jwt("HS256", `${secret}!`, {})],
      [/no key matches its algorithm .*RS256.*new/, jwt("HS256", secret, {}, { alg: "RS256", kid: "new\nline" })],
      [/it is not a JWT/, "an-opaque-token"],
    ];
    const logged = (pattern) => until(() => pattern.test(gateway.stderr), `a log line like ${pattern}`);

    for (const [reason, token] of rejections) {
      assertRefusesToken(await call(gateway, "GET", "/streams", { headers: bearer(token) }));
      await logged(new RegExp(`request refused status=401 .* reason="token rejected: .*${reason.source}`));
      const client = await WsClient.open(gateway);
      client.send({ "@type": "Authenticate", token });
      assert.equal(await client.closeCode(), 4401);
      await logged(new RegExp(`WebSocket request refused .*token rejected: .*${reason.source}`));
      assert.ok(!gateway.stderr.includes(token.split(".").at(-1)));
    }
    await call(gateway, "GET", at("tickets"), asUser({ sub: "c" }));
    await logged(/status=403 .* subject=c reason="the token needs the `subscribe` permission for `tickets`"/);
    await call(gateway, "GET", "/streams", { headers: { origin: "http://localhost:5173" } });
    await logged(/status=403 .* origin=http:\/\/localhost:5173 /);
    await call(gateway, "GET", "/events?stream=chat&ticket=x");
    await logged(/ticket rejected: it is damaged/);
  });

  test("streamld token explain shows each grant, and what was left out", async () => {
    const explain = (...args) => run(program, ["token", "explain", ...settings, ...args], { input: sign({ sub: "ann@x.org" }) });

    const { grants, subject, notes } = JSON.parse((await explain("--json")).stdout);

    assert.equal(subject, "ann@x.org");
    assert.deepEqual(grants[1], { publish: ["chat"], subscribe: ["chat"], consumers: [], admin: false });
    assert.match(notes.join("\n"), /org\.\{org_ids\}\.\* is omitted.*\n.*`realm_access.roles` claim has none of the values/);
    assert.match((await explain()).stdout, /^subscribe: +user\.ann@x%2Eorg\.\*$/m);
  });
});

test("unsafe or ineffective settings are errors at startup", async (t) => {
  const keys = ["--jwt-keys", operatorFile(secret, t)];
  const [one, other] = ["http://127.0.0.1:1/a", "http://127.0.0.1:1/b"].map((url) => ["--oidc-issuer", url]);
  const own = grantOptions({ subscribe: ["user.{sub}.*"] });
  const errors = [
    [/requires --jwt-audience/, ...one, ...own],
    [/requires --jwt-audience/, "--jwt-keys", "http://127.0.0.1:1/keys", "--public-url", "https://events.example", ...own],
    [/needs an "issuer" field/, ...one, ...other, "--jwt-any-audience", ...own],
    [/needs an "issuer" field/, ...one, ...keys, "--jwt-any-audience", ...own],
    [/names an issuer that is not/, ...one, "--jwt-any-audience", ...grantOptions({ issuer: other[1] })],
    [/use the same separators/, ...keys, ...grantOptions({ subscribe: ["u/{sub}"] }, { publish: ["u/{sub}.*"] })],
    [/use the same separators/, ...keys, ...grantOptions({ subscribe: ["a"], consumers: ["u/{sub}", "u/{sub}.*"] })],
    [
      /give each issuer its own prefix/,
      ...one,
      ...other,
      "--jwt-any-audience",
      ...grantOptions({ issuer: one[1], subscribe: ["u.{sub}.*"] }, { issuer: other[1], subscribe: ["u.{sub}.in"] }),
    ],
    [/must be separated from the rest/, ...keys, ...grantOptions({ subscribe: ["user.{sub}*"] })],
    [/enclose it in single quotes/, ...keys, "--jwt-grant", "{subscribe:[a]}"],
    [/--jwt-grant requires/, ...own],
    [/cannot have placeholders/, "--anonymous-grant", own[1]],
    [/--user-header requires --trusted-proxy/, "--user-header", "X-User", ...own],
  ];
  for (const [message, ...args] of errors) {
    const { code, stderr } = await runToEnd(["check", ...args]);
    assert.equal(code, 2, `${message}: ${stderr}`);
    assert.match(stderr, message);
  }
});

test("the environment takes JSON with commas and spaces, and an audience on each line", async (t) => {
  const grants = JSON.stringify([{ subscribe: ["a b", "c"] }, { publish: ["d"] }], null, 2);
  const variables = [`STREAMLD_JWT_KEYS=${operatorFile(secret, t)}`, `STREAMLD_JWT_GRANT=${grants}`, "STREAMLD_JWT_AUDIENCE=x\nmy app, 2"];

  const { stdout } = await run("env", [...variables, program, "token", "explain"], { input: sign({ aud: "my app, 2" }) });

  assert.match(stdout, /subscribe: +a b c\n[\s\S]*publish: +d\n/);
});

test("a carriage return from an environment file causes a warning", async (t) => {
  const store = `sqlite:${operatorFile("", t)}.db`;

  const { stderr } = await run("env", ["STREAMLD_JWT_AUDIENCE=events\r", program, "check", "--store", store]);

  assert.match(stderr, /STREAMLD_JWT_AUDIENCE ends with a carriage return/);
});

test("with disconnect=event, an SSE response says why the gateway ends it", async (t) => {
  const configWith = (grant) => `jwt-keys = ${operatorFile(secret, t)}\njwt-grant = ${JSON.stringify(grant)}\n`;
  const config = operatorFile(configWith({ subscribe: ["a", "b"] }), t);
  const gateway = await startGateway(t, { args: ["--config", config, "--drain", "30s"] });
  const subscribe = (claims) =>
    Promise.all(["stream=a", "match=a*"].map((query) => openSse(gateway, `/events?${query}&disconnect=event`, asUser(claims))));
  const assertEnd = async (readers, reason) => {
    for (const reader of readers) assert.deepEqual((await reader.named("disconnect")).body, { "@type": "Disconnect", reason });
  };

  const claims = { exp: dateSoon() };
  const silent = await openSse(gateway, "/events?stream=a", asUser(claims));
  await assertEnd(await subscribe(claims), "token-expired");
  await silent.ended;
  assert.doesNotMatch(silent.text, /disconnect/);

  const [readers, socket] = [await subscribe({}), await WsClient.open(gateway, "?stream=b", asUser({}))];
  writeFileSync(config, configWith({ subscribe: ["a"] }));
  gateway.signal("SIGHUP");
  await assertEnd(readers, "grants-changed");
  assert.equal(await socket.closeCode(), 1012);
  assertWantsMoreRights(await call(gateway, "GET", at("b"), asUser({})));

  const last = await subscribe({});
  gateway.signal("SIGTERM");
  await assertEnd(last, "shutdown");
  await gateway.exited;
});
