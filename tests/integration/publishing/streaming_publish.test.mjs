// engines: sqlite postgres
// builds: quick asan
//
// A streaming publish stores each line or message as it arrives.

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { describe, test } from "node:test";
import { startClosedGateway } from "../../support/closed_gateway.mjs";
import { as, operatorFile } from "../../support/credentials.mjs";
import { program, sharedGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, publish, readAll, streamInfo } from "../../support/http.mjs";
import { curl, run } from "../../support/process.mjs";
import { httpVersion } from "../../support/protocol.mjs";
import { generator } from "../../support/random.mjs";
import { RawConnection } from "../../support/raw.mjs";
import { setSchema } from "../../support/schemas.mjs";
import { startTlsGateway } from "../../support/tls_gateway.mjs";
import { openUpload, pipeInto, reachesHead } from "../../support/upload.mjs";
import { until } from "../../support/wait.mjs";

const ndjson = "application/x-ndjson";
const sse = "text/event-stream";
const keyed = { headers: { "idempotency-key": "job" } };
const typed = (type) => ({ headers: type ? { "content-type": type } : {} });
const numbers = (count) => Array.from({ length: count }, (_, n) => n);
const lines = (count) => `${numbers(count).join("\n")}\n`;

describe("a streaming publish", { concurrency: true }, () => {
  const gateway = sharedGateway({
    args: ["--max-payload", "1KiB", "--max-body", "2KiB", "--max-batch", "300", "--body-timeout", "1s", "--abandon-timeout", "3s"],
  });
  const send = (stream, body, options) => openUpload(gateway, stream, options).end(body).answer();
  const payloads = async (stream) => (await readAll(gateway, stream)).map((event) => event.payload);

  test("converts each format", async () => {
    const formats = [
      [ndjson, '\ufeff{"a":1}\r\n\n[2]', [{ a: 1 }, [2]]],
      [`${ndjson}; profile=envelope`, '{"payload":1,"key":"own"}\n', [1], "own"],
      ["text/plain", '{"a":1}\r\n\n1%\r2%', ['{"a":1}', "", "1%\r2%"]],
      [undefined, '{"a":1}\nbuilt\n', [{ a: 1 }, "built"]],
      [sse, 'event: delta\ndata: {"a":\ndata: 1}\n\n: ping\n\ndata:  7\r\rdata: [DONE]\n\n', [{ a: 1 }, " 7", "[DONE]"], "delta"],
    ];
    for (const [index, [type, body, expected, key = "k"]] of formats.entries()) {
      const stream = `format ${index}`;
      const answer = await send(stream, body, { ...typed(type), query: "&key=k" });
      assert.deepEqual([answer.status, answer.json], [201, { stream, count: expected.length, first: 1, last: expected.length }]);
      assert.deepEqual(await payloads(stream), expected);
      assert.equal((await readAll(gateway, stream))[0].key, key);
    }
    assert.deepEqual((await send("empty", "", { query: "&close=true" })).json, { stream: "empty", count: 0, closed: true });
  });

  test("streams a body with Content-Length after 100 Continue, and keeps the connection", async (t) => {
    const client = await RawConnection.open(gateway.port);
    t.after(() => client.destroy());
    const head = "POST /streams/sized/events?each=line HTTP/1.1\r\nHost: localhost\r\nContent-Length: 5\r\n";
    client.write(`${head}Expect: 100-continue\r\n\r\n`);
    assert.equal((await client.readHead()).status, 100);
    client.write("1\n2");
    await reachesHead(gateway, "sized", 1);
    client.write(`3\n${head}\r\n4\n5\n6`);
    assert.deepEqual([(await client.readAnswer()).json.count, (await client.readAnswer()).json.count], [2, 3]);
    assert.deepEqual(await payloads("sized"), [1, 23, 4, 5, 6]);
  });

  test("takes curl -T - over TLS", async (t) => {
    const secure = await startTlsGateway(t);
    const { certificate } = secure;
    const writer = pipeInto(
      t,
      "curl",
      "-sS",
      httpVersion === 1 ? "--http1.1" : "--http2",
      "--cacert",
      certificate,
      "-T",
      "-",
      `${secure.base}/streams/s/events?each=line`,
    );
    writer.stdin.write("first\n");
    await until(async () => JSON.parse(await curl("--cacert", certificate, `${secure.base}/streams/s`)).head === 1, "the first line");
    writer.stdin.end(`${"x".repeat(100_000)}\n`.repeat(3));
    assert.equal(JSON.parse(await writer.output()).count, 4);
  });

  test("fails at an invalid line before the body ends, and keeps the lines before it", async () => {
    await setSchema(gateway, "invalid*", { type: "number" });
    const faults = [
      [ndjson, "1\n\n2\n{\n3\n", 400, "invalid-payload"],
      [ndjson, '1\n\n2\n"text"\n3\n', 422, "schema-violation"],
      [ndjson, `1\n\n2\n${"7".repeat(1025)}\n3\n`, 413, "payload-too-large"],
      [ndjson, `1\n\n2\n${"7".repeat(10_000)}`, 413, "payload-too-large"],
    ];
    for (const [index, [type, body, status, slug]] of faults.entries()) {
      const upload = openUpload(gateway, `invalid ${index}`, typed(type));
      upload.write(body);
      const problem = assertProblem(await upload.answer(), status, slug);
      assert.match(problem.detail, /^line 4: /);
      assert.deepEqual(problem.stored, { count: 2, first: 1, last: 2 });
      assert.deepEqual(await payloads(`invalid ${index}`), [1, 2]);
    }
  });

  test("rejects what cannot be streamed", async () => {
    for (const query of ["&tombstone=true&key=k", "&cloudevents=true", "&ttl=5"])
      assertProblem(await send("no", "1", { query }), 400, "invalid-parameter");
    assertProblem(await send("no", "1", typed("image/png")), 415, "unsupported-media-type");
    assertProblem(await call(gateway, "POST", at("no", "/events?each=word")), 400, "invalid-parameter");
    assert.match((await call(gateway, "PUT", at("no", "/events"))).json.detail, /each=line/);
    assert.equal((await call(gateway, "GET", at("no"))).status, 404);
  });

  test("is not used for a single event of the type text/event-stream", async () => {
    await run(program, ["publish", "whole", "--url", gateway.base, "--type", sse], { input: "data: 1\n\n" });
    assert.equal((await readAll(gateway, "whole"))[0].contentType, sse);
  });

  test("skips exactly the stored events in a retry, wherever the attempts paused and broke", async () => {
    const random = generator();
    const body = lines(2000);
    let sent = 0;
    let stored = 0;
    for (let attempt = 0; attempt < 4; attempt += 1) {
      const upload = openUpload(gateway, "retried", keyed);
      upload.write(body.slice(0, sent));
      for (const most of [10, 2000]) {
        const end = sent + random.between(6, most);
        upload.write(body.slice(sent, end));
        sent = end;
        stored = body.slice(0, sent).split("\n").length - 1;
        await reachesHead(gateway, "retried", stored + attempt);
      }
      upload.destroy();
      await publish(gateway, "retried", "-1");
    }
    const closing = { ...keyed, query: "&close=true" };
    assert.deepEqual((await send("retried", body, closing)).json, {
      stream: "retried",
      count: 2000,
      first: 1,
      last: 2004,
      skipped: stored,
      closed: true,
    });
    assert.equal((await send("retried", body, closing)).headers["idempotency-replayed"], "true");
    assert.deepEqual(
      (await payloads("retried")).filter((n) => n >= 0),
      numbers(2000),
    );
  });

  test("stores each event once if two attempts overlap", async () => {
    const [first, second] = [1, 2].map(() => openUpload(gateway, "overlap", keyed));
    first.write("0\n");
    await reachesHead(gateway, "overlap", 1);
    second.write("0\n1\n2\n3\n");
    await reachesHead(gateway, "overlap", 4);
    first.write("1\n");
    second.write("4\n");
    await reachesHead(gateway, "overlap", 5);
    assert.equal((await first.end("2\n3\n4\n5\n6\n").answer()).json.skipped, 4);
    assert.equal((await second.end("5\n6\n").answer()).json.skipped, 3);
    assert.deepEqual(await payloads("overlap"), numbers(7));
  });

  test("recognizes retries of publishes that were committed together", async () => {
    const sendAll = (count) => Promise.all(numbers(40).map((n) => send(`crowd ${n}`, lines(count), keyed)));
    for (const count of [1, 2, 3]) for (const { json } of await sendAll(count)) assert.deepEqual([json.last, json.skipped ?? 0], [count, count - 1]);
  });

  test("rejects a retry whose body is different or shorter", async () => {
    await send("changed", lines(2), keyed);
    await send("changed", lines(4), keyed);
    for (const body of ["0\n1\n2\n9\n4\n", lines(2), lines(3)]) assertProblem(await send("changed", body, keyed), 422, "idempotency-conflict");
    assert.deepEqual(await payloads("changed"), numbers(4));
  });

  test("with close=true is abandoned only if its writer is gone", async (t) => {
    const options = { ...keyed, query: "&close=true" };
    const command = (stream) => pipeInto(t, program, "publish", stream, "--url", gateway.base, "--lines", "--close");
    const [resumed, broken] = ["resumed", "broken"].map((stream) => openUpload(gateway, stream, options));
    const [silent, killed] = ["silent", "killed"].map(command);
    for (const input of [resumed, broken, silent.stdin, killed.stdin]) input.write("a\nb");
    for (const stream of ["resumed", "broken", "silent", "killed"]) await reachesHead(gateway, stream, 1);
    await publish(gateway, "taken", {});
    assertProblem(await send("taken", "a", { query: "&close=true", headers: { "if-none-match": "*" } }), 412, "precondition-failed");

    resumed.destroy();
    const retry = openUpload(gateway, "resumed", options);
    retry.write("a\nb\n");
    await reachesHead(gateway, "resumed", 2);
    broken.destroy();
    killed.kill("SIGKILL");
    for (const stream of ["broken", "killed"]) {
      await until(async () => (await streamInfo(gateway, stream)).reason === "abandoned", `${stream} is abandoned`);
      assert.deepEqual(await payloads(stream), ["a"]);
    }
    assert.equal((await send("broken", "a\n", options)).json.reason, "abandoned");

    // These writers have now been silent for longer than --body-timeout.
    silent.stdin.end("\nc");
    await Promise.all([silent.output(), retry.end("c").answer()]);
    for (const stream of ["resumed", "silent"]) {
      const { head, closed, reason } = await streamInfo(gateway, stream);
      assert.deepEqual([head, closed, reason], [3, true, undefined]);
    }
    assert.ok(!(await streamInfo(gateway, "taken")).closed);
  });

  test("continues after a reload only while the new grants allow it", async (t) => {
    const settings = (streams) => `anonymous-grant = ${JSON.stringify({ publish: streams, subscribe: ["*"] })}\n`;
    const config = operatorFile(settings(["kept", "lost"]), t);
    const own = await startClosedGateway(t, {}, ["--config", config]);
    const [kept, lost] = ["kept", "lost"].map((stream) => openUpload({ port: own.port }, stream));
    for (const upload of [kept, lost]) upload.write("0\n");
    for (const stream of ["kept", "lost"]) await reachesHead(own, stream, 1);
    writeFileSync(config, settings(["kept"]));
    own.signal("SIGHUP");
    assertProblem(await lost.answer(), 401, "unauthorized");
    assert.equal((await kept.end("1\n").answer()).json.count, 2);
  });

  test("obeys tokens and the rate limit, and resumes after a shutdown", async (t) => {
    const grants = { revoked: { publish: ["*"] }, limited: { publish: ["limited"] } };
    const hooks = operatorFile("* github a-secret-of-the-webhook\n", t);
    const own = await startClosedGateway(t, grants, ["--publish-rate", "10", "--max-batch", "1", "--webhooks", hooks]);
    const limited = (stream) =>
      openUpload(own, stream, { headers: as("limited") })
        .end(lines(15))
        .answer();
    assertProblem(await limited("other"), 403, "forbidden");
    const signed = openUpload({ port: own.port }, "other", { headers: { "x-hub-signature-256": "sha256=00" } });
    assertProblem(await signed.end("1").answer(), 400, "invalid-parameter");
    const began = performance.now();
    assert.equal((await limited("limited")).json.count, 15);
    assert.ok(performance.now() - began >= 450, "five batches wait for 100 ms each");

    const revoked = openUpload(own, "revoked", { headers: as("revoked") });
    const drained = openUpload(own, "drained", { headers: { ...keyed.headers, "streamld-passes-on": "true" } });
    for (const upload of [revoked, drained]) upload.write("0\n");
    for (const stream of ["revoked", "drained"]) await reachesHead(own, stream, 1);
    own.revoke("revoked");
    assert.equal(assertProblem(await revoked.answer(), 401, "unauthorized").stored.count, 1);
    await own.stop();
    assert.equal(assertProblem(await drained.answer(), 503, "shutting-down").stored.count, 1);
    await own.start();
    assert.deepEqual((await openUpload(own, "drained", keyed).end(lines(2)).answer()).json, {
      stream: "drained",
      count: 2,
      first: 1,
      last: 2,
      skipped: 1,
    });
  });
});
