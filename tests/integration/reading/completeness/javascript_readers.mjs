// The reads, subscriptions and views of the JavaScript client.

import WebSocket from "ws";
import { createStreamCollection } from "../../../../web/client/dist/collection.js";
import { createClient } from "../../../../web/client/dist/index.js";
import { createStreamStore } from "../../../../web/client/dist/store.js";
import { transportOptions } from "../../../support/client.mjs";
import { within } from "../../../support/wait.mjs";
import { keepsTable } from "./model.mjs";

const withClient = (read, transport) => async (to, request, seen) => {
  const client = createClient({ url: to.base, WebSocket, ...transportOptions(transport), retry: { minimum: 20, maximum: 200 } });
  try {
    await within(read(client, request, seen), "the client's read");
  } catch (error) {
    if (!error.gap) throw error;
    seen.gap(error.gap);
    seen.hasStopped = true;
  } finally {
    client.close();
  }
};

async function read(client, { streams, filterOptions, count }, seen) {
  const events = await client.read(streams[0], { ...filterOptions, limit: count });
  seen.notice(events.incomplete);
  for (const event of events) seen.event(event);
}

async function readMatching(client, { match, start, options, filterOptions }, seen) {
  let page;
  do {
    const place = page ? { ...filterOptions, after: page.next, ...(start === "latest" && { removals: true }) } : options;
    page = await client.readMatching(match, { ...place, limit: 7 });
    seen.notice(page.incomplete);
    for (const gap of page.gaps) seen.gap(gap);
    for (const event of page.events) seen.event(event);
  } while (!page.isCaughtUp && !seen.isDone);
}

async function subscribe(client, { match, streams, options }, seen) {
  const settings = {
    ...options,
    gap: "stop",
    onState: (state) => state === "live" && seen.notice(subscription.incomplete),
    onIncomplete: (incomplete) => seen.notice(incomplete),
  };
  const subscription = match ? client.subscribeMatching(match, settings) : client.subscribe(streams[0], settings);
  for await (const event of subscription) {
    seen.notice(subscription.incomplete);
    seen.event(event);
    if (seen.isDone) break;
  }
}

/** Records the first view that is live and has the final events. */
async function watch(store, eventsOf, request, seen) {
  let unsubscribe;
  const last = await new Promise((resolve, reject) => {
    unsubscribe = store.subscribe((view) => {
      if (view.error) reject(view.error);
      if (view.state !== "live") return;
      seen.notice();
      if (eventsOf(view).filter(({ payload }) => payload?.isFinal).length === request.streams.length) resolve(view);
    });
  }).finally(() => unsubscribe());
  seen.notice(last.incomplete);
  for (const event of eventsOf(last)) seen.event(event);
}

function list(client, request, seen) {
  const store = createStreamStore(request.streams[0], { ...request.options, client, gap: "stop" });
  return watch(store, ({ events }) => events, request, seen);
}

function table(client, request, seen) {
  const { match, streams, filterOptions } = request;
  const rowsOf = ({ rows }) => [...rows.values()].sort((a, b) => a.id - b.id).map((payload) => ({ payload }));
  return watch(createStreamCollection(match ? { match } : streams[0], { ...filterOptions, client }), rowsOf, request, seen);
}

/** @type {import("./readers.mjs").Reader[]} */
export const javaScriptReaders = [
  { name: "client.read", read: withClient(read), accepts: (request) => !request.match && request.start === "last" && !keepsTable(request) },
  { name: "client.readMatching", read: withClient(readMatching), accepts: ({ match }) => Boolean(match) },
  { name: "client.subscribe over WebSocket", read: withClient(subscribe, "websocket"), follows: true },
  { name: "client.subscribe over SSE", read: withClient(subscribe, "sse"), follows: true },
  { name: "client.subscribe by polling", read: withClient(subscribe, "polling"), follows: true },
  { name: "createStreamStore", read: withClient(list), follows: true, accepts: ({ match, start }) => !match && start !== "live" },
  { name: "createStreamCollection", read: withClient(table), follows: true, reloads: true, accepts: ({ start }) => start === "latest" },
].map((reader) => ({ ...reader, continuesSearch: true }));
