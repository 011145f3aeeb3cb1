// engines: sqlite
// builds: quick asan
// http2: yes
//
// TLS that the gateway speaks itself: every transport over it, its files, and ends that are told from cuts.

import assert from "node:assert/strict";
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";
import tls from "node:tls";
import WebSocket from "ws";
import { makeCertificate } from "../../support/certificate.mjs";
import { unhurriedDrain } from "../../support/drain.mjs";
import { Gateway, runToEnd } from "../../support/gateway.mjs";
import { curl, curlLines, run } from "../../support/process.mjs";
import { httpVersion } from "../../support/protocol.mjs";
import { until, within } from "../../support/wait.mjs";

const curlVersion = httpVersion === 1 ? "--http1.1" : "--http2";
const folder = mkdtempSync(join(tmpdir(), "streamld-it-"));
after(() => rmSync(folder, { recursive: true, force: true }));

describe("TLS", () => {
  let gateway;
  let trusted;
  let ca;
  before(async () => {
    const { certificate, key, text } = await makeCertificate(folder);
    ca = text;
    trusted = ["--cacert", certificate, curlVersion];
    gateway = await new Gateway({ args: ["--tls-certificate", certificate, "--tls-key", key, ...unhurriedDrain] }).start();
  });
  after(() => gateway.discard());

  const ask = (path, ...args) => curl(...trusted, ...args, `${gateway.base}${path}`);
  const connect = (options = {}) =>
    new Promise((resolve, reject) => {
      const socket = tls.connect({ host: "127.0.0.1", port: gateway.port, ca, ...options }, () => resolve(socket));
      socket.once("error", reject);
    });

  test("every transport works over it, also with large bodies", async () => {
    assert.match(gateway.base, /^https:/);
    const lines = Array.from({ length: 4000 }, (_, i) => `${JSON.stringify({ n: i + 1, text: "x".repeat(1500) })}\n`).join("");
    const file = join(folder, "lines");
    writeFileSync(file, lines);
    const batch = await ask("/streams/large/events", "-H", "Content-Type: application/x-ndjson", "--data-binary", `@${file}`);
    assert.equal(JSON.parse(batch).last, 4000);
    const all = await ask("/streams/large/events?after=0&limit=4000", "-H", "Accept: application/x-ndjson");
    const events = all.trim().split("\n").map(JSON.parse);
    assert.deepEqual([events.length, events[3999].payload.n, events[3999].payload.text.length], [4000, 4000, 1500]);

    const watching = curlLines(...trusted, "-H", "Accept: text/event-stream", `${gateway.base}/streams/live/events?after=0`);
    const waiting = ask("/streams/live/events?after=0&wait=60");
    const socket = new WebSocket(`${gateway.ws}/replication?stream=live&after=0`, { ca });
    const message = new Promise((resolve, reject) => {
      socket.on("error", reject);
      socket.on("message", (bytes) => {
        const parsed = JSON.parse(bytes);
        if (parsed["@type"] === "ReplicationFrame") resolve(parsed);
      });
    });
    await within(new Promise((resolve) => socket.once("open", resolve)), "the WebSocket");
    await ask("/streams/live/events", "--json", '{"n":1}');
    assert.equal((await within(message, "the frame")).event.payload.n, 1);
    assert.equal(JSON.parse(await waiting).events.length, 1);
    await watching.lines.take((line) => line.startsWith("data:") && line.includes('"n":1'), "the event");
    watching.stop();
    socket.terminate();
  });

  test("its links say https and wss", async () => {
    await ask("/streams/links/events", "--json", "1");
    const head = await ask("/streams/links", "-I");

    assert.match(head, new RegExp(`<wss://127.0.0.1:${gateway.port}/replication>`));
  });

  test("who speaks HTTP in the clear is told what to do", async () => {
    const answer = await curl("-i", `http://127.0.0.1:${gateway.port}/streams`);

    assert.match(answer, /^HTTP\/1.1 400 /);
    assert.match(answer, /https:\/\//);
  });

  test("ALPN prefers HTTP/2, old versions are refused, and sessions are resumed", async () => {
    const first = await connect({ ALPNProtocols: ["http/1.1", "h2"] });
    assert.equal(first.alpnProtocol, "h2");
    const session = await within(new Promise((resolve) => first.once("session", resolve)), "a ticket");
    first.destroy();
    const second = await connect({ session });
    assert.ok(second.isSessionReused());
    second.destroy();
    for (const options of [{ ALPNProtocols: ["spdy/3"] }, { maxVersion: "TLSv1.1", minVersion: "TLSv1", ciphers: "DEFAULT@SECLEVEL=0" }])
      await assert.rejects(connect(options), /alert/i);
    (await connect({ maxVersion: "TLSv1.2" })).destroy();
  });

  test("a client that offers only HTTP/1.0 is served", async () => {
    const socket = await connect({ ALPNProtocols: ["http/1.0"] });
    assert.equal(socket.alpnProtocol, "http/1.0");
    socket.write("GET /healthz HTTP/1.0\r\n\r\n");
    assert.match((await within(socket.toArray(), "the response")).join(""), /^HTTP\/1.1 200 /);
  });

  test("SIGHUP shows a new certificate to who comes, and keeps who is there", async () => {
    const shown = (socket) => socket.getPeerCertificate().fingerprint256;
    const early = await connect();
    const before = shown(early);
    const renewed = await makeCertificate(folder, "renewed");
    copyFileSync(renewed.certificate, join(folder, "server.pem"));
    copyFileSync(renewed.key, join(folder, "server.key"));
    ca = [ca, renewed.text];

    gateway.signal("SIGHUP");

    await until(async () => {
      const late = await connect();
      const after = shown(late);
      late.destroy();
      return after !== before;
    }, "the new certificate");
    early.write("GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n");
    const answer = await within(new Promise((resolve) => early.once("data", resolve)), "an answer");
    assert.match(answer.toString(), /^HTTP\/1.1 200 /);
    early.destroy();
  });

  // Last: it ends the gateway. curl reports an end without close_notify.
  test("the end of a stream is told from a cut", async () => {
    const url = `${gateway.base}/streams/live/events?after=0`;
    const read = (query) => run("curl", ["-sSN", "-k", curlVersion, "-H", "Accept: text/event-stream", url + query]);
    const [reading, aborted] = [read("&disconnect=event"), read("")];
    const count = async () => Number(/^streamld_readers\{transport="sse"\} (\d+)/m.exec(await ask("/metrics", "-k"))?.[1]);
    await until(async () => (await count()) === 2, "the readers");

    gateway.signal("SIGTERM");

    const { code, stdout, stderr } = await reading;
    assert.equal(code, 0, stderr);
    assert.match(stdout, /"n":1/);
    assert.notEqual((await aborted).code, 0);
    await gateway.exited;
  });
});

test("what is wrong with a file is named, and what is not is taken", async () => {
  const { certificate, key, text } = await makeCertificate(folder, "sound");
  const other = await makeCertificate(folder, "other");
  const keyText = readFileSync(key, "utf8");
  const write = (name, content) => {
    writeFileSync(join(folder, name), content);
    return join(folder, name);
  };
  const converted = async (name, ...args) => {
    const { code, stderr } = await run("openssl", [...args, "-out", join(folder, name)]);
    assert.equal(code, 0, stderr);
    return join(folder, name);
  };
  const check = (first, second) => runToEnd(["check", "--tls-certificate", first, ...(second ? ["--tls-key", second] : [])]);

  for (const [first, second, fault] of [
    [join(folder, "none.pem"), key, /--tls-certificate .*none\.pem: No such file/],
    [write("empty.pem", ""), key, /no certificate/],
    [key, key, /no certificate/],
    [write("cut.pem", text.slice(0, 200)), key, /damaged/],
    [await converted("server.der", "x509", "-in", certificate, "-outform", "DER"), key, /is DER.*openssl x509/],
    [certificate, other.key, /does not belong/],
    [write("turned.pem", other.text + text), key, /must come first/],
    [certificate, certificate, /no private key/],
    [certificate, await converted("locked.key", "pkey", "-in", key, "-aes256", "-passout", "pass:secret"), /encrypted.*openssl pkey/],
    [certificate, await converted("key.der", "pkey", "-in", key, "-outform", "DER"), /is DER.*openssl pkey/],
  ]) {
    const { code, stderr } = await check(first, second);
    assert.equal(code, 2, `${first} ${second}`);
    assert.match(stderr, fault);
  }
  const windows = (content) => `\ufeff${content.replaceAll("\n", "\r\n")}`;
  for (const [first, second] of [
    [write("windows.pem", windows(text)), write("windows.key", windows(keyText))],
    [write("chain.pem", text + other.text), key],
    [write("both.pem", keyText + text)],
  ]) {
    const { code, stderr } = await check(first, second);
    assert.equal(code, 0, stderr);
  }
});
