// engines: sqlite
// builds: release
// tools: proxies
// load: long
//
// Behind docker/nginx.conf the gateway keeps all of StreamLD, HTTP/2 included.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { checks } from "../conformance/checks.mjs";
import { asText, examine } from "../conformance/run.mjs";
import { startGateway } from "../support/gateway.mjs";
import { freePort } from "../support/port.mjs";
import { shippedNginx } from "../support/proxies.mjs";

test("every check passes through nginx", async (t) => {
  const port = await freePort();
  const nginx = await shippedNginx(t, [{ port }]);
  const url = `https://127.0.0.1:${nginx.tlsPort}`;
  await startGateway(t, { args: ["--listen", `127.0.0.1:${port}`, "--public-url", url] });
  const report = await examine(url, { ca: readFileSync(`${nginx.folder}/tls/certificate.pem`) });
  assert.equal(report.counts.pass, checks.length, asText(report));
});
