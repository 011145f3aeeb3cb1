// Applies a reader's filters in the client, so that readers with different filters can share one subscription.
// The rules are those of gateway/hub/views/view.cpp and event_filter.cpp. The gateway has already validated the filters.

import type { Envelope, Frame, StreamNews, View } from "../protocol/wire.js";

/** The gateway's limit for a list of keys, and a length that fits into the URL of an SSE request. */
const keysMax = 100;
const keyCharactersMax = 5000;

interface Condition {
  readonly path: readonly string[];
  readonly value: unknown;
}

/** Returns a view that includes all these views, or undefined if they cannot share a subscription. */
export function unionOf(views: readonly View[]): View | undefined {
  if (views.every(({ key }) => key === undefined)) return {};
  // A reader of a few keys must not cause the download of the entire stream.
  if (views.some(({ key }) => !key)) return undefined;
  const key = [...new Set(views.flatMap((view) => view.key ?? []))];
  const { length } = `${new URLSearchParams(key.map((one) => ["key", one]))}`;
  return key.length <= keysMax && length <= keyCharactersMax ? { key } : undefined;
}

export class LocalFilter {
  readonly #keys: readonly string[] | undefined;
  readonly #keyPrefix: string;
  readonly #conditions: readonly Condition[];
  /** The keys that the reader has, if they are known and needed. Other keys need no removal. */
  readonly #rows: Set<string | undefined> | undefined;

  constructor({ key, keyPrefix = "", where = [] }: View, isNewTable: boolean) {
    this.#keys = key === undefined ? undefined : [key].flat().map(String);
    this.#keyPrefix = keyPrefix;
    this.#conditions = [where].flat().map(String).map(parseCondition);
    this.#rows = isNewTable && where.length > 0 ? new Set() : undefined;
  }

  /** False if JavaScript would round a number, or if a condition could match the wrapper of a Base64 payload. */
  get isExact(): boolean {
    return this.#conditions.every(({ path, value }) =>
      typeof value === "number"
        ? Number.isSafeInteger(value)
        : path[0] !== "@value" && value !== "xsd:base64Binary",
    );
  }

  /** Records an event that the reader has received. */
  track({ key, deleted }: Envelope): void {
    if (deleted) this.#rows?.delete(key);
    else this.#rows?.add(key);
  }

  /** Returns what the gateway would send instead of this frame: the frame itself, a removal or a position. */
  apply(frame: Frame, { removals }: View): StreamNews {
    const { event, cursor } = frame;
    const { key = "", deleted, payload } = event;
    if (key.startsWith(this.#keyPrefix) && (this.#keys?.includes(key) ?? true)) {
      if (
        deleted ||
        this.#conditions.every(({ path, value }) => path.reduce(childOf, payload) === value)
      )
        return frame;
      if (removals && key && (this.#rows?.has(key) ?? true)) {
        const { contentType: _, ...rest } = event;
        return { ...frame, event: { ...rest, isSnapshot: false, deleted: true, payload: null } };
      }
    }
    return { "@type": "Position", stream: event.streamId, cursor };
  }
}

function parseCondition(text: string): Condition {
  const [pointer = ""] = text.split("=");
  const path = pointer
    .split("/")
    .slice(1)
    .map((name) => name.replaceAll("~1", "/").replaceAll("~0", "~"));
  const value = text.slice(pointer.length + 1);
  try {
    return { path, value: JSON.parse(value) };
  } catch {
    return { path, value };
  }
}

/** Finds only what the JSON text has, and not, for example, the length of an array. */
const childOf = (parent: unknown, name: string): unknown =>
  parent && typeof parent === "object" && {}.propertyIsEnumerable.call(parent, name)
    ? (parent as Record<string, unknown>)[name]
    : undefined;
