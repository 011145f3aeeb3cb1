// The routes that the page calls. They only change tables, and the captures publish the changes.

import { Router } from "express";
import { requireAdmin, requireMember, revokeTokens, signToken } from "./access.ts";
import { transaction } from "./database.ts";
import { HttpError } from "./http_error.ts";
import { logIn, logOut, userOf } from "./login.ts";
import { setting } from "./settings.ts";

export const api = Router();

api.post("/login", (request, response) => {
  response.json(logIn(request.body?.user));
});

api.post("/logout", async (request, response) => {
  const user = userOf(request);
  logOut(request); // End the session first, so that it cannot replace the revoked token.
  await transaction((sql) => revokeTokens(sql, user));
  response.sendStatus(204);
});

api.get("/account", (request, response) => {
  response.json({ user: userOf(request), gatewayUrl: setting("GATEWAY_URL") });
});

api.post("/token", async (request, response) => {
  const user = userOf(request);
  const names = request.body?.names;
  if (!Array.isArray(names) || names.some((name) => typeof name !== "string"))
    throw new HttpError(400, "The request must list the names of streams.");
  const token = await transaction((sql) => signToken(sql, user, names));
  userOf(request); // Check again, because a logout during the wait may not cover this token.
  response.json(token);
});

api.patch("/tenants/:tenant/orders/:id", async (request, response) => {
  const user = userOf(request);
  const { tenant, id } = request.params;
  const quantity = request.body?.quantity;
  if (!Number.isInteger(quantity) || quantity < 1 || quantity > 10)
    throw new HttpError(422, "The quantity must be between 1 and 10.");
  await transaction(async (sql) => {
    await requireMember(sql, user, tenant);
    const update = "UPDATE orders SET quantity = $1 WHERE id = $2 AND tenant_id = $3 RETURNING id";
    const [order] = await sql(update, quantity, id, tenant);
    if (!order) throw new HttpError(404, "This tenant has no such order.");
  });
  response.sendStatus(204);
});

api.post("/tenants/:tenant/orders/:id/move", async (request, response) => {
  const user = userOf(request);
  const { tenant, id } = request.params;
  await transaction(async (sql) => {
    await requireMember(sql, user, tenant);
    const target = await requireMember(sql, user, request.body?.to);
    const update = "UPDATE orders SET tenant_id = $1 WHERE id = $2 AND tenant_id = $3 RETURNING id";
    const [order] = await sql(update, target.tenant, id, tenant);
    if (!order) throw new HttpError(404, "This tenant has no such order.");
  });
  response.sendStatus(204);
});

api.put("/tenants/:tenant/members/:member", async (request, response) => {
  const user = userOf(request);
  const { tenant, member } = request.params;
  await transaction(async (sql) => {
    await requireAdmin(sql, user, tenant);
    const insert = `INSERT INTO members (user_id, tenant_id, role)
      VALUES ($1, $2, 'member') ON CONFLICT DO NOTHING`;
    await sql(insert, member, tenant);
  });
  response.sendStatus(204);
});

api.delete("/tenants/:tenant/members/:member", async (request, response) => {
  const user = userOf(request);
  const { tenant, member } = request.params;
  await transaction(async (sql) => {
    await requireAdmin(sql, user, tenant);
    const remove = `DELETE FROM members
      WHERE user_id = $1 AND tenant_id = $2 AND role = 'member' RETURNING user_id`;
    const [removed] = await sql(remove, member, tenant);
    if (!removed) throw new HttpError(404, "This tenant has no such member.");
    await revokeTokens(sql, member);
  });
  response.sendStatus(204);
});
