import { firstPart } from "../readers/subscription_state.js";

/** One block of an event stream, with the fields that streamld uses. */
export interface Block {
  readonly event: string;
  readonly id: string;
  readonly data: string;
  readonly retry: number | undefined;
}

/** Gives the blocks that each piece of text completes. */
export function eventStreamParser(): (text: string) => Block[] {
  let rest = "";
  return (text) => {
    const blocks = (rest + text).split("\n\n");
    rest = blocks.pop() ?? "";
    return blocks.map(toBlock);
  };
}

function toBlock(text: string): Block {
  const fields: Record<string, string> = {};
  for (const line of text.split("\n")) {
    const colon = line.indexOf(":");
    if (colon > 0) fields[line.slice(0, colon)] = line.slice(colon + 1).replace(/^ /, "");
  }
  const { event = "message", id = "", data = "", retry } = fields;
  return { event, id, data, retry: retry === undefined ? undefined : Number(retry) };
}

export interface Place {
  readonly cursor: number;
  readonly epoch: string | undefined;
  readonly latestThrough?: number | undefined;
}

/**
 * What an id says: `41.<epoch>` for the one stream asked for, `a=41.<epoch>&b=7` for several. In the first part of
 * `from=latest` the number is `41~900`.
 */
export function readId(id: string, streams: readonly string[]): Map<string, Place> {
  const [only] = streams;
  const isOne = streams.length === 1 && only !== undefined;
  const places = isOne ? [[only, id] as const] : [...new URLSearchParams(id)];
  return new Map(
    places.map(([stream, place]) => {
      const [numbers = "", epoch] = place.split(".");
      const [cursor = 0, latestThrough] = numbers.split("~").map(Number);
      return [stream, { cursor, epoch, ...firstPart(cursor, latestThrough) }];
    }),
  );
}

export function writeId(places: readonly (readonly [string, Place])[]): string {
  const texts = places.map(([stream, { cursor, epoch, latestThrough }]) => {
    const name = places.length === 1 ? "" : new URLSearchParams([[stream, ""]]);
    return `${name}${cursor}${latestThrough === undefined ? "" : `~${latestThrough}`}${epoch ? `.${epoch}` : ""}`;
  });
  return texts.join("&");
}
