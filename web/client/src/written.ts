// Finds the point of a stream that includes a change which the application has saved in its own table.

import type { CollectionClient } from "./types.js";

/** The result of a change with the option `write`. */
export interface Written {
  readonly stream: string;
  /** A head of the stream that includes the change, or 0 if the gateway could not be asked. */
  readonly sequence: number;
}

/** Never rejects, because the change is saved whatever happens to this request. */
export async function locateWrite(
  client: CollectionClient,
  stream: string,
  signal?: AbortSignal,
): Promise<Written> {
  const head = await client.sync?.(stream, signal && { signal }).catch(() => 0);
  return { stream, sequence: head ?? 0 };
}
