// A consumer as one line of the list: how far it is, and whether it moves.

import type { RowView } from "../dom/drawn_rows.js";
import { element, setAttribute, setText } from "../dom/element.js";
import { count, plural } from "../dom/format.js";
import type { Pace } from "../gateway/pace.js";
import { type Movement, progressOf } from "./movement.js";

export interface Consumer {
  readonly consumer: string;
  readonly offset: number;
  readonly lag: number;
  /** Trimmed events after the offset. `lag` includes them. */
  readonly lost: number;
}

export interface Line extends Consumer {
  readonly pace: Pace;
  readonly headPace: Pace;
  /** The first number that the log still has. */
  readonly oldest: number;
}

export const consumerColumns = ["Consumer", "Lag", "Status", "Offset"].map((title) => ({ title }));

export function consumerLine(): RowView<Line> {
  const cell = (name: string) =>
    element("span", `grid__cell consumers__${name}`, { role: "gridcell" });
  const [name, lag, movement, place] = [cell("name"), cell("lag"), cell("movement"), cell("place")];
  const done = element("span", "meter__done");
  const offset = element("span", "consumers__offset");
  place.append(element("span", "meter", { "aria-hidden": "true" }, done), offset);
  const show = (line: Line) => {
    const progress = movementOf(line);
    setText(name, line.consumer);
    name.title = line.consumer;
    setText(lag, count(line.lag));
    setText(movement, progress.words);
    setAttribute(movement, "data-movement", progress.movement);
    setText(offset, count(line.offset));
    done.style.inlineSize = `${Math.max(0, 100 * share(line)).toFixed(1)}%`;
  };
  return { element: element("div", "", {}, name, lag, movement, place), show };
}

export function movementOf(line: Line): {
  readonly movement: Movement | "lost";
  readonly words: string;
} {
  return line.lost > 0
    ? { movement: "lost", words: `${plural(line.lost, "event")} lost to trimming` }
    : progressOf(line.lag, line.pace, line.headPace);
}

/** How much of what the log has is behind the consumer. */
function share({ offset, lag, oldest }: Line): number {
  const kept = offset + lag - oldest + 1;
  return kept > 0 ? (offset - oldest + 1) / kept : 1;
}
