// How a subscription moves on: pure functions from what was known and what happened to what is known now.

import { parseDuration } from "../protocol/duration.js";
import { refuseOptions } from "../protocol/view.js";
import type { GapSignal, Start, Subscribed } from "../protocol/wire.js";
import type { GapDecision, SubscriptionState } from "../types.js";

export interface Progress {
  readonly state: SubscriptionState;
  /** Where it begins, as long as there is no cursor. A pattern never has one: its start moves on. */
  readonly start: Start;
  /** Every event up to here was received. */
  readonly cursor: number | undefined;
  readonly epoch: string | undefined;
  /**
   * Defined if the subscription reads a table (`from: "latest"`). Up to here, it receives only the newest event of each
   * key. After that, it skips the events that compaction has removed.
   */
  readonly latestThrough: number | undefined;
  /** The request under way; what answers another one is stale. */
  readonly ref: number | undefined;
  /** The request was accepted: frames count. Those before belong to an earlier one. */
  readonly isAccepted: boolean;
  /** How often in a row the gateway could not serve it just then. */
  readonly refusals: number;
}

export function begin(asked: Omit<Start, "since"> & { readonly since?: string | Date }): Progress {
  refuseOptions(asked, ["before", "until"]);
  const { after, latestThrough, last, since, from, consumer, epoch } = asked;
  return {
    state: "connecting",
    start: {
      after,
      latestThrough,
      last,
      since: since instanceof Date ? since.toISOString() : since,
      from,
      consumer,
      epoch,
      ...(asked.allowLostRows && { allowLostRows: true }),
    },
    cursor: undefined,
    epoch,
    latestThrough: from === "latest" ? 0 : latestThrough,
    ref: undefined,
    isAccepted: false,
    refusals: 0,
  };
}

/** What a cursor needs beside it while it is in the first part of `from: "latest"`. */
export const firstPart = (cursor: number, latestThrough = 0) =>
  cursor < latestThrough ? { latestThrough } : undefined;

/** What to ask the gateway for. It counts an age from now, and the program did `waited` milliseconds ago. */
export function nextStart({ start, cursor, epoch, latestThrough }: Progress, waited = 0): Start {
  if (cursor !== undefined)
    return { after: cursor, epoch, ...(latestThrough !== undefined && { latestThrough }) };
  const age = parseDuration(start.since?.replace(/^-/, "") ?? "");
  const late = Math.round(waited / 1000);
  if (age === undefined || late < 1) return start;
  return { ...start, since: `-${Math.ceil(age) + late}s` };
}

export function ask(progress: Progress, ref: number): Progress {
  return { ...progress, ref, isAccepted: false };
}

/** From here on frames count. */
export function admit(progress: Progress): Progress {
  const state = progress.state === "connecting" ? "catching-up" : progress.state;
  return { ...progress, state, isAccepted: true, refusals: 0 };
}

export function accept(
  progress: Progress,
  { after, epoch = progress.epoch, latestThrough = progress.latestThrough }: Subscribed,
): Progress {
  return { ...admit(progress), cursor: progress.cursor ?? after, epoch, latestThrough };
}

/** Of a pattern: everything up to this position was received. */
export function standAt(progress: Progress, after: string | 0): Progress {
  return { ...progress, start: { after } };
}

/** Not now: the same may be asked again later. */
export function refuse(progress: Progress): Progress {
  return { ...progress, refusals: progress.refusals + 1 };
}

/** What an event is to this subscription. Only filters, conflation and tables leave numbers out. */
export function judge(
  { cursor, isAccepted, latestThrough }: Progress,
  sequence: number,
  isFiltered: boolean,
): "next" | "stale" | "missing" {
  if (!isAccepted || cursor === undefined || sequence <= cursor) return "stale";
  return isFiltered || latestThrough !== undefined || sequence === cursor + 1 ? "next" : "missing";
}

/** Nothing up to `cursor` is still to come. */
export function advance(progress: Progress, cursor: number): Progress {
  if (!progress.isAccepted || cursor <= (progress.cursor ?? 0)) return progress;
  return { ...progress, cursor };
}

export function catchUp(progress: Progress, cursor: number): Progress {
  const head = Math.max(cursor, progress.latestThrough ?? 0);
  return progress.isAccepted ? { ...advance(progress, head), state: "live" } : progress;
}

export const isFromNow = ({ last, ...start }: Start): boolean =>
  !last && Object.values(start).every((value) => value === undefined);

/** From now on means from when it was asked for: once that is sent, it is too late for another one. */
export function canAskAlong({ cursor, start }: Progress, peer: Progress): boolean {
  const isOpen = !peer.isAccepted && (peer.ref === undefined || !isFromNow(start));
  return isOpen && cursor === undefined && peer.cursor === undefined;
}

export function askAlong(progress: Progress, { ref }: Progress): Progress {
  return { ...progress, ref };
}

/** Can this one do with what `peer`, a subscription to the same, receives from now on? */
export function canJoin(progress: Progress, peer: Progress): boolean {
  // In a compacted range, a table continues, but any other subscription must get a gap.
  if ((progress.latestThrough === undefined) !== (peer.latestThrough === undefined)) return false;
  const areLive = progress.state === "live" && peer.state === "live" && peer.isAccepted;
  return areLive && progress.epoch === peer.epoch && (progress.cursor ?? 0) >= (peer.cursor ?? 0);
}

export function join(progress: Progress, { ref }: Progress): Progress {
  return { ...progress, ref, isAccepted: true };
}

/** The same request will be accepted again, behind the cursor. */
export function stall(progress: Progress): Progress {
  return { ...progress, state: "connecting", isAccepted: false };
}

/** There is no request any more, whatever the reason: what still arrives is stale. */
export function stop(progress: Progress, state: SubscriptionState): Progress {
  return { ...progress, state, ref: undefined, isAccepted: false };
}

/** Behind a gap everything starts anew: what is there may be another log. */
export function goOn(
  progress: Progress,
  decision: Exclude<GapDecision, "stop">,
  { epoch, head = 0, oldestAvailable = head + 1 }: GapSignal,
): Progress {
  const { from, last } = progress.start;
  let start: Start = { from: "snapshot" };
  if (decision === "oldest") start = { after: oldestAvailable - 1, epoch };
  else if (decision === "latest")
    start = { from: decision, ...(from && last !== undefined && { last }) };
  else if (decision !== "recover") start = { after: decision.after, epoch };
  return {
    ...progress,
    start,
    cursor: undefined,
    epoch,
    latestThrough: decision === "latest" ? 0 : undefined,
  };
}
