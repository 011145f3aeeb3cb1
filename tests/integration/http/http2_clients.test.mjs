// engines: sqlite
// builds: broad asan
// tools: nghttp
// http2: yes
//
// curl, nghttp and Node's http2 module use the gateway over HTTP/2, on each kind of listener.

import assert from "node:assert/strict";
import { once } from "node:events";
import http2 from "node:http2";
import { json } from "node:stream/consumers";
import { test } from "node:test";
import { everything } from "../../support/closed_gateway.mjs";
import { as, operatorFile, tokenLines } from "../../support/credentials.mjs";
import { program, runToEnd, startGateway } from "../../support/gateway.mjs";
import { assertProblem, assertSequences, at, call, publish, readAll } from "../../support/http.mjs";
import { metric } from "../../support/metrics.mjs";
import { curl, curlLines, run } from "../../support/process.mjs";
import { httpVersion, overHttp } from "../../support/protocol.mjs";
import { EventStream, openSse } from "../../support/sse.mjs";
import { startTlsGateway } from "../../support/tls_gateway.mjs";
import { needsCommand } from "../../support/tools.mjs";
import { openUpload, pipeInto, reachesHead } from "../../support/upload.mjs";
import { until, within } from "../../support/wait.mjs";

const printStatus = ["--write-out", "%{http_version} %{http_code}"];
const withToken = ["-H", `authorization: ${as("tester").authorization}`];
const ndjson = "application/x-ndjson";
/** 2 MB, which exceeds the initial flow control windows. */
const largeBatch = `"${"x".repeat(20_000)}"\n`.repeat(100);
const parseLines = (text) => text.trimEnd().split("\n").map(JSON.parse);

async function checkCurl(t, base, options) {
  const url = (stream, query = "") => base + at(`${t.name} ${stream}`, `/events${query}`);
  const authorized = [...options, ...withToken];

  await t.test("publishes and reads a large batch", async () => {
    const file = operatorFile(largeBatch, t);
    assert.match(await curl(...authorized, ...printStatus, "-H", `content-type: ${ndjson}`, "--data-binary", `@${file}`, url("batch")), /2 201$/);
    assertSequences(parseLines(await curl(...authorized, "-H", `accept: ${ndjson}`, url("batch"))), 1, 100);
    assert.match(await curl(...authorized, "--head", url("batch")), /^HTTP\/2 200/);
  });

  await t.test("streams lines from -T - to an SSE subscriber", async () => {
    const reader = curlLines(...authorized, "-H", "accept: text/event-stream", url("live", "?after=0"));
    t.after(reader.stop);
    const writer = pipeInto(t, "curl", "-sS", ...authorized, ...printStatus, "-T", "-", url("live", "?each=line"));
    for (const word of ["first", "second"]) {
      writer.stdin.write(`${word}\n`);
      await reader.lines.take((line) => line.includes(`"payload":"${word}"`), `the ${word} line`);
    }
    writer.stdin.end();
    assert.match(await writer.output(), /"count":2,.*2 201$/s);
  });

  await t.test("shows a refusal that arrives while it sends a large body", async () => {
    const input = Buffer.alloc(20 << 20, "1");
    for (const upload of [
      ["--data-binary", "@-"],
      ["-X", "POST", "-T", "-"],
    ]) {
      for (const [args, expected] of [
        [authorized, /too-large.*2 413$/s],
        [options, /unauthorized.*2 401$/s],
      ]) {
        const { code, stdout, stderr } = await run("curl", ["-sS", ...args, ...printStatus, ...upload, url("refused")], { input });
        assert.equal(code, 0, `${upload} ${expected}: ${stderr}`);
        assert.match(stdout, expected);
      }
    }
  });
}

async function checkNghttp(t, { base }) {
  const nghttp = async (...args) => {
    const { code, stdout, stderr } = await run("nghttp", ["--no-verify-peer", ...withToken, ...args, base + at("nghttp", "/events")]);
    assert.deepEqual([code, stderr], [0, ""]);
    return stdout;
  };
  const upload = ["--data", operatorFile(largeBatch, t), "--expect-continue", "--padding=100", "--trailer", "x-checksum: none"];
  assert.equal(JSON.parse(await nghttp("-H", `content-type: ${ndjson}`, ...upload)).last, 100);
  const smallWindows = ["--window-bits=12", "--connection-window-bits=14"];
  assertSequences(parseLines(await nghttp("-H", `accept: ${ndjson}`, "--continuation", ...smallWindows)), 1, 100);
}

async function checkNode(t, { base, ca }) {
  const session = http2.connect(base, { ca });
  t.after(() => session.destroy());
  const request = (headers) => session.request({ ":path": at("node", "/events"), ...as("tester"), ...headers });
  const streams = Array.from({ length: 150 }, () => request({ accept: "text/event-stream" }));
  const readers = streams.map((stream) => new EventStream(stream));
  for (const reader of readers) await reader.named("position");

  const cancelled = streams.pop();
  readers.pop();
  cancelled.close(http2.constants.NGHTTP2_CANCEL);
  await within(once(cancelled, "close"), "the cancellation");
  assert.equal((await within(json(request({ ":method": "POST" }).end("7")), "the publish")).sequence, 1);
  for (const reader of readers) assert.equal((await reader.message()).frame.event.payload, 7);
}

test("HTTP/2 clients", async (suite) => {
  const args = ["--tokens", operatorFile(tokenLines({ tester: everything }), suite)];
  const [plain, secure] = await Promise.all([startGateway(suite, { args, unixSocket: true }), startTlsGateway(suite, args)]);
  plain.headers = as("tester");

  await suite.test("the shared clients of the tests use the version of the run, and share an HTTP/2 connection", async () => {
    const reader = await openSse(plain, at("shared", "/events"), { headers: plain.headers });
    const upload = openUpload(plain, "shared");
    upload.write("1\n");
    await reader.message();
    const counts = [await metric(plain, "streamld_http2_connections"), await metric(plain, "streamld_http2_streams")];
    assert.deepEqual(counts, httpVersion === 2 ? [1, 3] : [0, 0]);
    reader.close();
    upload.destroy();
  });

  await suite.test("curl over TLS", (t) => checkCurl(t, secure.base, ["--http2", "--cacert", secure.certificate]));
  await suite.test("curl on a plain port", (t) => checkCurl(t, plain.base, ["--http2-prior-knowledge"]));
  await suite.test("curl on a Unix socket", (t) => checkCurl(t, "http://localhost", ["--http2-prior-knowledge", "--unix-socket", plain.socketPath]));
  for (const [name, gateway] of Object.entries({ "over TLS": secure, "on a plain port": plain })) {
    await suite.test(`nghttp ${name}`, { skip: needsCommand("nghttp", "--version") }, (t) => checkNghttp(t, gateway));
    await suite.test(`Node ${name}`, (t) => checkNode(t, gateway));
  }

  await suite.test("a request to upgrade to h2c is served over HTTP/1.1", async () => {
    assert.match(await curl("--http2", ...withToken, ...printStatus, "--json", "1", plain.base + at("upgrade", "/events")), /1\.1 201$/);
  });

  await suite.test("the WebSocket endpoint asks for HTTP/1.1", async () => {
    assertProblem(await call(overHttp(2, plain), "GET", "/replication"), 426, "upgrade-required");
  });

  await suite.test("a reset upload neither stores its unfinished line nor closes its stream", async () => {
    const upload = openUpload(overHttp(2, plain), "reset", { query: "&close=true" });
    upload.write("1\n2");
    await reachesHead(plain, "reset", 1);
    upload.destroy();
    await until(async () => (await metric(overHttp(1, plain), "streamld_http2_streams")) === 0, "the end of the upload");
    await publish(plain, "reset", "3");
    assert.deepEqual(
      (await readAll(plain, "reset")).map((event) => event.payload),
      [1, 3],
    );
  });
});

test("--http2 determines the version that clients get, and streamld doctor reports it", { concurrency: true }, async (suite) => {
  const diagnose = async (...args) => {
    const { code, stdout } = await runToEnd(["doctor", ...args, "--json"]);
    assert.equal(code, 0, stdout);
    return JSON.stringify(JSON.parse(stdout).findings.find(({ check }) => check === "http-version"));
  };
  const check = (setting) =>
    suite.test(setting, async (t) => {
      const isOn = setting === "on";
      const args = ["--http2", setting, "--heartbeat", "1s"];
      const [plain, secure] = await Promise.all([startGateway(t, { args }), startTlsGateway(t, args)]);
      assert.match(await curl("--http2", "--cacert", secure.certificate, ...printStatus, `${secure.base}/healthz`), isOn ? /2 200$/ : /1\.1 200$/);
      if (!isOn) await assert.rejects(call(overHttp(2, plain), "GET", "/healthz"), /aborted/);

      const [withoutTls, withTls] = await Promise.all([diagnose(plain.base), diagnose(secure.base, "--ca", secure.certificate)]);
      assert.match(withoutTls, isOn ? /HTTP\/2 is available to proxies/ : /only HTTP\/1\.1 is available/);
      assert.match(withTls, isOn ? /HTTP\/2 is available, so browser/ : /does not offer HTTP\/2/);
    });
  await Promise.all(["on", "off"].map(check));
});

test("the HTTP/2 settings have environment variables", async () => {
  for (const variable of ["STREAMLD_HTTP2", "STREAMLD_MAX_HTTP2_STREAMS"]) {
    const { stderr } = await run("env", [`${variable}=banana`, program, "check"]);
    assert.match(stderr, new RegExp(`${variable}.* must be`));
  }
});
