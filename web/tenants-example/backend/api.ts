// The routes that the page calls. They only change tables, and the captures publish the changes.

import { Router } from "express";
import { membershipsOf, requireMember, revokeTokens, signToken } from "./access.js";
import { transaction } from "./database.js";
import { HttpError } from "./http_error.js";
import { logIn, userOf } from "./login.js";
import { setting } from "./settings.js";

export const api = Router();

api.post("/login", (request, response) => {
  response.json(logIn(request.body?.user));
});

api.get("/account", async (request, response) => {
  const user = userOf(request);
  const memberships = await transaction((sql) => membershipsOf(sql, user));
  response.json({ user, memberships, gatewayUrl: setting("GATEWAY_URL") });
});

api.post("/token", async (request, response) => {
  const user = userOf(request);
  response.json(await transaction((sql) => signToken(sql, user)));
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

api.delete("/tenants/:tenant/members/:member", async (request, response) => {
  const user = userOf(request);
  const { tenant, member } = request.params;
  await transaction(async (sql) => {
    const { role } = await requireMember(sql, user, tenant);
    if (role !== "admin") throw new HttpError(403, "Only an admin can remove members.");
    const remove = `DELETE FROM members
      WHERE user_id = $1 AND tenant_id = $2 AND role = 'member' RETURNING user_id`;
    const [removed] = await sql(remove, member, tenant);
    if (!removed) throw new HttpError(404, "This tenant has no such member.");
    await revokeTokens(sql, member);
  });
  response.sendStatus(204);
});
