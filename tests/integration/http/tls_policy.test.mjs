// engines: sqlite
// builds: broad asan
//
// The gateway's TLS beside other sites, and under the system's OpenSSL configuration.

import assert from "node:assert/strict";
import { once } from "node:events";
import { dirname } from "node:path";
import { test } from "node:test";
import { connect } from "node:tls";
import { makeCertificate } from "../../support/certificate.mjs";
import { operatorFile } from "../../support/credentials.mjs";
import { startGateway } from "../../support/gateway.mjs";
import { curl } from "../../support/process.mjs";

async function startWithCertificate(t, { args = [], shell, names }) {
  const { certificate, key } = await makeCertificate(dirname(operatorFile("", t)), "server", names);
  return startGateway(t, { args: ["--tls-certificate", certificate, "--tls-key", key, ...args], shell });
}

const withPolicy = (t, line) => {
  const file = operatorFile(`openssl_conf = init\n[init]\nssl_conf = ssl\n[ssl]\nsystem_default = policy\n[policy]\n${line}\n`, t);
  return startWithCertificate(t, { shell: `OPENSSL_CONF='${file}'` });
};

async function accepts(gateway, options) {
  const socket = connect({ host: "127.0.0.1", port: gateway.port, rejectUnauthorized: false, ...options });
  const isAccepted = await once(socket, "secureConnect").then(Boolean, () => false);
  socket.destroy();
  return isAccepted;
}

test("MinProtocol in openssl.cnf is not lowered", async (t) => {
  const gateway = await withPolicy(t, "MinProtocol = TLSv1.3");

  assert.equal(await accepts(gateway, { maxVersion: "TLSv1.2" }), false);
  assert.equal(await accepts(gateway, { minVersion: "TLSv1.3" }), true);
});

test("a cipher must be allowed by both openssl.cnf and the gateway", async (t) => {
  const gateway = await withPolicy(t, "CipherString = DEFAULT:!CHACHA20");
  const acceptsCipher = (name) => accepts(gateway, { maxVersion: "TLSv1.2", ciphers: `ECDHE-ECDSA-${name}` });

  assert.deepEqual(await Promise.all(["AES128-GCM-SHA256", "CHACHA20-POLY1305", "AES128-SHA256"].map(acceptsCipher)), [true, false, false]);
});

test("only a request that a browser has coalesced onto the gateway's HTTP/2 connection gets 421", async (t) => {
  const gateway = await startWithCertificate(t, {
    names: "DNS:*.shop.example",
    args: ["--public-url", "https://events.shop.example", "--insecure-open"],
  });
  const status = (version, serverName, host) =>
    curl(
      "-k",
      version,
      "-o",
      "/dev/null",
      "-w",
      "%{http_code}",
      "--noproxy",
      "*",
      "--connect-to",
      `::127.0.0.1:${gateway.port}`,
      "-H",
      `Host: ${host}`,
      `https://${serverName}/healthz`,
    );

  assert.equal(await status("--http2", "events.shop.example", "www.shop.example"), "421");
  assert.equal(await status("--http2", "events.shop.example", "WWW.shop.example:443"), "421");
  assert.equal(await status("--http2", "events.shop.example", "EVENTS.shop.example:443"), "200");
  assert.equal(await status("--http1.1", "events.shop.example", "www.shop.example"), "200");
  assert.equal(await status("--http2", "events.shop.example", "app.other.example"), "200", "a proxy forwards its own Host");
  assert.equal(await status("--http2", "internal.shop.example", "www.shop.example"), "200", "a proxy uses an internal name");
});
