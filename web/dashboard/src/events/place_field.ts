// A field for a place in a stream, and the search for the events at that place.

import { element } from "../dom/element.js";
import { count, dateAndTime } from "../dom/format.js";
import { readJson, streamPath } from "../gateway/rest.js";
import { timeMax } from "../retention/rule.js";
import { type Place, parsePlace } from "./place.js";

export const placeInput = (hint: string): HTMLInputElement =>
  element("input", "field__input", { placeholder: hint, autocomplete: "off" });

/** A time as a parameter of the gateway. */
export const timeParameter = (milliseconds: number): string =>
  new Date(Math.min(Math.max(milliseconds, 0), timeMax)).toISOString();

export interface LastEvent {
  /** Undefined if no untrimmed event fits. */
  readonly event: { readonly sequence: number; readonly createdAt: number } | undefined;
  readonly epoch: string;
  /** For a time, the number of the last earlier event, even if it was trimmed. */
  readonly head: number;
}

/** Finds the last event that is not later than the place. */
export function findLast(stream: string, place: Place, signal: AbortSignal): Promise<LastEvent> {
  const end =
    "number" in place
      ? `before=${place.number + 1}&limit=1`
      : `until=${timeParameter(place.end)}&last=1`;
  return readJson<LastEvent & { readonly events: readonly LastEvent["event"][] }>(
    streamPath(stream, `/events?${end}`),
    signal,
  ).then(({ events, epoch, head }) => ({ event: events[0], epoch, head }));
}

/** Returns the number of the first event that is not earlier than the place. That event may not exist yet. */
export async function findFirst(
  stream: string,
  place: Place,
  signal: AbortSignal,
): Promise<number> {
  if ("number" in place) return place.number;
  const { head } = await findLast(stream, { start: 0, end: place.start }, signal);
  return head + 1;
}

/** A mistyped date must not trim or skip all events. */
export function parsePastPlace(text: string): Place {
  const place = parsePlace(text);
  if ("start" in place && place.start > Date.now())
    throw new Error(`That time is in the future: ${dateAndTime(place.start / 1000)}.`);
  return place;
}

/** Such a number is a mistake, for example a date without its hyphens. */
export function refuseBeyondHead(place: Place, head: number): void {
  if ("number" in place && place.number > head)
    throw new Error(`That event does not exist. The newest event is ${count(head)}.`);
}
