// What an operator and an issuer of tokens make: files of tokens and keys, and JWTs; and what a refusal must say.

import assert from "node:assert/strict";
import { constants, createHmac, sign } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after } from "node:test";
import { assertProblem } from "./http.mjs";

/** Stands in every static token of these tests, so that one search finds any of them. */
export const secretPart = "5f0c9a7e31d2b846";

/** The static token of a role. */
export const tokenOf = (role) => `${role}.${secretPart}`;

/** The header that shows a token. */
export const bearer = (token) => ({ authorization: `Bearer ${token}` });

/** The header that shows a role's token. */
export const as = (role) => bearer(tokenOf(role));

/** The text of a --tokens file for {role: grant}. */
export const tokenLines = (grants) =>
  Object.entries(grants)
    .map(([role, grant]) => `${tokenOf(role)} ${JSON.stringify(grant)}\n`)
    .join("");

/** A file with that text. It goes at the end of the test `t`, or else of the `describe`. */
export function operatorFile(text, t = { after }) {
  const dir = mkdtempSync(join(tmpdir(), "streamld-it-"));
  t.after(() => rmSync(dir, { recursive: true, force: true }));
  const path = join(dir, "credentials");
  writeFileSync(path, text);
  return path;
}

const signatures = {
  HS256: (key, text) => createHmac("sha256", key).update(text).digest(),
  EdDSA: (key, text) => sign(null, text, key),
};
for (const bits of [256, 384, 512]) {
  const pss = { padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: bits / 8 };
  signatures[`RS${bits}`] = (key, text) => sign(`sha${bits}`, text, key);
  signatures[`PS${bits}`] = (key, text) => sign(`sha${bits}`, text, { key, ...pss });
  signatures[`ES${bits}`] = (key, text) => sign(`sha${bits}`, text, { key, dsaEncoding: "ieee-p1363" });
}

export const encoded = (value) => Buffer.from(typeof value === "string" ? value : JSON.stringify(value)).toString("base64url");

/** A token signed as `algorithm` says. Its header may claim something else. */
export function jwt(algorithm, key, claims, header = {}) {
  const text = `${encoded({ alg: algorithm, typ: "JWT", ...header })}.${encoded(claims)}`;
  return `${text}.${signatures[algorithm](key, Buffer.from(text)).toString("base64url")}`;
}

/** The time that many seconds from now as a JWT writes it, rounded up. */
export const dateIn = (seconds) => Math.ceil(Date.now() / 1000) + seconds;

/** A time that a test waits for, and before which even a busy machine has used a token. */
export const dateSoon = () => dateIn(8);

/** The 401 of a request that showed nothing (RFC 6750, 3: no error code then). */
export function assertAsksForToken(answer, message = "") {
  assertProblem(answer, 401, "unauthorized", message);
  assert.match(answer.headers["www-authenticate"] ?? "", /^Bearer realm="streamld"$/, message);
}

/** The 401 of a request whose token is not valid. */
export function assertRefusesToken(answer, message = "") {
  assertProblem(answer, 401, "unauthorized", message);
  assert.match(answer.headers["www-authenticate"] ?? "", /^Bearer realm="streamld", error="invalid_token", error_description="[^"]+"$/, message);
}

/** The 403 of a request whose token is valid and does not grant enough. */
export function assertWantsMoreRights(answer, message = "") {
  assertProblem(answer, 403, "forbidden", message);
  assert.match(answer.headers["www-authenticate"] ?? "", /^Bearer realm="streamld", error="insufficient_scope", error_description="[^"]+"$/, message);
}
