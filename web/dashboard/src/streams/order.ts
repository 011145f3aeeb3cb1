// Which streams are listed, and in which order.

import type { CatalogueEntry } from "./catalogue.js";

export const orders = ["name", "rate", "head", "recent"] as const;

/** `name`: as the gateway lists them. The others: the greatest first. */
export type Order = (typeof orders)[number];

const measures: Readonly<Record<Exclude<Order, "name">, (entry: CatalogueEntry) => number>> = {
  rate: ({ pace }) => pace.perSecond ?? 0,
  head: ({ info }) => info.head,
  recent: ({ info }) => info.lastEventAt ?? 0,
};

/** `*` in the search matches any text. */
function contains(name: string, search: string): boolean {
  let from = 0;
  return search.split("*").every((text) => {
    const at = name.indexOf(text, from);
    from = at + text.length;
    return at >= 0;
  });
}

export function listed(
  entries: readonly CatalogueEntry[],
  search: string,
  order: Order,
): readonly CatalogueEntry[] {
  const wanted = search.trim().toLowerCase();
  const found = wanted
    ? entries.filter(({ info }) => contains(info.stream.toLowerCase(), wanted))
    : entries;
  if (order === "name") return found;
  const measure = measures[order];
  return found.toSorted((a, b) => measure(b) - measure(a)); // Equals stay in the order of names.
}
