// The JWTs of the workloads with authentication. They are signed with HS256 and carry their own grants.

import { createHmac } from "node:crypto";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";

/** Where a server that requires tokens has its secret. */
export const secretFile = (dir) => join(dir, "jwt.key");

const encode = (value) => Buffer.from(JSON.stringify(value)).toString("base64url");

const exp = Math.floor(Date.now() / 1000) + 24 * 3600;

export function sign(secret, sub, grant) {
  const content = `${encode({ alg: "HS256", typ: "JWT" })}.${encode({ sub, exp, streamld: grant })}`;
  return `${content}.${createHmac("sha256", secret).update(content).digest("base64url")}`;
}

/** Writes the file for `streamld_bench streams --tokens`: a token for each subscriber, and then the publishers' token. */
export async function writeTokens(dir, prefix, streams) {
  const secret = await readFile(secretFile(dir));
  const subscribers = Array.from({ length: streams }, (_, user) => sign(secret, String(user), { subscribe: [`${prefix}${user}`] }));
  const path = join(dir, "tokens");
  await writeFile(path, [...subscribers, sign(secret, "backend", { publish: [`${prefix}*`] })].join("\n"));
  return path;
}
