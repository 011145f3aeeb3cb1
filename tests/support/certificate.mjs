// A certificate for localhost, made by openssl, as an operator would.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { run } from "./process.mjs";

/** Writes NAME.pem and NAME.key into the folder; returns their paths and the certificate's text. */
export async function makeCertificate(folder, name = "server", hosts = "DNS:localhost,IP:127.0.0.1") {
  const [certificate, key] = [join(folder, `${name}.pem`), join(folder, `${name}.key`)];
  const names = `subjectAltName=${hosts}`;
  const curve = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes"];
  const args = ["req", "-x509", ...curve, "-days", "2", "-subj", "/CN=localhost", "-addext", names, "-keyout", key, "-out", certificate];
  const { code, stderr } = await run("openssl", args);
  assert.equal(code, 0, stderr);
  return { certificate, key, text: readFileSync(certificate, "utf8") };
}
