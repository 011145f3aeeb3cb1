// engines: sqlite
// builds: broad asan tsan
// load: light
//
// Certificates and public JWT keys are reloaded when their files change, and doubtful certificates are reported.

import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { copyFileSync, mkdirSync, readFileSync, renameSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { describe, test } from "node:test";
import tls from "node:tls";
import { as, bearer, jwt, operatorFile, tokenLines } from "../../support/credentials.mjs";
import { runToEnd, startGateway } from "../../support/gateway.mjs";
import { call } from "../../support/http.mjs";
import { signingKey } from "../../support/key_server.mjs";
import { curl, run } from "../../support/process.mjs";
import { until } from "../../support/wait.mjs";

const logged = (gateway, pattern) => until(() => pattern.test(gateway.stderr), `a log line like ${pattern}`);
const tlsOptions = (folder, file = "fullchain.pem") => ["--tls-certificate", join(folder, file), "--tls-key", join(folder, "key.pem")];

/** Creates a certificate authority. Its `issue(name, fromDay, untilDay)` returns a folder like that of an ACME client. */
async function certificateAuthority(t) {
  const root = dirname(operatorFile("", t));
  const openssl = async (words) => {
    const { code, stderr } = await run("env", ["-C", root, "openssl", ...words.split(" ")]);
    assert.equal(code, 0, stderr);
  };
  const newKey = "-newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes";
  const day = (offset) => new Date(Date.now() + offset * 86_400_000).toISOString().replace(/[-:T]|\.\d+/g, "");
  const policy = "[ca]\ndefault_ca=d\n[d]\ndatabase=credentials\nrand_serial=yes\nnew_certs_dir=.\ndefault_md=sha256\npolicy=p\n[p]\nCN=supplied\n";
  writeFileSync(join(root, "ca.conf"), policy);
  const sign = async (name, issuer, fromDay, untilDay) => {
    mkdirSync(join(root, name));
    await openssl(`req -new ${newKey} -subj /CN=${name} -keyout ${name}/key.pem -out request`);
    const dates = `-startdate ${day(fromDay)} -enddate ${day(untilDay)}`;
    await openssl(`ca -batch -notext -config ca.conf ${issuer} -keyfile ca/key.pem -in request -out ${name}/cert.pem ${dates}`);
    return join(root, name);
  };
  await sign("ca", "-selfsign", -400, 400);
  const issue = async (name, fromDay = -1, untilDay = 89) => {
    const folder = await sign(name, "-cert ca/cert.pem", fromDay, untilDay);
    writeFileSync(join(folder, "fullchain.pem"), [folder, join(root, "ca")].map((one) => readFileSync(join(one, "cert.pem"))).join(""));
    return folder;
  };
  return { root, issue };
}

async function servedName(gateway) {
  const socket = tls.connect({ host: "127.0.0.1", port: gateway.port, rejectUnauthorized: false });
  await once(socket, "secureConnect");
  const { subject } = new X509Certificate(socket.getPeerCertificate().raw);
  await once(socket.resume().end(), "close");
  return subject.replace("CN=", "");
}

describe("files that change", { concurrency: 4 }, () => {
  test("a renewed certificate is used after Kubernetes swaps the link above its files", async (t) => {
    const { root, issue } = await certificateAuthority(t);
    symlinkSync(await issue("first"), join(root, "..data"));
    for (const file of ["fullchain.pem", "key.pem"]) symlinkSync(join("..data", file), join(root, file));
    const gateway = await startGateway(t, { args: tlsOptions(root) });

    symlinkSync(await issue("second"), join(root, "..next"));
    renameSync(join(root, "..next"), join(root, "..data"));

    await logged(gateway, /reloaded the TLS certificate/);
    assert.equal(await servedName(gateway), "second");
    assert.doesNotMatch(gateway.stderr, /warning|error/);
  });

  test("a valid certificate stays in use until the new files fit together and are valid", async (t) => {
    const { issue } = await certificateAuthority(t);
    const [live, expired, renewed] = [await issue("first"), await issue("expired", -90, -1), await issue("renewed")];
    const gateway = await startGateway(t, { args: tlsOptions(live) });
    const install = (from, ...files) => {
      for (const file of files) copyFileSync(join(from, file), join(live, file));
    };

    install(expired, "fullchain.pem");
    await logged(gateway, /cannot reload the TLS certificate.*the key does not belong/);
    install(expired, "key.pem");
    await logged(gateway, /cannot reload the TLS certificate after a file changed.*expired at/);
    gateway.signal("SIGHUP");
    await logged(gateway, /cannot reload the TLS certificate; .*expired at/);
    assert.equal(await servedName(gateway), "first");

    install(renewed, "fullchain.pem", "key.pem");
    await logged(gateway, /reloaded the TLS certificate/);
    assert.equal(await servedName(gateway), "renewed");
  });

  test("a certificate that SIGHUP refuses as too new is loaded once it is valid", async (t) => {
    const { issue } = await certificateAuthority(t);
    const live = await issue("first");
    const gateway = await startGateway(t, { args: tlsOptions(live) });
    const early = await issue("early", 5 / 86_400);

    for (const file of ["fullchain.pem", "key.pem"]) copyFileSync(join(early, file), join(live, file));
    gateway.signal("SIGHUP");

    await until(async () => (await servedName(gateway)) === "early", "the new certificate");
  });

  test("streamld check warns about the dates and the chain of a certificate", async (t) => {
    const { root, issue } = await certificateAuthority(t);
    const warnings = async (folder, file) => (await runToEnd(["check", "--store", `sqlite:${root}/a.db`, ...tlsOptions(folder, file)])).stderr;
    const good = await issue("good");

    assert.equal(await warnings(good), "");
    assert.equal(await warnings(await issue("short-lived", -2, 4)), "");
    assert.match(await warnings(good, "cert.pem"), /the chain is incomplete/);
    assert.match(await warnings(await issue("old", -90, -1)), /expired at .*, so clients reject it/);
    assert.match(await warnings(await issue("aging", -80, 10)), /expires at .*; renew it/);
    assert.match(await warnings(await issue("early", 1, 90)), /is not valid until/);
  });

  test("a failed handshake is logged and counted", async (t) => {
    const { issue } = await certificateAuthority(t);
    const gateway = await startGateway(t, { args: tlsOptions(await issue("one"), "cert.pem") });

    assert.equal((await run("curl", ["--silent", `${gateway.base}/healthz`])).code, 60);

    await logged(gateway, /the chain is incomplete[\s\S]*a TLS handshake failed: .*unknown ca/);
    assert.match(await curl("--insecure", `${gateway.base}/metrics`), /^streamld_tls_handshake_failures_total 1$/m);
  });

  test("public keys are reloaded, but tokens and secrets wait for SIGHUP", async (t) => {
    const [first, second] = [signingKey("first"), signingKey("second")];
    const [streamld, secret] = [{ subscribe: ["*"] }, "a secret of 32 bytes and no less"];
    const [keys, tokens] = [operatorFile(JSON.stringify(first.jwk), t), operatorFile(tokenLines({ old: streamld }), t)];
    const gateway = await startGateway(t, { args: ["--jwt-keys", keys, "--tokens", tokens] });
    const credentials = [first.sign({ streamld }), second.sign({ streamld }), jwt("HS256", secret, { streamld })].map(bearer);
    const statuses = () =>
      Promise.all([...credentials, as("old")].map(async (headers) => (await call(gateway, "GET", "/streams", { headers })).status));
    assert.deepEqual(await statuses(), [200, 401, 401, 200]);

    writeFileSync(tokens, "# Nobody.\n");
    writeFileSync(keys, second.publicKey.export({ type: "spki", format: "pem" }));
    await logged(gateway, /reloaded the JWT keys/);
    assert.deepEqual(await statuses(), [401, 200, 401, 200]);

    writeFileSync(keys, secret);
    await logged(gateway, /contains a shared secret, which requires SIGHUP/);
    assert.deepEqual(await statuses(), [401, 200, 401, 200]);
    gateway.signal("SIGHUP");
    await logged(gateway, /credentials reloaded/);
    assert.deepEqual(await statuses(), [401, 401, 200, 401]);
  });
});
