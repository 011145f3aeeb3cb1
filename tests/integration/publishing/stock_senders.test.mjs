// engines: sqlite postgres
// builds: broad asan
//
// What log shippers, devices and logging libraries send: text in other encodings, forms, and Basic credentials. Some accept only 200.

import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { describe, test } from "node:test";
import { brotliCompressSync, deflateRawSync, deflateSync, gzipSync } from "node:zlib";
import { startClosedGateway } from "../../support/closed_gateway.mjs";
import { operatorFile, tokenOf } from "../../support/credentials.mjs";
import { ask, durableArgs, make } from "../../support/durable.mjs";
import { sharedGateway, startGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, readAll } from "../../support/http.mjs";
import { eventsFor, manyRequest } from "../../support/publish_many.mjs";
import { requestsTo } from "../../support/requests.mjs";
import { openUpload } from "../../support/upload.mjs";
import { until } from "../../support/wait.mjs";

const typed = (type) => (type ? { "content-type": type } : {});
const form = typed("application/x-www-form-urlencoded");
const ndjson = typed("application/x-ndjson");
const latin1 = (text) => Buffer.from(text, "latin1");

const gateway = sharedGateway({ args: ["--max-payload", "16KiB", ...durableArgs] });
const { get, post } = requestsTo(gateway);
const payloads = async (stream) => (await readAll(gateway, stream)).map((event) => event.payload);
const assertAbsent = async (stream) => assert.equal((await get(at(stream))).status, 404);

describe("invalid UTF-8 with each=line", () => {
  for (const type of ["text/plain", "text/plain; charset=utf-8", form["content-type"], undefined])
    test(`becomes U+FFFD in a text line of the type ${type}, and a retry stores nothing`, async () => {
      const stream = `repaired ${type}`;
      const send = () => post(stream, latin1("\xc4rger\nok\nRen\xe9 \xe9\nend"), { ...typed(type), "idempotency-key": "k" }, "?each=line");

      assert.deepEqual((await send()).json, { stream, count: 4, first: 1, last: 4, repaired: 2 });
      assert.equal((await send()).json.skipped, 4);
      assert.deepEqual(await payloads(stream), ["\ufffdrger", "ok", "Ren\ufffd \ufffd", "end"]);
    });

  test("is logged while the request is still open, but only once a minute", async (t) => {
    const own = await startGateway(t);
    const warnings = () => own.stderr.match(/warning api replaced invalid UTF-8.*/g) ?? [];
    const upload = openUpload(own, "auth");

    upload.write(latin1("Ren\xe9\n"));
    await until(() => warnings().length > 0, "the warning");
    upload.end(latin1("Ren\xe9\n".repeat(500)));

    assert.equal((await upload.answer()).json.repaired, 501);
    await own.stop();
    assert.equal(warnings().length, 1);
    assert.match(warnings()[0], /stream=auth/);
  });

  test("is refused in UTF-16, compressed data, NDJSON and SSE", async () => {
    for (const [body, headers, status, cause] of [
      [Buffer.from("\ufeffone\ntwo\n", "utf16le"), {}, 400, /^line 1: .*UTF-16/],
      [Buffer.from("été\ntwo\n", "utf16le"), typed("text/plain"), 400, /^line 1: .*UTF-16/],
      [gzipSync("one\ntwo\n"), {}, 400, /^line 1: .*compressed/],
      [gzipSync("one\ntwo\n"), typed("text/plain"), 400, /^line 1: .*compressed/],
      [latin1("\xfd7zXZ\0\0"), {}, 400, /^line 1: .*compressed/],
      [latin1("\x92\xd7\0log\n"), {}, 400, /^line 1: .*binary/],
      [latin1('"Ren\xe9"\n'), ndjson, 400, /^line 1: .*Latin-1/],
      [latin1("data: Ren\xe9\n\n"), typed("text/event-stream"), 400, /^line 1: .*UTF-8/],
    ]) {
      const answer = await post("not repaired", body, headers, "?each=line");
      assert.deepEqual([answer.status, answer.json.stored], [status, { count: 0 }]);
      assert.match(answer.json.detail, cause);
    }
    await assertAbsent("not repaired");
  });

  test("is refused in compressed data at every level, with or without a signature", async () => {
    for (let count = 100; count < 130; count += 1) {
      const log = Array.from({ length: count }, (_, n) => `GET /page/${(n * count) % 997} 200\n`).join("");
      for (const body of [deflateSync(log, { level: count % 10 }), deflateRawSync(log), brotliCompressSync(log)])
        assertProblem(await post("compressed", body, typed("text/plain"), "?each=line"), 400, "invalid-payload");
    }
    await assertAbsent("compressed");
  });
});

describe("status=200", () => {
  const cloudEvent = { "ce-specversion": "1.0", "ce-id": "1", "ce-source": "test", "ce-type": "test", prefer: "reply" };

  for (const [name, body, headers, query, usual = 201] of [
    ["an event", "1", {}, ""],
    ["a form", "a=1", form, ""],
    ["a batch", "1\n2\n", ndjson, ""],
    ["an array", "[1]", {}, "each=element"],
    ["lines", "one\n", {}, "each=line"],
    ["messages", "data: 1\n\n", typed("text/event-stream"), ""],
    ["a tombstone", "", {}, "tombstone=true&key=k"],
    ["a CloudEvent of a broker", "1", cloudEvent, "", 202],
  ])
    test(`changes only the status of ${name}, and of its retry`, async () => {
      const send = (more) => post(`status of ${name}`, body, { ...headers, "idempotency-key": "k" }, `?${query}${more}`);
      const [first, retry, ordinary] = [await send("&status=200"), await send("&status=200"), await send("")];

      assert.deepEqual([first.status, retry.status, ordinary.status], [200, 200, usual]);
      assert.deepEqual([retry.text, retry.headers.location], [ordinary.text, ordinary.headers.location]);
      assert.equal(retry.headers["idempotency-replayed"], "true");
    });

  test("applies to POST /events, but not to its failures", async () => {
    const send = (query, ...streams) => call(gateway, "POST", `/events${query}`, manyRequest(eventsFor(streams)));
    await post("many closed", "", {}, "?close=true");

    assert.equal((await send("?status=200", "many")).status, 200);
    assert.equal((await send("", "many")).status, 201);
    assert.equal((await send("?status=200", "many", "many closed")).status, 409);
    assertProblem(await send("?status=204", "many"), 400, "invalid-parameter");
    assert.equal((await payloads("many")).length, 3);
  });

  test("changes neither errors nor Durable Streams, and no other value is accepted", async () => {
    for (const [body, query] of [
      ["{", "?status=200"],
      ["{\n", "?status=200&each=line"],
      ["1", "?status=204"],
      ["1", "?status="],
    ])
      assert.equal((await post("failed", body, ndjson, query)).status, 400, query);
    await assertAbsent("failed");
    await make(gateway, "durable");
    assert.equal((await ask(gateway, "POST", "durable?status=200", "1")).status, 204);
  });
});

describe("a form", () => {
  test("is stored as an object of strings, with an array for a repeated name", async () => {
    const forms = [
      ["dateutc=2026-03-04+08:15:00&tempf=39.74", '{"dateutc":"2026-03-04 08:15:00","tempf":"39.74"}'],
      ["b=1&a=&b=2&%62=3", '{"b":["1","2","3"],"a":""}'],
      ["x[0].y_z-1=a%26b%3D&first+name=caf%C3%A9&%22%0A=%00", '{"x[0].y_z-1":"a&b=","first name":"café","\\"\\u000a":"\\u0000"}'],
      ["&Free+(GB)=12&&it's*~!=&", `{"Free (GB)":"12","it's*~!":""}`],
      ["a=&=1&[0].id=2", '{"a":"","":"1","[0].id":"2"}'],
      ["Comment=", '{"Comment":""}'],
      ["step=[1/3&n=1", '{"step":"[1/3","n":"1"}'],
      ['msg=[INFO] 5" disk&n=1', '{"msg":"[INFO] 5\\" disk","n":"1"}'],
      ["payload=hello", '{"payload":"hello"}'],
      ["one=YWJjZGU=&two=Basic YQ==&url=https://example.org/?id=7", '{"one":"YWJjZGU=","two":"Basic YQ==","url":"https://example.org/?id=7"}'],
      ['tag=[disk] full&data={"q":"a=1"}&n=1', '{"tag":"[disk] full","data":"{\\"q\\":\\"a=1\\"}","n":"1"}'],
      ['q=a>=b&note=50% "off" é%2', '{"q":"a>=b","note":"50% \\"off\\" é%2"}'],
      ["\ufeffa=1 \r\n", '{"a":"1"}'],
      ["payload=%7B%7D&id=7", '{"payload":"{}","id":"7"}'],
      ['{"a":"b=1&c=2"}', '{"a":"b=1&c=2"}'],
      ["payload=%5B1%5D", "[1]"],
    ];
    for (const [body] of forms) assert.equal((await post("forms", body, form)).status, 201, body);

    const stored = await get(at("forms", "/events?after=0&format=payload"), { accept: "application/x-ndjson" });
    assert.equal(stored.text, forms.map(([, json]) => `${json}\n`).join(""));
  });

  test("is not confused with damaged JSON or other text", async () => {
    const json = ["{temperature:21}", '{"query":"a=1&b=2"', "'{a=1}'", "payload={a:1}", "%7B%22a%22%3A1%7D=", "[1,2]=x"];
    const text = ["hello", "'a=1&b=2'", "a=1&b", "a=1\nb=2", "a%zz=1", "é=1", "cpu,host=a load=1", "YWJjZGU=", "YWJjZA=="];
    for (const body of [...json, ...text])
      assert.match(assertProblem(await post("not forms", body, form), 415, "unsupported-media-type", body).detail, /--json/);
    assert.match(assertProblem(await post("not forms", "a=1&unit=%B0C", form), 415, "unsupported-media-type").detail, /`unit`.*UTF-8/);
    await assertAbsent("not forms");
  });

  test("is refused with the cause if it has two readings", async () => {
    const causes = {
      "another field": ["a=0.42disk=71", "a=1 b=2", "id=7&a=1;b=2", 'a="x"b="y"', "a=12note=", "a=https://example.org/?b=1&c=2"],
      "an & cuts off": ['a={"text":"?id=7&tab=log"}', 'a=["R&D"]', 'a=[[1],"x&y=1"]', "a={text:x&y=1}"],
    };
    for (const [cause, bodies] of Object.entries(causes))
      for (const body of bodies)
        assert.match(assertProblem(await post("ambiguous", body, form), 415, "unsupported-media-type", body).detail, new RegExp(`\`a\`.*${cause}`));
    await assertAbsent("ambiguous");
  });

  test("can have 1,000 names, and its object must be within --max-payload", async () => {
    const names = (count) => Array.from({ length: count }, (_, n) => `n${n}=1`).join("&");
    const ofSize = (bytes) => `a=${"%78".repeat(bytes - '{"a":""}'.length)}`;

    for (const body of [names(1000), ofSize(16_384), `${"a=1&".repeat(3000)}a=1`]) assert.equal((await post("large forms", body, form)).status, 201);
    for (const body of [names(1001), ofSize(16_385), `${"a=1&".repeat(100_000)}a=1`])
      assertProblem(await post("large forms", body, form), 413, "payload-too-large");
  });

  test("from another site's page is refused", async () => {
    assert.equal((await post("foreign", "a=1", { ...form, origin: "https://other.example" })).status, 403);
    await assertAbsent("foreign");
  });

  test("is verified by the signature of its original bytes", async (t) => {
    const secret = "a-secret-of-the-webhook-for-forms";
    const own = await startClosedGateway(t, {}, ["--webhooks", operatorFile(`hooks github ${secret}\n`, t)]);
    const body = "text=a+b";
    const headers = { ...form, "x-github-delivery": "1", "x-hub-signature-256": `sha256=${createHmac("sha256", secret).update(body).digest("hex")}` };

    assert.equal((await call({ port: own.port }, "POST", at("hooks", "/events?status=200"), { headers, body })).status, 200);
    assert.deepEqual((await readAll(own, "hooks"))[0].payload, { text: "a b" });
  });
});

describe("a refusal names the remedy", () => {
  test("for Basic credentials, also in the log", async (t) => {
    const own = await startClosedGateway(t);
    const send = (query, headers) => call({ port: own.port }, "POST", at("s", `/events${query}`), { headers, body: "1" });
    const basic = { authorization: `Basic ${btoa(`user:${tokenOf("tester")}`)}` };

    assert.match(assertProblem(await send("", basic), 401, "unauthorized").detail, /access_token=/);
    await until(() => /request refused.*access_token/.test(own.stderr), "the log line");
    assert.equal((await send(`?access_token=${tokenOf("tester")}`, basic)).status, 201);
    assert.doesNotMatch((await send("?access_token=wrong", basic)).json.detail, /Basic/);
    assert.doesNotMatch((await send("", {})).json.detail, /Basic/);
  });

  test("for a compressed body, and for the PUT of curl -T", async () => {
    const compressed = await post("remedies", gzipSync("1"), { "content-encoding": "gzip" });
    const put = await call(gateway, "PUT", at("remedies", "/events"), { body: "1" });

    assert.match(assertProblem(compressed, 415, "unsupported-media-type").detail, /sender's setting.*content_encoding/);
    assert.match(assertProblem(put, 405, "method-not-allowed").detail, /-X POST/);
  });
});
