// A gateway that terminates TLS itself.

import { dirname } from "node:path";
import { makeCertificate } from "./certificate.mjs";
import { operatorFile } from "./credentials.mjs";
import { startGateway } from "./gateway.mjs";

/** The result also has `certificate`, the path of its self-signed certificate, and `ca`, the text of that file. */
export async function startTlsGateway(t, args = []) {
  const { certificate, key, text } = await makeCertificate(dirname(operatorFile("", t)));
  const gateway = await startGateway(t, { args: ["--tls-certificate", certificate, "--tls-key", key, ...args] });
  return Object.assign(gateway, { certificate, ca: text });
}
