// Converts between the attributes of the element and their values.

import { parseDuration } from "../protocol/duration.js";
import { timeOf } from "./payload.js";
import type { ChartAttributes } from "./types.js";

export type Settings = ReturnType<typeof settingsOf>;

/** Only a space or comma before the next selector separates, because the name of a field can contain both. */
export const selectorSeparator = /[\s,]+(?=\/|(?:key|stream)(?:[\s,]|$))/;

export function settingsOf(attribute: (name: keyof ChartAttributes) => string | undefined) {
  const get: typeof attribute = (name) => attribute(name) || undefined;
  const [since, until] = get("zoom")?.split("/") ?? [get("since"), get("until")];
  const key = parseList(get("key") || get("keys"));
  const where = parseList(get("where"));
  const keyPrefix = get("key-prefix");
  const counts = (attribute("count") ?? "false") !== "false"; // React 18 writes a false prop as text.
  return {
    stream: get("stream") ?? "",
    match: get("match"),
    fields: counts ? [] : parseList(attribute("field"), selectorSeparator),
    by: get("by") === "none" ? [] : parseList(get("by"), selectorSeparator),
    time: get("time"),
    aggregate: get("aggregate"),
    step: get("step"),
    since,
    until,
    filter: {
      ...(key?.length && { key }),
      ...(keyPrefix && { keyPrefix }),
      ...(where && { where }),
    },
  };
}

export type Appearance = ReturnType<typeof appearanceOf>;

/** The attributes that change only the drawing, and so cause no load. */
export function appearanceOf(attribute: (name: keyof ChartAttributes) => string | undefined) {
  const decimals = /^1?\d$/.exec(attribute("decimals")?.trim() ?? "")?.[0];
  return {
    labels: parseList(attribute("label") || undefined) ?? [],
    units: parseList(attribute("unit") || undefined) ?? [],
    decimals: decimals === undefined ? undefined : Number(decimals),
    hidden: parseList(attribute("hide")) ?? [],
    isZoomed: Boolean(attribute("zoom")),
  };
}

export function parseList(text: string | undefined, separator?: RegExp): string[] | undefined {
  if (text === undefined) return undefined;
  try {
    if (text.startsWith("[")) return [...new Set<string>(JSON.parse(text).map(String))];
  } catch {
    // The text is one value that starts with a bracket.
  }
  return separator ? [...new Set(text.trim().split(separator))] : [text];
}

/** Uses a JSON array only if plain text would be misread. */
export function formatList(values: readonly string[] = [], separator?: RegExp): string | undefined {
  if (values.length === 0) return undefined;
  const [plain, json] = [values.join(" "), JSON.stringify(values)];
  return plain && JSON.stringify(parseList(plain, separator)) === json ? plain : json;
}

/** Resolves an age or a time to milliseconds since 1970. */
export function resolveTime(text: string | undefined, now: number): number | undefined {
  const seconds =
    timeOf(text) === undefined ? parseDuration(text?.replace(/^-/, "") ?? "") : undefined;
  return seconds === undefined ? timeOf(text) : now - 1000 * seconds;
}
