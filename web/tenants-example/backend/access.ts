// Memberships, and the tokens that prove them to the gateway.

import { readFileSync } from "node:fs";
import querystring from "node:querystring";
import jwt from "jsonwebtoken";
import { isPostgres, type Sql } from "./database.ts";
import { HttpError } from "./http_error.ts";
import { setting } from "./settings.ts";

const secret = readFileSync(setting("JWT_KEY_FILE"));

/** Waits for a removal that is in progress. On SQLite, BEGIN IMMEDIATE has already done so. */
function membershipsOf(sql: Sql, user: string) {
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

export async function requireAdmin(sql: Sql, user: string, tenant: string) {
  const { role } = await requireMember(sql, user, tenant);
  if (role !== "admin") throw new HttpError(403, "Only an admin can add or remove members.");
}

/** `names` are the streams that the page has open. The user controls them. */
export async function signToken(sql: Sql, user: string, names: string[]) {
  // Read the clock first, so that a removal after the query also revokes this token.
  const iat = Date.now() / 1000;
  const tenants = (await membershipsOf(sql, user)).map(({ tenant }) => tenant);
  const orders = await permittedOrders(sql, tenants, names);
  return jwt.sign({ sub: user, iat, tenants, orders }, secret, { expiresIn: "2m" });
}

/** A token has no room for all orders, so it lists only those whose items the page has open. */
async function permittedOrders(sql: Sql, tenants: string[], names: string[]) {
  const select = "SELECT id, tenant_id FROM orders WHERE id = $1";
  const permitted = [];
  for (const name of names.filter((name) => name.startsWith("items."))) {
    const id = querystring.unescape(name.slice("items.".length));
    const [order] = await sql<{ id: string; tenant_id: string }>(select, id);
    if (order && tenants.includes(order.tenant_id)) permitted.push(order.id);
  }
  return permitted;
}

export async function revokeTokens(sql: Sql, user: string) {
  // Only the user's last entry counts, so entries must commit in the order of their times.
  if (isPostgres) await sql("SELECT pg_advisory_xact_lock(hashtext($1))", user);
  const publish = isPostgres
    ? "SELECT streamld.publish('revocations', $2::jsonb, key => $1)"
    : "INSERT INTO streamld_publish (stream, key, payload) VALUES ('revocations', $1, $2)";
  await sql(publish, user, JSON.stringify({ issuedBefore: (Date.now() + 1) / 1000 }));
}
