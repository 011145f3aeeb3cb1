// Input that looks valid but cannot have the intended effect is refused, or gets that effect.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { bearer, operatorFile } from "./support/credentials.mjs";
import { runToEnd, sharedGateway, startGateway } from "./support/gateway.mjs";
import { assertProblem, at, call, fill, publish } from "./support/http.mjs";
import { command, exportOf } from "./support/transfer.mjs";
import { withWs } from "./support/websocket.mjs";

describe("a mistake", () => {
  const gateway = sharedGateway();
  const readWhere = (condition) => call(gateway, "GET", at("orders", `/events?where=${encodeURIComponent(condition)}`));

  test("in `where`: other operators are refused, but values may contain them", async () => {
    await publish(gateway, "orders", { total: 7, formula: "=1+1", html: "<b>", code: "YQ==" });

    for (const condition of ["/total!=5", "/total>=5", "/total<=9", "/total==7", "/total=>5", "/total = 7", "/html= <b>", "/total>5"])
      assertProblem(await readWhere(condition), 400, "invalid-parameter", condition);
    for (const condition of ["/total=7", '/formula="=1+1"', "/html=<b>", "/code=YQ=="])
      assert.equal((await readWhere(condition)).json.events.length, 1, condition);
  });

  test("in a prefix: a rule with `*` inside it is refused", async () => {
    for (const [path, body] of Object.entries({ retention: '{"count":1}', schemas: "{}" }))
      assertProblem(await call(gateway, "PUT", `/${path}?prefix=user.*.response.`, { body }), 400, "invalid-parameter");
  });

  test("in a publish: every protocol refuses a ttl with a close, and creates no stream", async () => {
    const headers = { "content-type": "application/x-ndjson" };
    for (const each of ["body", "line"]) {
      const answer = await call(gateway, "POST", at("expiring", `/events?key=k&ttl=1&close=true&each=${each}`), { headers, body: "1\n" });
      assert.match(assertProblem(answer, 400, "invalid-parameter").detail, /cannot expire/);
    }
    const message = { "@type": "Publish", stream: "expiring", key: "k", payload: 1, ttl: 1, close: true };
    assert.match((await withWs(gateway, "", (client) => client.ask(message))).detail, /cannot expire/);
    assert.equal((await call(gateway, "GET", at("expiring"))).status, 404);
  });

  test("in an export: a final `*` is understood, and an empty result gets a warning", async () => {
    for (const stream of ["tenant.a.orders", "tenant.a.invoices", "tenant.b.orders"]) await fill(gateway, stream, 1);

    assert.equal(JSON.parse((await exportOf(gateway.store, "--stream", "tenant.a.*")).split("\n")[0]).streams, 2);
    assert.match((await runToEnd(["export", gateway.store, "--stream", "tenant.*.orders"])).stderr, /warning: the export has no streams/);
  });
});

test("`token sign` sets the claims that --jwt-grant uses", async (t) => {
  const key = operatorFile("a shared secret of more than 32 bytes", t);
  const gateway = await startGateway(t, { args: ["--jwt-keys", key, "--jwt-grant", '{"publish":["user.{sub}","team.{teams}"]}'] });
  const sign = async (...options) => (await command(["token", "sign", "--key-file", key, ...options])).trim();
  const headers = bearer(await sign("--subject", "ann", "--claim", 'teams=["red",7]'));
  const status = async (stream) => (await call(gateway, "POST", at(stream, "/events"), { headers, body: "1" })).status;

  assert.deepEqual(await Promise.all(["user.ann", "team.red", "team.7", "user.bob"].map(status)), [201, 201, 201, 403]);
  assert.deepEqual(JSON.parse(await sign("--subscribe", "s", "--no-consumers", "--json")).grant, { subscribe: ["s"], consumers: [] });
});
