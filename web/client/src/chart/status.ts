// The texts that report the state of a feed, and what its chart omits.

import type { Feed } from "./feed.js";
import { groupsMax } from "./table.js";
import { fieldName, plural } from "./text.js";

export const describeState = ({ state, error, period, clock, table }: Feed): string =>
  ({
    loading: "Loading…",
    missing: "Waiting for the stream, which does not exist",
    live: period.until < clock.now ? "Past period" : "Live",
    ended: "The stream is closed",
    disconnected: table
      ? "No connection"
      : "No connection: the gateway is unreachable, or does not allow this origin",
    retrying: `Retrying: ${error}`,
    stopped: `Stopped: ${error}`,
  })[state];

const omissions: Readonly<Record<string, string>> = {
  trimmed: "Earlier events are no longer stored.",
  compacted: "Earlier events have been compacted, and are not included.",
  stale: "The stream is stale: it may differ from its source.",
  future: "Events that are dated far in the future are omitted. Set until to see them.",
  untimed: "", // The notice below has the details.
  "series-omitted": `Some series are omitted, because a chart has at most ${groupsMax}. Use a filter to see them.`,
};

export function describeOmissions({ table, advice, choices }: Feed): string {
  if (!table) return "";
  const sentences = [...table.incomplete].map(
    (reason) => omissions[reason] ?? `Events may be missing (${reason}).`,
  );
  if (table.untimed > 0)
    sentences.push(
      `The chart omits ${plural(table.untimed, "event")} without a valid time in ${fieldName(table.query.time)}.`,
      "Write it as 2026-01-31, as 2026-01-31T08:00:00Z, or as a Unix time.",
    );
  const numeric = choices?.available.fields ?? [];
  const unknown = table.query.fields.filter((field) => !numeric.includes(field));
  if (table.groups.size === 0 && numeric.length > 0 && unknown.length > 0)
    sentences.push(
      `Recent events have no number in ${unknown.join(", ")}, but in ${numeric.slice(0, 8).join(", ")}.`,
    );
  return [...sentences, ...advice].filter(Boolean).join(" ");
}
