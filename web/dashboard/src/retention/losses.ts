// What a trim or a retention rule would delete now, and which consumers would lose events or hold it back.

import { element } from "../dom/element.js";
import { count, plural } from "../dom/format.js";
import type { LaggingConsumer, StreamPreview } from "../gateway/commands.js";
import { removalCommand } from "./holds.js";

const consumersShown = 10;

export const keepLatestLabel = "Keep the newest event of each key";

export const warning = (text: string): HTMLElement => element("p", "range__warning", {}, text);

export const keptEventsWarning = (): HTMLElement =>
  warning("Events that compaction has kept will be deleted too.");

/** The deletion covers the `events` that follow the sequence number `after`. */
export function describeLosses(
  consumers: readonly LaggingConsumer[],
  after: number,
  events: number,
): HTMLElement[] {
  if (consumers.length === 0 || events === 0) return [];
  const lossOf = ({ offset }: LaggingConsumer) =>
    `: ${plural(Math.min(events, after + events - offset), "event")}`;
  return [
    warning(`${plural(consumers.length, "consumer")} would lose unprocessed events:`),
    consumerList(consumers, lossOf),
  ];
}

/** `trimmedThrough` is the last event that is already gone. The gateway omits a stream that the rule leaves alone. */
export function describeRuleEffects(
  preview: StreamPreview | undefined,
  trimmedThrough: number,
): HTMLElement[] {
  const nothing = element("p", "", {}, "No events will be deleted now.");
  if (!preview) return [nothing];
  const { stream, events, held, expiryHeld, consumers } = preview;
  const amount = plural(events, "event");
  const effects: HTMLElement[] = [nothing];
  if (preview.expires)
    effects[0] = warning(`The stream will be deleted now, with its ${amount} and its consumers.`);
  else if (events > 0)
    effects[0] = warning(`${amount} will be ${preview.keepLatest ? "compacted" : "deleted"} now.`);
  else if (preview.removesKept) effects.pop();
  if (preview.removesKept) effects.push(keptEventsWarning());
  if (preview.closes && !preview.expires)
    effects.push(
      warning("This stream has already been idle for that long. The rule closes it permanently."),
    );
  if (held === 0 && !expiryHeld)
    return [...effects, ...describeLosses(consumers, trimmedThrough, events)];
  const subject = expiryHeld ? "this stream" : plural(held, "event");
  return [
    ...effects,
    warning(
      `Consumers hold back the deletion of ${subject}. Delete the consumers that are no longer used.`,
    ),
    consumerList(consumers, (each) =>
      element("code", "range__command", {}, removalCommand(stream, each)),
    ),
  ];
}

function consumerList(
  consumers: readonly LaggingConsumer[],
  detailOf: (consumer: LaggingConsumer) => Node | string,
): HTMLElement {
  const items = consumers.slice(0, consumersShown).map((each) => {
    const pattern = each.match === undefined ? "" : ` of the pattern ${each.match}`;
    const name = `${each.consumer}${pattern} (offset ${count(each.offset)})`;
    return element("li", "", {}, name, detailOf(each));
  });
  if (consumers.length > consumersShown)
    items.push(element("li", "", {}, `and ${count(consumers.length - consumersShown)} more`));
  return element("ul", "", {}, ...items);
}
