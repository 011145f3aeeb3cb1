// What the gateway says about a stream, asked for again and again.

import { Observable } from "../dom/observable.js";
import { repeat } from "../dom/schedule.js";
import { advance, type Pace, short } from "./pace.js";
import { GatewayError, readJson, streamPath } from "./rest.js";

export interface StreamInfo {
  readonly stream: string;
  /** The identity of its log. */
  readonly epoch: string;
  readonly head: number;
  /** Absent where it holds no events. */
  readonly oldestAvailable?: number;
  readonly count: number;
  readonly createdAt: number;
  readonly lastEventAt?: number;
  /** Trims have kept the newest event of each key. */
  readonly compacted?: boolean;
  /** It has ended: no event will follow. */
  readonly closed?: boolean;
  readonly reason?: "abandoned";
  readonly capture?: { readonly table: string; readonly columns?: readonly string[] };
  /** The stream may differ from its captured table, or from a mirror's upstream. */
  readonly stale?: boolean;
}

/** `pace`: how many events come. */
export interface StreamFacts {
  readonly info: StreamInfo;
  readonly pace: Pace;
}

export const refreshPause = (): number => 2000;

/** Undefined until it is known, and while there is no such stream. */
export type WatchedFacts = Observable<StreamFacts | undefined>;

/** Returns undefined if the stream does not exist. */
export async function readStreamInfo(
  stream: string,
  signal?: AbortSignal,
): Promise<StreamInfo | undefined> {
  try {
    return await readJson<StreamInfo>(streamPath(stream), signal);
  } catch (error) {
    if (error instanceof GatewayError && error.code === "unknown-stream") return undefined;
    throw error;
  }
}

/** The sequence number of the last trimmed event, or 0. */
export function trimmedThrough(
  info: Pick<StreamInfo, "head" | "oldestAvailable"> | undefined,
): number {
  return info?.oldestAvailable === undefined ? (info?.head ?? 0) : info.oldestAvailable - 1;
}

/** Calls `replaced` when the stream has been deleted, recreated or restored. */
export function onReplaced(facts: WatchedFacts, replaced: () => void, signal: AbortSignal): void {
  let epoch: string | undefined;
  facts.watch((known) => {
    const previous = epoch;
    epoch = known?.info.epoch;
    if (previous !== undefined && previous !== epoch) replaced();
  }, signal);
}

/** Calls `ready` after the first request, even if that fails. */
export function watchStream(stream: string, ready: () => void, signal: AbortSignal): WatchedFacts {
  let isFirst = true;
  const facts = new Observable<StreamFacts | undefined>(undefined);
  const look = async () => {
    try {
      const info = await readStreamInfo(stream, signal);
      // The head of another stream of this name says nothing about the rate.
      const pace = info?.epoch === facts.value?.info.epoch ? facts.value?.pace : undefined;
      facts.set(info && { info, pace: advance(pace, info.head, performance.now(), short) });
    } catch {
      // The page's header or the view reports the failure.
    }
    if (isFirst && !signal.aborted) queueMicrotask(ready);
    isFirst = false;
  };
  void repeat(look, refreshPause, signal);
  return facts;
}

/** What a live tail has seen is newer than what was asked for. */
export function noteEvent(
  facts: Observable<StreamFacts | undefined>,
  { sequence, createdAt }: { readonly sequence: number; readonly createdAt: number },
): void {
  const known = facts.value;
  if (!known || known.info.head >= sequence) return;
  const { oldestAvailable = sequence } = known.info;
  const info = { ...known.info, oldestAvailable, head: sequence, lastEventAt: createdAt };
  facts.set({ info, pace: advance(known.pace, sequence, performance.now(), short) });
}
