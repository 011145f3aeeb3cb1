// One tenant's orders. The page reads them from the gateway, and changes them through the backend.

import { type CollectionClient, streamName } from "@streamld/client";
import { useCollection } from "@streamld/client/react";
import { useState } from "react";
import { api } from "./api.js";
import { Items } from "./items.js";
import { Table } from "./table.js";

interface Order {
  id: string;
  item: string;
  quantity: number;
}

interface Props {
  client: CollectionClient;
  tenant: string;
  /** The tenants to which the user can move an order. */
  others: string[];
}

export function Orders({ client, tenant, others }: Props) {
  const orders = useCollection<Order>(streamName("orders.{tenant}", { tenant }), { client });
  const [rejection, setRejection] = useState<Error>();
  const [openId, setOpenId] = useState("");
  const openOrder = orders.rows.get(openId);

  function setQuantity(order: Order, quantity: number) {
    if (orders.pending.has(order.id)) return; // Two requests could commit in either order.
    setRejection(undefined);
    const write = () => api("PATCH", ["tenants", tenant, "orders", order.id], { quantity });
    orders.set(order.id, { ...order, quantity }, { write }).catch(setRejection);
  }

  function move(order: Order, to: string) {
    setRejection(undefined);
    const write = () => api("POST", ["tenants", tenant, "orders", order.id, "move"], { to });
    orders.remove(order.id, { write }).catch(setRejection);
  }

  return (
    <>
      <Table title="Orders" view={orders} rejection={rejection}>
        {(order) => (
          <>
            <th scope="row">{order.item}</th>
            <td>
              <button
                type="button"
                aria-label={`Less ${order.item}`}
                onClick={() => setQuantity(order, order.quantity - 1)}
              >
                −
              </button>
              <data value={order.quantity}>{order.quantity}</data>
              <button
                type="button"
                aria-label={`More ${order.item}`}
                onClick={() => setQuantity(order, order.quantity + 1)}
              >
                +
              </button>
            </td>
            <td>
              <button type="button" onClick={() => setOpenId(order.id === openId ? "" : order.id)}>
                Items
              </button>
            </td>
            {others.map((to) => (
              <td key={to}>
                <button type="button" onClick={() => move(order, to)}>
                  Move to {to}
                </button>
              </td>
            ))}
          </>
        )}
      </Table>
      {openOrder && <Items key={openId} client={client} id={openId} name={openOrder.item} />}
    </>
  );
}
