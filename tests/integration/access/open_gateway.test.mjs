// engines: sqlite
// builds: broad asan
// http2: yes
//
// A gateway without authentication serves only its own machine, unless it has --insecure-open.

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { describe, test } from "node:test";
import { everything } from "../../support/closed_gateway.mjs";
import { as, bearer, jwt, operatorFile, tokenLines } from "../../support/credentials.mjs";
import { runToEnd, sharedGateway, startGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, publish, streamInfo } from "../../support/http.mjs";
import { logs } from "../../support/mirrors.mjs";
import { startPrefixProxy } from "../../support/prefix_proxy.mjs";
import { overHttp } from "../../support/protocol.mjs";
import { exchangeRaw } from "../../support/raw.mjs";
import { runOk } from "../../support/run.mjs";
import { WsClient } from "../../support/websocket.mjs";

const remedies = /--tokens.*--insecure-open/;
const visitor = { "x-forwarded-for": "192.0.2.7" };
const tokenFile = (t) => operatorFile(tokenLines({ operator: everything }), t);
const webhookFile = (t) => operatorFile("git.* github a-secret-of-some-length\n", t);

test("a setting that implies other machines needs authentication or --insecure-open", async (t) => {
  for (const setting of [
    ["--public-url", "https://events.example"],
    ["--trusted-proxy", "127.0.0.1"],
    ["--webhooks", webhookFile(t)],
  ]) {
    for (const command of ["check", "serve"]) {
      const { code, stderr } = await runToEnd([command, ...setting, "--listen", "127.0.0.1:0", "--store", `sqlite:${operatorFile("", t)}`]);
      assert.equal(code, 2, stderr);
      assert.match(stderr, new RegExp(`${setting[0]} .*${remedies.source}`));
    }
    for (const remedy of [["--insecure-open"], ["--tokens", tokenFile(t)]]) assert.equal((await runToEnd(["check", ...setting, ...remedy])).code, 0);
  }
});

describe("an open gateway", () => {
  const gateway = sharedGateway({ args: ["--durable-streams", "/ds"], unixSocket: true });
  const curl = (...args) => runOk("curl", "-s", "-o", "/dev/null", "-w", "%{http_code}", ...args);

  test("refuses a request if any forwarding header names a remote or hidden client", async () => {
    await publish(gateway, "orders", 1);
    for (const headers of [
      visitor,
      { "x-forwarded-for": "127.0.0.1, 192.0.2.7" },
      { "x-forwarded-for": "192.0.2.7, 127.0.0.1" },
      { "x-forwarded-for": "127.0.0.1", "x-real-ip": "10.0.0.7" },
      { "x-forwarded-for": "::ffff:192.0.2.7" },
      { forwarded: 'for=127.0.0.1, proto=https;For="[2001:db8::7]:4711"' },
      { forwarded: "for=_hidden" },
      { "x-forwarded-host": "events.example" },
    ]) {
      const answer = await call(gateway, "DELETE", at("orders"), { headers });
      assertProblem(answer, 403, "forbidden", JSON.stringify(headers));
      assert.match(answer.json.detail, remedies);
    }
    assert.equal((await streamInfo(gateway, "orders")).head, 1);
  });

  test("refuses a visitor on every protocol, also after a local request on the same connection", async () => {
    for (const version of [1, 2]) {
      const client = overHttp(version, gateway);
      assert.equal((await call(client, "GET", "/streams")).status, 200);
      for (const [method, path] of [
        ["POST", at("visited", "/events")],
        ["PUT", "/ds/visited"],
        ["GET", "/events?match=*"],
        ["GET", "/metrics"],
        ["GET", "/%6detrics"],
        ["GET", "/"],
      ])
        assert.equal((await call(client, method, path, { headers: visitor })).status, 403, `HTTP/${version}: ${method} ${path}`);
    }
    await assert.rejects(WsClient.open(gateway, "", { headers: visitor }), { status: 403 });
    assert.equal(await curl("--unix-socket", gateway.socketPath, "-H", "X-Forwarded-For: 192.0.2.7", "http://localhost/streams"), "403");
  });

  test("refuses the request of a bare proxy_pass in nginx, which names no client", async () => {
    const answer = await exchangeRaw(gateway, `GET /streams HTTP/1.0\r\nHost: 127.0.0.1:${gateway.port}\r\nConnection: close\r\n\r\n`);
    assert.equal(answer.status, 403);
    assert.match(answer.text, remedies);
  });

  test("answers the health checks of a proxy", async () => {
    for (const path of ["/healthz", "/readyz"]) {
      assert.equal((await call(gateway, "GET", path, { headers: visitor })).status, 200);
      assert.equal((await exchangeRaw(gateway, `GET ${path} HTTP/1.0\r\nConnection: close\r\n\r\n`)).status, 200);
    }
  });

  test("serves local programs and a development proxy", async () => {
    for (const client of ["127.0.0.1", "::1", "::ffff:127.0.0.1", "127.0.0.1, ::1", "unix:"]) {
      const headers = { host: "localhost:5173", connection: "close", "x-forwarded-host": "localhost:5173", "x-forwarded-for": client };
      assert.equal((await call(gateway, "GET", "/streams", { headers })).status, 200, client);
    }
    assert.equal((await call(gateway, "GET", "/streams", { headers: { forwarded: 'for="[::1]:4711";proto=http' } })).status, 200);
    for (const headers of [{ "x-forwarded-host": "localhost:3000" }, { "x-forwarded-host": "shop.test", "x-forwarded-for": "127.0.0.1" }])
      assert.equal((await call(gateway, "GET", "/streams", { headers })).status, 200);
    assert.equal(await curl("-0", `${gateway.base}/streams`), "200");
    assert.equal(await curl("--unix-socket", gateway.socketPath, "http://localhost/streams"), "200");
  });

  test("is diagnosed by `streamld doctor` through a proxy", async (t) => {
    const base = await startPrefixProxy(t, gateway, "/live", { addedHeaders: visitor });
    assert.match((await runToEnd(["doctor", base, "--json"])).stdout, /refuses the requests of a proxy.*--tokens.*--insecure-open/);
  });
});

test("a gateway with --insecure-open or tokens serves a proxy's visitors", async (t) => {
  for (const args of [["--insecure-open"], ["--tokens", tokenFile(t)]]) {
    const gateway = await startGateway(t, { args });
    await publish(gateway, "orders", 1, { headers: { ...visitor, ...as("operator") } });
  }
});

describe("a reload", () => {
  async function startWithConfig(t, text) {
    const file = operatorFile(text, t);
    const gateway = await startGateway(t, { args: ["--config", file] });
    const reload = (newText) => {
      writeFileSync(file, newText);
      gateway.signal("SIGHUP");
    };
    return { gateway, reload };
  }

  test("does not put an open gateway behind a proxy, even if the file also adds a remedy", async (t) => {
    const exposing = `trusted-proxy = 127.0.0.1\nwebhooks = ${webhookFile(t)}\n`;
    const { gateway, reload } = await startWithConfig(t, "");

    reload(exposing);
    await logs(gateway, /need a restart.*trusted-proxy.*webhooks/);
    reload(`${exposing}tokens = ${tokenFile(t)}\n`);
    await logs(gateway, /need a restart.*trusted-proxy.*tokens.*webhooks/);
    await logs(gateway, /requires no token until it is restarted/);
    reload(`${exposing}insecure-open = on\n`);
    await logs(gateway, /need a restart.*trusted-proxy.*webhooks.*insecure-open/);

    assert.equal((await call(gateway, "GET", "/streams", { headers: visitor })).status, 403);
  });

  test("can replace the tokens of a gateway behind a proxy with JWT keys", async (t) => {
    const secret = "0123456789abcdef".repeat(2);
    const { gateway, reload } = await startWithConfig(t, `trusted-proxy = 127.0.0.1\ntokens = ${tokenFile(t)}\n`);

    reload(`trusted-proxy = 127.0.0.1\njwt-keys = ${operatorFile(secret, t)}\n`);
    await logs(gateway, /credentials reloaded/);

    const statusOf = async (headers) => (await call(gateway, "GET", "/streams", { headers })).status;
    assert.equal(await statusOf(as("operator")), 401);
    assert.equal(await statusOf(bearer(jwt("HS256", secret, { streamld: { subscribe: ["*"] } }))), 200);
  });
});
