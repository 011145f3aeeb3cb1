// Finds what a trim would delete, and carries it out only while that is still true.

import type { Place } from "../events/place.js";
import { findLast, type LastEvent, refuseBeyondHead } from "../events/place_field.js";
import { type Trimmed, trim } from "../gateway/commands.js";
import { readStreamInfo, type StreamInfo } from "../gateway/stream_info.js";

export interface TrimPlan {
  /** The stream before the trim. */
  readonly info: StreamInfo;
  readonly through: number;
  readonly keepLatest: boolean;
  readonly last: LastEvent["event"];
  readonly trial: Trimmed;
}

export async function planTrim(
  stream: string,
  place: Place,
  keepLatest: boolean,
  signal: AbortSignal,
): Promise<TrimPlan> {
  const { event: last, epoch, head } = await findLast(stream, place, signal);
  refuseBeyondHead(place, head);
  const info = await requireEpoch(stream, epoch, signal);
  const through =
    "number" in place ? place.number : (last?.sequence ?? keptBefore(place.end, info));
  const trial = await trim(stream, through, { keepLatest, isTrial: true });
  return { info, through, keepLatest, last, trial };
}

/** The gateway cannot find a time among the events that compaction has kept, so a trim takes all of them or none. */
function keptBefore(end: number, { compacted, lastEventAt = Infinity, head }: StreamInfo): number {
  if (!compacted) return 0;
  if ((lastEventAt + 1) * 1000 <= end) return head;
  throw new Error(
    "Only events that compaction has kept can be that old. To trim those, enter a sequence number.",
  );
}

export async function carryOut(plan: TrimPlan, signal: AbortSignal): Promise<Trimmed> {
  const { info, through, keepLatest, trial } = plan;
  await requireEpoch(info.stream, info.epoch, signal);
  const { consumers = [] } = await trim(info.stream, through, { keepLatest, isTrial: true });
  const losesMore = consumers.some(
    ({ consumer, match, offset }) =>
      !trial.consumers?.some(
        (shown) => shown.consumer === consumer && shown.match === match && shown.offset <= offset,
      ),
  );
  if (losesMore)
    throw new Error("A consumer would now lose more than the preview said. Nothing was trimmed.");
  return trim(info.stream, through, { keepLatest });
}

async function requireEpoch(
  stream: string,
  epoch: string,
  signal: AbortSignal,
): Promise<StreamInfo> {
  const info = await readStreamInfo(stream, signal);
  if (info?.epoch === epoch) return info;
  throw new Error("The stream was deleted or replaced in the meantime. Nothing was trimmed.");
}
