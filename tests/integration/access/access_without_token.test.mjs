// engines: sqlite
// builds: broad asan
//
// Clients without a token: --anonymous-grant, and users whom a proxy names in --user-header.

import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { describe, test } from "node:test";
import {
  as,
  assertAsksForToken,
  assertRefusesToken,
  assertWantsMoreRights,
  bearer,
  operatorFile,
  tokenLines,
  tokenOf,
} from "../../support/credentials.mjs";
import { sharedGateway, startGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, publish } from "../../support/http.mjs";
import { withSse } from "../../support/sse.mjs";
import { until } from "../../support/wait.mjs";
import { withWs } from "../../support/websocket.mjs";

const tokens = () => operatorFile(tokenLines({ backend: { publish: ["*"] }, member: { subscribe: ["private"] } }));
const backend = { headers: as("backend") };

describe("--anonymous-grant", () => {
  const webhooks = operatorFile("public.hooks github secret\n");
  const gateway = sharedGateway({ args: ["--anonymous-grant", '{"subscribe":["public.*"]}', "--tokens", tokens(), "--webhooks", webhooks] });

  test("anyone reads the public streams, with or without a token", async () => {
    for (const stream of ["public.board", "private"]) await publish(gateway, stream, { stream }, backend);
    const names = async (options) => (await call(gateway, "GET", "/streams", options)).json.streams.map((one) => one.stream);

    assert.deepEqual(await names(), ["public.board"]);
    assert.deepEqual(await names({ headers: as("member") }), ["private", "public.board"]);
    await withSse(gateway, "/events?match=*&after=0", {}, async (sse) => assert.equal((await sse.message()).frame.event.streamId, "public.board"));
    await withWs(gateway, "?stream=public.board&after=0", (ws) => ws.frame("public.board"));
  });

  test("everything else needs a token, and an invalid one is not ignored", async () => {
    for (const path of [at("private"), at("public.board", "/consumers/c"), "/metrics", "/overview", "/streamld/status", "/doctor/echo"]) {
      assertAsksForToken(await call(gateway, "GET", path), path);
    }
    for (const path of [at("public.board", "/events"), "/tickets"]) assertAsksForToken(await call(gateway, "POST", path), path);
    assertWantsMoreRights(await call(gateway, "GET", "/metrics", backend));
    assertRefusesToken(await call(gateway, "GET", "/streams", { headers: bearer("not-a-valid-token") }));
    assertAsksForToken(await call(gateway, "GET", "/streams", { headers: { host: "rebound.example" } }));
    await until(() => /--anonymous-grant does not apply, because the Host/.test(gateway.stderr), "the log explains");
  });

  test("subscriptions in a WebSocket URL wait for the token if they need it", async () => {
    for (const query of ["?stream=private&after=0", "?match=p*&after=0"]) {
      await withWs(gateway, query, async (ws) => {
        ws.send({ "@type": "Authenticate", token: tokenOf("member") });
        assert.equal((await ws.frame("private")).event.sequence, 1, query);
      });
    }
  });

  test("a signed webhook keeps its own permissions", async () => {
    const headers = { "x-hub-signature-256": `sha256=${createHmac("sha256", "secret").update("{}").digest("hex")}` };
    const send = (query) => call(gateway, "POST", at("public.hooks", `/events${query}`), { headers, body: "{}" });

    assert.equal((await send("")).status, 201);
    assertProblem(await send("?close=true"), 403, "forbidden");
    assertAsksForToken(await call(gateway, "POST", at("public.other", "/events"), { headers, body: "{}" }));
    await until(() => /no line of --webhooks has its scheme and matches the stream/.test(gateway.stderr), "the log explains");
  });
});

describe("--user-header", () => {
  const settings = ["--user-header", "X-User", "--jwt-grant", '{"subscribe":["user.{sub}.*"],"publish":["user.{sub}.*"]}'];
  const origins = ["--allow-origin", "https://app.example", "--allow-origin", "null"];
  const gateway = sharedGateway({ args: [...settings, ...origins, "--trusted-proxy", "127.0.0.1", "--tokens", tokens()] });
  const ann = { "x-user": "ann@x.org", origin: "https://app.example" };
  const inbox = "user.ann@x%2Eorg.inbox";
  const read = (headers, on = gateway) => call(on, "GET", at(inbox, "/events"), { headers });

  test("the proxy's user gets the grants, on every transport", async () => {
    await publish(gateway, inbox, {}, { headers: ann });

    assert.match((await read(ann)).headers["cache-control"], /private/);
    assert.equal((await read({ "x-user": "ann@x.org", "sec-fetch-site": "same-origin" })).status, 200);
    await withWs(gateway, `?stream=${encodeURIComponent(inbox)}&after=0`, (ws) => ws.frame(inbox), { headers: ann });
    assertWantsMoreRights(await read({ ...ann, "x-user": "ann@x" }));
    assertWantsMoreRights(await read({ ...ann, ...as("member") }), "a token takes precedence");
    assertProblem(await call(gateway, "POST", "/tickets", { headers: ann }), 401, "unauthorized");
  });

  test("the header is ignored in a request that another site could have caused", async () => {
    assertAsksForToken(await read({ "x-user": "ann@x.org" }));
    assertAsksForToken(await read({ "x-user": "ann@x.org", "sec-fetch-site": "cross-site" }));
    assertAsksForToken(await read({ ...ann, origin: "null" }));
    assertAsksForToken(await read({ ...ann, host: "rebound.example", origin: "http://rebound.example" }));
    await until(() => /--user-header was ignored, because neither Origin/.test(gateway.stderr), "the log explains");
  });

  test("the header counts only once, and only from a trusted proxy", async (t) => {
    const distrustful = await startGateway(t, { args: [...settings, ...origins, "--trusted-proxy", "192.0.2.1"] });

    assertProblem(await read({ ...ann, "x-user": ["ann@x.org", "bob"] }), 401, "unauthorized");
    assertAsksForToken(await read({ ...ann, "x-forwarded-for": "192.0.2.1" }, distrustful));
    await until(() => /not from a --trusted-proxy/.test(distrustful.stderr), "the log explains");
  });
});
