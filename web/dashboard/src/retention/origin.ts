// Where the retention rule or the schema of a stream comes from.

export interface Origin {
  readonly source?: string;
  /** Absent if it was set for the stream itself. Empty if it applies to all streams. */
  readonly prefix?: string;
}

export function describeOrigin({ source, prefix }: Origin): string {
  const place = source === "configuration" ? " (in the gateway's settings)" : "";
  if (prefix === undefined) return `Set for this stream${place}`;
  if (prefix === "") return `Inherited from the default for all streams${place}`;
  return `Inherited from ${prefix}*${place}`;
}
