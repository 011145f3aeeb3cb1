// How a consumer is doing, from its place and the head over time.

import { rate, span } from "../dom/format.js";
import type { Pace } from "../gateway/pace.js";

export type Movement =
  "at-head" | "keeping-up" | "catching-up" | "falling-behind" | "standing-still" | "unknown";

export interface Progress {
  readonly movement: Movement;
  readonly words: string;
}

/** `offset` and `head`: how fast each moves. */
export function progressOf(lag: number, offset: Pace, head: Pace): Progress {
  if (lag === 0) return { movement: "at-head", words: "Caught up" };
  if (offset.perSecond === undefined || head.perSecond === undefined)
    return { movement: "unknown", words: "Measuring…" };
  if (offset.perSecond <= 0) return { movement: "standing-still", words: "Stalled" };
  const closing = offset.perSecond - head.perSecond;
  const isSteady = Math.abs(closing) < 0.05 * offset.perSecond;
  // A few seconds' worth of events is under way at any time.
  if (isSteady || lag < 2 * offset.perSecond)
    return { movement: "keeping-up", words: `Keeping up at ${rate(offset.perSecond)}/s` };
  if (closing > 0)
    return { movement: "catching-up", words: `Catching up, ${span(lag / closing)} left` };
  return { movement: "falling-behind", words: `Lag growing by ${rate(-closing)} events/s` };
}
