// Draws random reads, and records the bytes that a gateway returns for them.

import http from "node:http";
import WebSocket from "ws";
import { as } from "../support/credentials.mjs";

const streams = ["a.plain", "a.large", "a.trimmed", "a.compacted", "a.closed", "a.deleted", "a.missing", "b.other", "captured"];
const patterns = ["a.*", "*", "*ed", "c*"];
const commonStarts = [{}, { after: 0 }, { last: 3 }, { since: "2020-01-01T00:00:00Z" }, { from: "oldest" }, { from: "latest" }];
const streamStarts = [{ after: 5 }, { after: 25 }, { after: 9999 }, { from: "snapshot" }, { consumer: "c" }, { after: 5, latestThrough: 28 }];
const foreignEpoch = "f".repeat(16);
const filters = [{}, {}, {}, { key: "k1" }, { "key-prefix": "k" }, { where: "/n=1" }, { where: "/n=1", removals: true }, { key: "none" }];
const formats = [{}, {}, { format: "ld+json" }, { format: "cloudevents" }];
const payloads = { format: "payload" };
const sseOptions = [
  {},
  { safe: true },
  { gap: "event", position: "id" },
  { position: "id" },
  { position: "none" },
  { disconnect: "event" },
  { id: "sequence" },
];
// A stream's own times would make the period depend on the clock, so the samples take theirs from the payload.
const bucketOptions = [
  ["time=/n&step=1s", "time=/n&step=1m"],
  ["", "&field=/n", "&field=/n&field=/missing"],
  ["", "&by=key", "&by=/n&by=stream", "&by=key&limit=2"],
  ["", "&where=/n=1", "&key=k1"],
];
const sse = "text/event-stream";

export function drawRead(random) {
  const pick = (choices) => choices[random.between(0, choices.length - 1)];
  const source = random.chance(0.35) ? { match: pick(patterns) } : { stream: pick(streams) };
  const ownStarts = source.match ? [{ after: `${foreignEpoch}-1` }] : [...streamStarts, { after: 1, epoch: foreignEpoch }];
  const options = { ...pick([...commonStarts, ...ownStarts]), ...pick(filters), ...pick([{}, {}, {}, { conflate: "100ms" }]) };
  // A pattern repeats a removal at each start of a page of the store, and builds can differ in the size of their pages.
  if (source.match) delete options.removals;
  const limit = pick([{}, { limit: 4 }]);
  const path = (...more) =>
    `${source.match ? `/events?match=${source.match}&` : `/streams/${source.stream}/events?`}${new URLSearchParams(Object.assign({}, ...more))}`;
  const { "key-prefix": keyPrefix, ...members } = options;
  const transports = {
    page: () => ({ path: path(options, limit, pick(formats)) }),
    "backward page": () => ({ path: `/streams/${pick(streams)}/events?${new URLSearchParams({ before: 25, ...limit, ...pick(filters) })}` }),
    "long-poll": () => ({ path: path(options, limit, pick(formats), { wait: pick([0, 60, 60]) }) }),
    range: () => ({ path: path(options, source.match ? {} : limit, pick([{}, payloads, formats[3]])), accept: "application/x-ndjson" }),
    SSE: () => ({ path: path(options, pick([...formats, payloads]), pick(sseOptions)), accept: sse }),
    "raw SSE": () => ({ path: path(options, { format: "raw" }), accept: sse }),
    // The backlogs of two streams would interleave at random, so one of them is empty.
    "SSE of two streams": () => ({
      path: `/events?stream=empty&${new URLSearchParams({ stream: pick(streams), ...pick(commonStarts), ...pick(filters), ...pick(sseOptions.slice(0, 3)) })}`,
      accept: sse,
    }),
    WebSocket: () => ({
      message: { "@type": "SubscriptionRequest", ...source, ...members, keyPrefix, ref: pick([undefined, 1, "r"]) },
      protocols: pick([[], ["streamld.ld+json"]]),
    }),
    buckets: () => ({
      path: `${source.match ? `/events/buckets?match=${source.match}&` : `/streams/${source.stream}/buckets?`}${bucketOptions.map(pick).join("")}`,
    }),
    "Durable Streams": () => ({ path: `/ds/${pick(streams)}?offset=${pick(["-1", "now"])}${pick(["", "&live=sse", "&live=long-poll"])}` }),
  };
  const transport = pick([...Object.keys(transports), "SSE", "SSE", "WebSocket", "WebSocket", "long-poll"]);
  return { transport, role: source.match ? pick(["admin", "tenant"]) : "admin", ...transports[transport]() };
}

export class Recording {
  #text = "";
  #startedAt = performance.now();
  #hasTimedOut = false;
  hasEnded = false;
  /** True if a change began before the response did. Only a long-poll waits that long. */
  hasWaited = false;

  constructor(gateway, read) {
    if (read.message) this.#subscribe(gateway, read);
    else this.#request(gateway, read);
  }

  /** Omits what depends on the clock or on chance, and the field `access` of buckets, which 0.3.0 lacks. */
  get text() {
    const text = this.#text.includes('"stepMs"') ? this.#text.replace(/^Content-Length\n.*|"access":"\w*",|"nowMs":\d+/gm, "") : this.#text;
    return text.replace(/^(retry: |Date\n|X-Request-Id\n|Stream-Cursor\n).*/gm, "$1").replace(/"streamCursor":"\d+"/g, "");
  }

  /** A long-poll can time out on either side of a commit, and get a repaired row before or after the staleness ends. */
  get dependsOnTiming() {
    return this.#hasTimedOut || (this.hasWaited && this.#text.includes('"price":2'));
  }

  #end(how) {
    this.#text += `\n${how}`;
    this.hasEnded = true;
  }

  #request(gateway, { path, accept = "*/*", role }) {
    const request = http.get(gateway.base + path, { agent: false, headers: { accept, ...as(role) } }, (response) => {
      this.#hasTimedOut = path.includes("wait=60") && performance.now() - this.#startedAt >= 59_000;
      this.#text += `status ${response.statusCode}\n${response.rawHeaders.join("\n")}\n\n`;
      response.setEncoding("latin1").on("data", (text) => (this.#text += text));
      response.on("error", () => {}).on("close", () => this.#end(response.complete ? "complete" : "aborted"));
    });
    request.on("error", () => {});
  }

  #subscribe(gateway, { message, protocols, role }) {
    const socket = new WebSocket(`${gateway.ws}/replication`, protocols, { headers: as(role) });
    socket.on("open", () => socket.send(JSON.stringify(message)));
    socket.on("message", (bytes) => {
      this.#text += `${bytes}\n`;
      const received = JSON.parse(bytes);
      if (/Error|GapSignal|StreamEnded/.test(received["@type"]) && !received.position) socket.close();
    });
    socket.on("close", (code, reason) => this.#end(`closed ${code} ${reason}`));
  }
}
