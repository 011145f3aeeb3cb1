// Who reads at this gateway, as it tells it, and in which order that is shown.

import type { View } from "../../../client/src/protocol/wire.js";
import { readJson } from "../gateway/rest.js";

export interface Reader extends View {
  readonly id: number;
  readonly transport: "sse" | "websocket" | "longpoll" | "ndjson";
  readonly stream: string;
  /** The pattern of a pattern subscription. `stream` then has the same value. */
  readonly match?: string;
  readonly cursor: number;
  readonly lag: number;
  readonly since: number;
  /** Its address. */
  readonly client: string;
  /** Who its token says it is. */
  readonly subject?: string;
  readonly consumer?: string;
}

export interface ReaderList {
  /** Which gateway has answered. */
  readonly gateway: string;
  readonly readers: readonly Reader[];
  /** There are others, which are not in the list. */
  readonly isCut: boolean;
}

interface ReadersAnswer {
  readonly gateway: string;
  readonly subscriptions: readonly Reader[];
  readonly next?: number;
}

const pageLength = 1000;
const readersMax = 10_000;

/** Of one stream, or of all if it is empty. */
export async function readReaders(
  stream: string,
  search: string,
  signal: AbortSignal,
): Promise<ReaderList> {
  const readers: Reader[] = [];
  let gateway = "";
  let next: number | undefined = 0;
  while (next !== undefined && readers.length < readersMax) {
    const options = new URLSearchParams({ limit: String(pageLength), after: String(next) });
    if (stream) options.set("stream", stream);
    if (search) options.set("search", search);
    const answer: ReadersAnswer = await readJson(`./subscriptions?${options}`, signal);
    gateway ||= answer.gateway;
    if (answer.gateway !== gateway) break; // Behind a load balancer; its numbers are others.
    readers.push(...answer.subscriptions);
    next = answer.next;
  }
  return { gateway, readers, isCut: next !== undefined };
}

export const readerOrders = ["lag", "since"] as const;

/** `lag`: those that are furthest behind first. `since`: those that came first. */
export type ReaderOrder = (typeof readerOrders)[number];

export function inOrder(readers: readonly Reader[], order: ReaderOrder): readonly Reader[] {
  return order === "since" ? readers : readers.toSorted((a, b) => b.lag - a.lag);
}
