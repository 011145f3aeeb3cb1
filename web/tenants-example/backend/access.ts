// Memberships, and the tokens that prove them to the gateway.

import { readFileSync } from "node:fs";
import jwt from "jsonwebtoken";
import { isPostgres, type Sql } from "./database.js";
import { HttpError } from "./http_error.js";
import { setting } from "./settings.js";

const secret = readFileSync(setting("JWT_KEY_FILE"));

/** Waits for a removal that is in progress. On SQLite, BEGIN IMMEDIATE has already done so. */
export function membershipsOf(sql: Sql, user: string) {
  return sql<{ tenant: string; role: string }>(
    `SELECT tenant_id AS tenant, role FROM members WHERE user_id = $1
     ORDER BY tenant_id ${isPostgres ? "FOR SHARE" : ""}`,
    user,
  );
}

export async function requireMember(sql: Sql, user: string, tenant: unknown) {
  const membership = (await membershipsOf(sql, user)).find((row) => row.tenant === tenant);
  if (!membership) throw new HttpError(403, "You are not a member of this tenant.");
  return membership;
}

export async function signToken(sql: Sql, user: string) {
  // Read the clock first, so that a removal after the query also revokes this token.
  const iat = Date.now() / 1000;
  const tenants = (await membershipsOf(sql, user)).map(({ tenant }) => tenant);
  return jwt.sign({ sub: user, iat, tenants }, secret, { expiresIn: "15m" });
}

export async function revokeTokens(sql: Sql, user: string) {
  const publish = isPostgres
    ? "SELECT streamld.publish('revocations', $2::jsonb, key => $1)"
    : "INSERT INTO streamld_publish (stream, key, payload) VALUES ('revocations', $1, $2)";
  await sql(publish, user, JSON.stringify({ issuedBefore: (Date.now() + 1) / 1000 }));
}
