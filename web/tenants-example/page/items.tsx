// One order's items. Opening their stream makes the client ask the backend for a new token.

import { type CollectionClient, streamName } from "@streamld/client";
import { useCollection } from "@streamld/client/react";
import { Table } from "./table.js";

interface Item {
  product: string;
}

export function Items({
  client,
  id,
  name,
}: {
  client: CollectionClient;
  id: string;
  name: string;
}) {
  const items = useCollection<Item>(streamName("items.{id}", { id }), { client });
  return (
    <Table title={`Items of ${name}`} view={items}>
      {({ product }) => <th scope="row">{product}</th>}
    </Table>
  );
}
