// Makes reads comparable with release 0.4.0, which has other defaults. Both builds get the same request, with explicit options
// wherever the defaults differ. The comparison then ignores the differences that no option controls.

import { call } from "../support/http.mjs";

export async function hasEarlierDefaults(gateway) {
  return (await call(gateway, "GET", "/streams/a.plain/events?after=9999")).status === 200;
}

const startOptions = ["after", "last", "since", "from", "consumer"];

/** A request for a pattern is SSE, unless it has `limit`. */
const isSse = ({ transport, path }) => transport.startsWith("SSE") || (transport === "page" && path.includes("match=") && !path.includes("limit="));

export function withExplicitOptions(read) {
  const { transport, message } = read;
  if (message) return message.from === "snapshot" ? { ...read, message: { ...message, ref: 1 } } : read;
  let { path } = read;
  const query = new URLSearchParams(path.split("?")[1]);
  if (isSse(read) && !query.has("id")) path += "&id=epoch";
  if (isSse(read) && query.has("match") && !query.has("gap")) path += "&gap=event";
  if (query.get("from") === "snapshot") path += "&strict=false";
  if (transport === "range" && !query.has("match") && !startOptions.some((name) => query.has(name))) path += "&from=oldest";
  if (["page", "range"].includes(transport) && (query.has("consumer") || Number(query.get("after")) > 0)) path += "&strict=true";
  return { ...read, path };
}

export function withoutNewSignals(text, read) {
  const { path, message } = read;
  if (message) return message.ref ? text : text.replace(/^\{.*"@type":"(Staleness|Subscribed)".*\n/gm, "");
  if (!isSse(read)) return text;
  let common = text.replace(/^event: gap\nid: (gap\..*|.*\.[0-9a-f]{16}.*)\n/gm, "event: gap\n");
  if (common.includes("event: gap\n")) common = common.replace(/^Content-Length\n.*/m, "");
  // Only the response to a shutdown ends with a `retry:` line.
  common = common.replace(/^(retry: \n\n\n)complete$/m, "$1aborted");
  if (/safe=true|gap=event/.test(path)) return common;
  return common.replace(/^event: staleness\n(.+\n)+\n/gm, "").replace(/(?<="Position".*),"(head":\d+|heads":\{.*?\})/g, "");
}
