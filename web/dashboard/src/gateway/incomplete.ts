// Explains why a read is incomplete.

import type { Incomplete } from "@streamld/client";

const explanations: Readonly<Record<string, string>> = {
  trimmed: "Earlier events have been trimmed.",
  compacted: "Earlier events have been compacted, and the rows kept from them are not included.",
  "rows-lost": "Rows may be missing, because the stream was trimmed without keep-latest.",
  stale: "The stream is stale: it may differ from its source.",
};

/** Returns a sentence for each reason, except for those that the page already shows. */
export function describeIncomplete(
  reasons: Incomplete = [],
  shown: readonly string[] = [],
): string {
  return reasons
    .filter((reason) => !shown.includes(reason))
    .map((reason) => explanations[reason] ?? `Events may be missing (${reason}).`)
    .join(" ");
}
