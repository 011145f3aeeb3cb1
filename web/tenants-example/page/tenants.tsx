// The user's tenants. The list is live, so a tenant appears when an admin adds the user to it.

import { type CollectionClient, streamName } from "@streamld/client";
import { useCollection } from "@streamld/client/react";
import { Members } from "./members.js";
import { Orders } from "./orders.js";

interface Membership {
  tenant_id: string;
  role: string;
}

export function Tenants({ client, user }: { client: CollectionClient; user: string }) {
  const view = useCollection<Membership>(streamName("memberships.{user}", { user }), { client });
  if (view.error) return <p role="alert">{view.error.message}</p>;
  if (!view.isReady) return <p role="status">Connecting…</p>;
  if (view.rows.size === 0) return <p>You are not a member of any tenant.</p>;

  const roles = new Map([...view.rows.values()].map((row) => [row.tenant_id, row.role]));
  const tenants = [...roles.keys()].sort();
  return tenants.map((tenant) => (
    <section key={tenant} aria-label={tenant}>
      <h2>{tenant}</h2>
      <Orders client={client} tenant={tenant} others={tenants.filter((t) => t !== tenant)} />
      {roles.get(tenant) === "admin" && <Members client={client} tenant={tenant} />}
    </section>
  ));
}
