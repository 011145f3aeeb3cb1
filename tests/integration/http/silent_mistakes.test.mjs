// engines: sqlite postgres
// builds: quick asan
//
// Input that looks valid but cannot have the intended effect is refused, or gets that effect.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { bearer, operatorFile } from "../../support/credentials.mjs";
import { runToEnd, sharedGateway, startGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, fill, publish } from "../../support/http.mjs";
import { command, exportOf } from "../../support/transfer.mjs";
import { withWs } from "../../support/websocket.mjs";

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

  test("in `where`: a field's name may end like an operator, unless the newest event shows a mistake", async () => {
    const read = (path, condition) => call(gateway, "GET", `${path}&where=${encodeURIComponent(condition)}`);
    await publish(gateway, "forms.a", { "Status ": "paid", "Urgent!": true, Urgent: false, "a>": { "b<": 1 }, total: 7 });
    await publish(gateway, "unrelated", { Status: "paid" });

    for (const path of ["/streams/forms.a/events?after=0", "/events?prefix=forms."]) {
      for (const condition of ["/Status =paid", "/Urgent!=true", "/a>/b<=1"])
        assert.equal((await read(path, condition)).json.events.length, 1, condition);
      assert.deepEqual((await read(path, "/absent>=5")).json.events, []);
      for (const condition of ["/total>=5", "/total >=5", "/Urgent!!=true", "/Urgent!==true"])
        assertProblem(await read(path, condition), 400, "invalid-parameter", condition);
    }
    await call(gateway, "POST", at("kept", "/events?key=k"), { body: '{"total":7}' });
    await call(gateway, "DELETE", at("kept", "/events?through=1&keep-latest=true"));
    const subscribe = (stream) => withWs(gateway, "", (client) => client.ask({ "@type": "SubscriptionRequest", stream, where: "/total>=5" }));
    assert.match((await subscribe("kept")).detail, /supports only `=`/);
    assert.equal((await subscribe("future"))["@type"], "Subscribed");
  });

  test("in a rule's stream: a `*` gets a warning whose advice works, unless that stream exists", async () => {
    await publish(gateway, "five*", {});
    for (const [kind, body] of Object.entries({ retention: '{"count":9}', schema: '{"type":"object"}' })) {
      const [warning] = (await call(gateway, "PUT", at("a&b.*", `/${kind}`), { body })).json.warnings;
      assert.equal((await call(gateway, "PUT", warning.split(" ").at(-1), { body })).json.prefix, "a&b.");
      assert.equal((await call(gateway, "PUT", at("five*", `/${kind}`), { body })).json.warnings, undefined);
    }
  });

  test("in a read or a batch: the error names the pattern route or the right field", async () => {
    assert.match((await call(gateway, "GET", at("nothing.*", "/events"))).json.detail, /literally.*match=/);
    const batch = { body: '{"stream":"a","payload":1}', headers: { "content-type": "application/x-ndjson" } };
    assert.match((await call(gateway, "POST", "/events", batch)).json.detail, /`streamId`/);
  });

  const stderrOf = async (line) => (await runToEnd([...line.split(" "), "--url", gateway.base])).stderr;

  test("in a command: a `*` that is taken literally gets a warning", async () => {
    const literal = [
      "streams s.*",
      "publish s.* 1",
      "read s.*",
      "tail s.* --last 1 --limit 1",
      "consumers s.*",
      "consumers s c*",
      "trim s.* 1",
      "close s.*",
      "delete s.*",
      "read s --key k*",
      "read s --key-prefix k*",
    ];
    for (const line of literal) assert.match(await stderrOf(line), /warning: the \* in '.+' is taken literally/, line);
    for (const line of ["read s.* --match", "retention s.*", 'publish s "*"']) assert.doesNotMatch(await stderrOf(line), /literally/, line);
  });

  test("in a command: output that omits the kept rows of a table gets a warning", async () => {
    for (const key of ["tea", "milk", "rice"]) await call(gateway, "POST", at("prices", `/events?key=${key}`), { body: "1" });
    await call(gateway, "DELETE", at("prices", "/events?through=2&keep-latest=true"));

    const partial = ["", " --after 0", " --last 2", " --last 1 --key tea", " --since 1h", " --consumer new", "* --match"];
    for (const line of [...partial.map((rest) => `read prices${rest}`), "tail prices --last 5 --limit 1"])
      assert.match(await stderrOf(line), /prices is compacted.*--latest/, line);
    for (const rest of [" --latest", " --after 2", " --last 1", "* --match --latest"]) assert.equal(await stderrOf(`read prices${rest}`), "", rest);
    assert.match(await command(["streams", "prices", "--url", gateway.base]), /, compacted$/m);

    const { etag } = (await call(gateway, "GET", at("prices"))).headers;
    await call(gateway, "DELETE", at("prices", "/events?through=2"));
    assert.doesNotMatch(await stderrOf("read prices"), /compacted/);
    assert.equal((await call(gateway, "GET", at("prices"), { headers: { "if-none-match": etag } })).status, 200);
  });

  test("in NDJSON: the advice keeps the content type", async () => {
    const post = (body, type = "application/x-ndjson") => call(gateway, "POST", "/events", { body, headers: { "content-type": type } });
    for (const body of ["{streamId:a}", "{'streamId':'a'}", "%7B%7D", '{\n"streamId":"a"\n}'])
      assert.doesNotMatch((await post(body)).json.detail, /--json|application\/json/);
    const line = '{"streamId":"a","payload":"café"}';
    const [, type] = /-ContentType '(.+)'/.exec((await post(Buffer.from(line, "latin1"))).json.detail);
    assert.equal((await post(line, type)).status, 201);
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

test("the check of `where` does not reveal the fields of another user's events", async (t) => {
  const key = operatorFile("a shared secret of more than 32 bytes", t);
  const gateway = await startGateway(t, { args: ["--jwt-keys", key] });
  const headers = bearer((await command(["token", "sign", "--key-file", key, "--publish", "user.*", "--subscribe", "user.ann"])).trim());
  await call(gateway, "POST", at("user.ann", "/events"), { headers, body: '{"own":1}' });
  await call(gateway, "POST", at("user.bob", "/events"), { headers, body: '{"secret":1}' });
  const status = async (field) => (await call(gateway, "GET", `/events?prefix=user.&where=/${field}!=1`, { headers })).status;

  assert.deepEqual([await status("own"), await status("secret")], [400, 200]);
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
