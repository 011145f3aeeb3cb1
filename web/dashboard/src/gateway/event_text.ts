// Events as the gateway writes them. JSON.parse() would make 1.1 of `1.10` and lose digits of a large number, so a payload
// is made a string before it is read: what views have is its own text.

/** An event whose payload is the text that was published. */
export interface Envelope {
  readonly sequence: number;
  readonly createdAt: number;
  readonly isSnapshot: boolean;
  readonly key?: string;
  readonly contentType?: string;
  readonly deleted?: boolean;
  readonly payload: string;
}

const name = '"payload":'; // Within a string its quotes would be escaped.

/** `text`: an envelope or a message around one; the payload is the last member, before `closing` braces. */
export function quotePayload(text: string, closing: 1 | 2): string {
  const begin = text.indexOf(name) + name.length;
  if (begin < name.length) return text;
  const end = text.length - closing;
  return text.slice(0, begin) + JSON.stringify(text.slice(begin, end)) + text.slice(end);
}

export const readEnvelope = (text: string): Envelope =>
  JSON.parse(quotePayload(text.trimEnd(), 1)) as Envelope;

/** A page of events: what it says of itself comes behind them. */
export interface PageText {
  readonly epoch?: string;
  readonly after: number;
  readonly next: number;
  readonly latestThrough?: number;
  readonly head: number;
  readonly oldestAvailable?: number;
  /** The stream ends with this page. */
  readonly closed?: boolean;
  readonly reason?: "abandoned";
  readonly stale?: boolean;
  readonly incomplete?: readonly string[];
  readonly search?: string;
  /** The envelopes with commas between them. */
  readonly events: string;
}

export function readPage(page: string): PageText {
  const [opening, closing] = ['"events":[', '],"after":'];
  const begin = page.indexOf(opening);
  const end = page.lastIndexOf(closing);
  const rest = JSON.parse(page.slice(0, begin) + page.slice(end + 2)) as Omit<PageText, "events">;
  return { ...rest, events: page.slice(begin + opening.length, end) };
}

/** Parses a WebSocket message or batch, a page, or a line of a range for the client. */
export function parseKeepingPayloads(json: string): unknown {
  if (json.startsWith('{"streamId"')) return readEnvelope(json);
  if (json.startsWith("[")) return envelopesOf(json).map(parseKeepingPayloads);
  if (json.startsWith('{"@type":"ReplicationFrame"')) return JSON.parse(quotePayload(json, 2));
  if (json.startsWith('{"match"')) {
    // The messages are the only objects within the page of a pattern.
    const messages = envelopesOf(json.trim().slice(1, -1)).map(parseKeepingPayloads);
    return { ...JSON.parse(json), messages };
  }
  if (!json.startsWith('{"stream"')) return JSON.parse(json);
  const page = readPage(json);
  return { ...page, events: envelopesOf(page.events).map(readEnvelope) };
}

/** Parts what `readPage` has found. Only braces outside of strings count. */
export function envelopesOf(events: string): readonly string[] {
  const found: string[] = [];
  let depth = 0;
  let begin = 0;
  for (let at = 0; at < events.length; at += 1) {
    const sign = events[at];
    if (sign === '"') at = endOfString(events, at);
    else if (sign === "{" && depth++ === 0) begin = at;
    else if (sign === "}" && --depth === 0) found.push(events.slice(begin, at + 1));
  }
  return found;
}

function endOfString(text: string, begin: number): number {
  for (let at = text.indexOf('"', begin + 1); at >= 0; at = text.indexOf('"', at + 1)) {
    let slashes = 0;
    while (text[at - 1 - slashes] === "\\") slashes += 1;
    if (slashes % 2 === 0) return at;
  }
  return text.length;
}
