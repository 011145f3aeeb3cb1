// engines: sqlite
// builds: broad asan
//
// How a mirror finds, reaches and loses its upstream.

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { test } from "node:test";
import { makeCertificate } from "../../support/certificate.mjs";
import { startClosedGateway } from "../../support/closed_gateway.mjs";
import { as, operatorFile, tokenOf } from "../../support/credentials.mjs";
import { runToEnd, startGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, fill, publish } from "../../support/http.mjs";
import { level, logs, oftenSurveyed, ready, shows, startAgain, startMirror } from "../../support/mirrors.mjs";
import { CutProxy } from "../../support/proxy.mjs";

test("it starts without its upstream, and gives up a connection that has gone silent", async (t) => {
  const origin = await startGateway(t);
  const proxy = await CutProxy.open(t, origin);
  await origin.stop();
  const edge = await startMirror(t, proxy, [...oftenSurveyed, "--mirror-timeout", "1s"]);
  await logs(edge, /not copying/);
  assertProblem(await call(edge, "GET", "/readyz"), 503, "store-unavailable");
  await startAgain(origin);
  await ready(edge);
  await shows(edge, "connected", 1);

  proxy.goSilent();
  await publish(origin, "s", 1);
  await shows(edge, "connected", 0);
  proxy.speakAgain();

  await level(edge, origin);
});

test("it takes a new token from its file, and gets only what that may read", async (t) => {
  const origin = await startClosedGateway(t, { edge: { subscribe: ["open"] } });
  for (const stream of ["open", "secret"]) await fill(origin, stream, 2);
  const file = operatorFile("outdated", t);
  const edge = await startMirror(t, origin, [...oftenSurveyed, "--mirror-token-file", file]);
  await logs(edge, /401: --mirror-token-file/);

  writeFileSync(file, `\ufeff${tokenOf("edge")}\r\n`);
  await level(edge, origin, "open");
  for (const stream of ["secret", "open"]) await publish(origin, stream, 3);

  await level(edge, origin, "open");
  assert.equal((await call(edge, "GET", at("secret"))).status, 404);
  const ask = (question) => call(origin, "POST", "/streamld/mirror", { headers: as("edge"), body: JSON.stringify(question) });
  assert.deepEqual(JSON.parse((await ask({ match: ["*"], cursors: { secret: 0 } })).text).streams, [{ stream: "secret", head: 0 }]);
  for (const length of [3, 512]) {
    const names = Array.from({ length: 500 }, (_, i) => `${i}`.padStart(length, "s"));
    assert.equal((await ask({ match: names.slice(0, 100), cursors: Object.fromEntries(names.map((name) => [name, 0])) })).status, 200);
  }
  assertProblem(await ask({ match: ["*"], unknown: Array(400_000).fill(0) }), 400, "invalid-payload");
  for (const wrong of [[], { match: [] }, { match: ["*"], cursors: { s: -1 } }, { match: ["*"], position: "x" }, { match: ["*"], list: 1 }])
    assertProblem(await ask(wrong), 400, "invalid-payload");
});

test("it warns about a token that matches nothing, and keeps what the token no longer covers", async (t) => {
  const origin = await startClosedGateway(t, { news: { subscribe: ["news.*"] }, europe: { subscribe: ["*.eu"] }, all: { subscribe: ["*"] } });
  for (const stream of ["orders.eu", "orders.us", "bills.us"]) await fill(origin, stream, 2);
  const file = operatorFile(tokenOf("news"), t);
  const patterns = ["--mirror-stream", "orders.*", "--mirror-stream", "bills.*"];
  const edge = await startMirror(t, origin, [...oftenSurveyed, ...patterns, "--mirror-token-file", file]);
  await logs(edge, /not copying.*the token may not read any stream/);
  assert.equal((await call(edge, "GET", "/readyz")).status, 503);

  writeFileSync(file, tokenOf("all"));
  await level(edge, origin);
  await edge.stop();
  writeFileSync(file, tokenOf("europe"));
  await edge.start();

  await logs(edge, /no matching stream that the token may read.*pattern=\S*bills/);
  await shows(edge, "refused_streams", 2);
  assert.doesNotMatch(edge.stderr, /pattern=\S*orders/);
  await level(edge, origin, "", { ignoresStaleness: true });
});

test("`streamld mirror wss://...` trusts the certificate that it is given", async (t) => {
  const { certificate, key } = await makeCertificate(dirname(operatorFile("", t)));
  const origin = await startGateway(t);
  for (const stream of ["orders.eu", "other"]) await fill(origin, stream, 2);
  await origin.stop();
  await origin.start("--tls-certificate", certificate, "--tls-key", key);
  const command = { command: "mirror", args: [`${origin.ws}/replication`, "--stream", "orders.*"] };
  const edge = await startGateway(t, command);
  await logs(edge, /cannot verify the TLS certificate.*--mirror-ca/);
  await edge.stop();

  await edge.start("--ca", certificate);

  await shows(edge, "events_total", 2);
});

test("two gateways may mirror each other's streams, but not the same ones", async (t) => {
  const one = await startGateway(t);
  const other = await startMirror(t, one, [...oftenSurveyed, "--mirror-stream", "a.*"]);
  const mirrorBack = async (pattern) => {
    await one.stop();
    await one.start("--listen", `127.0.0.1:${one.port}`, "--mirror", other.base, "--mirror-stream", pattern, ...oftenSurveyed);
  };

  await mirrorBack("*");
  await logs(one, /mirrors itself/);
  await mirrorBack("b.*");
  await publish(one, "a.1", 1);
  await publish(other, "b.1", 1);

  await level(one, other);
});

test("wrong settings are named before anything starts", async (t) => {
  const check = ["check", "--mirror", "http://127.0.0.1:1"];
  for (const [args, words] of [
    [["mirror", "--stream", "s"], /first argument must be the URL/],
    [["check", "--mirror", "127.0.0.1:1"], /must start with https/],
    [["check", "--mirror", "ws://127.0.0.1:1/replication?stream=s"], /no query/],
    [["check", "--mirror-stream", "s"], /requires --mirror/],
    [[...check, "--mirror-token-file", operatorFile(Buffer.from("\ufefftoken", "utf16le"), t)], /UTF-16/],
    [[...check, "--mirror-ca", `${operatorFile("", t)}.none`], /cannot be read/],
  ]) {
    const { code, stderr } = await runToEnd(args);
    assert.equal(code, 2, stderr);
    assert.match(stderr, words);
  }
});
