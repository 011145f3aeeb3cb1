// Converts the filter and conflation options to their wire form.

import type { FilterOptions, ViewOptions } from "../types.js";
import type { View } from "./wire.js";

/** Returns only the fields that are set, in a fixed order, so that equal views have equal JSON. */
export function viewOf({ key, keyPrefix, where, removals, conflate }: ViewOptions): View {
  // In a URL, an empty list would select every key.
  if (Array.isArray(key) && key.length === 0) throw new TypeError("the list of keys is empty");
  const conditions = conditionsOf(where || []);
  return {
    ...(key !== undefined && { key }),
    ...(keyPrefix && { keyPrefix }),
    ...(conditions.length > 0 && { where: conditions }),
    ...(conflate && { conflate }),
    ...(removals && { removals }),
  };
}

export const startOptions = ["after", "last", "since", "from", "consumer", "latestThrough"];

/** Throws if one of these options is set. Ignoring it would return other events than the caller expects. */
export function refuseOptions(options: object, names: readonly string[]): void {
  for (const name of names)
    if (options[name as keyof object] !== undefined)
      throw new TypeError(`the option "${name}" is not available here`);
}

/** True if the view can skip sequence numbers. */
export const isSparse = ({ key, keyPrefix, where, conflate }: View): boolean =>
  (key ?? keyPrefix ?? where ?? conflate) !== undefined;

function conditionsOf(where: NonNullable<FilterOptions["where"]>): string[] {
  if (typeof where === "string" || Array.isArray(where)) return [where].flat();
  return Object.entries(where).flatMap(([name, value]) => {
    if (value === undefined) return [];
    if (name.includes("=") || (value && typeof value === "object"))
      throw new TypeError(`the condition on "${name}" needs a scalar value and a name without "="`);
    const pointer = name[0] === "/" ? name : `/${name.replaceAll("~", "~0").replaceAll("/", "~1")}`;
    return `${pointer}=${JSON.stringify(value)}`;
  });
}
