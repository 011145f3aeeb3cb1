// One tenant's orders. The page reads them from the gateway, and changes them through the backend.

import { type CollectionClient, streamName } from "@streamld/client";
import { useCollection } from "@streamld/client/react";
import { useState } from "react";
import { api } from "./api.js";
import { Button } from "./button.js";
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
  // Two requests could commit in either order, so a row's buttons are disabled while it saves.
  const isSaving = (order: Order) => orders.pending.has(order.id);

  function setQuantity(order: Order, quantity: number) {
    setRejection(undefined);
    const write = () => api("PATCH", ["tenants", tenant, "orders", order.id], { quantity });
    orders.set(order.id, { ...order, quantity }, { write }).catch(setRejection);
  }

  function move(order: Order, to: string) {
    setRejection(undefined);
    const write = () => api("POST", ["tenants", tenant, "orders", order.id, "move"], { to });
    orders.remove(order.id, { write }).catch(setRejection);
  }

  const stepButton = (order: Order, step: 1 | -1) => (
    <Button
      label={`${step > 0 ? "More" : "Less"} ${order.item}`}
      repeats
      isDisabled={isSaving(order)}
      onClick={() => setQuantity(order, order.quantity + step)}
    >
      {step > 0 ? "+" : "−"}
    </Button>
  );

  return (
    <>
      <Table title="Orders" view={orders} rejection={rejection}>
        {(order) => (
          <>
            <th scope="row">{order.item}</th>
            <td>
              {stepButton(order, -1)}
              <data value={order.quantity}>{order.quantity}</data>
              {stepButton(order, 1)}
            </td>
            <td>
              <Button onClick={() => setOpenId(order.id === openId ? "" : order.id)}>Items</Button>
            </td>
            {others.map((to) => (
              <td key={to}>
                <Button isDisabled={isSaving(order)} onClick={() => move(order, to)}>
                  Move to {to}
                </Button>
              </td>
            ))}
          </>
        )}
      </Table>
      {openOrder && <Items key={openId} client={client} id={openId} name={openOrder.item} />}
    </>
  );
}
