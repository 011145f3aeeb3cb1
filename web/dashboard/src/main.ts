// Puts the page together: its header, and the view that the address names.

import { createClient } from "@streamld/client";
import type { InternalOptions } from "../../client/src/connection/settings.js";
import { showActivity } from "./activity/activity_view.js";
import { noHistory, record } from "./activity/history.js";
import { parseMetrics } from "./activity/metrics.js";
import type { App } from "./app.js";
import { describeConnection } from "./connection.js";
import { showPatternConsumers } from "./consumers/pattern_consumers_view.js";
import { button, element, setAttribute, setText } from "./dom/element.js";
import { preventRepeatedActions } from "./dom/form_parts.js";
import { Observable } from "./dom/observable.js";
import { repeat } from "./dom/schedule.js";
import { access, currentToken, isRestricted, tokenChange } from "./gateway/access.js";
import { parseKeepingPayloads } from "./gateway/event_text.js";
import { GatewayError, reach, readJson, readText, streamPath } from "./gateway/rest.js";
import {
  claimAddress,
  identified,
  isAddressInherited,
  needsLogin,
  session,
  signIn,
  signOut,
  watchSession,
} from "./gateway/session.js";
import { showOverview } from "./overview/overview_view.js";
import { showReaders } from "./readers/readers_view.js";
import { parseRoute, type Route, replaceAddress } from "./route.js";
import { showStream } from "./streams/stream_page.js";
import { showStreams } from "./streams/streams_view.js";
import { guardWithForm } from "./token_form.js";

// Somebody is waiting for the page, so it retries more often than a program would. Each tab has its own connection,
// because a shared one would send every tail through a worker.
const clientOptions: InternalOptions = {
  url: new URL(".", document.baseURI),
  retry: { maximum: 3000 },
  token: currentToken,
  // With SSE, six tabs would use all of a browser's HTTP/1.1 connections.
  transports: ["websocket", "polling"],
  parse: parseKeepingPayloads,
};
const app: App = { client: createClient(clientOptions), history: new Observable(noHistory) };
const outlet = element("main", "page");
const links: readonly (readonly [Route["view"], HTMLAnchorElement])[] = [
  ["overview", element("a", "top__link", { href: "#/overview" }, "Overview")],
  ["streams", element("a", "top__link", { href: "#/streams" }, "Streams")],
  ["readers", element("a", "top__link", { href: "#/readers" }, "Subscribers")],
  ["activity", element("a", "top__link", { href: "#/activity" }, "Activity")],
];

document.body.append(header(), outlet);
watchSession(outlet);
watchMetrics();
preventRepeatedActions();
let shown = new AbortController();
session.addEventListener("abort", () => shown.abort());
window.addEventListener("hashchange", () => {
  void showAddress(catchFocus);
});
window.addEventListener("keydown", (event) => {
  const isTyping = event.target instanceof Element && event.target.matches("input, textarea");
  const search = firstOf("input[type=search]");
  if (event.key !== "/" || isTyping || !search) return;
  event.preventDefault();
  search.focus();
});
void showAddress();
const opened = () => {
  catchFocus();
  tryLive(); // It may wait for its next try.
};
guardWithForm(outlet, opened, session);
let wasLost = false;
reach.watch(({ state }) => {
  const isLost = state === "lost";
  // A connection that has died in silence finds out when it is asked.
  if (isLost && !wasLost) tryLive();
  wasLost = isLost;
}, session);

/** The client looks at its connection when a page comes back. */
function tryLive(): void {
  window.dispatchEvent(new Event("pageshow"));
}

/** What had the focus may have gone with the view before. */
function catchFocus(): void {
  if (document.activeElement === document.body) firstOf("[role=grid]")?.focus();
}

function firstOf(selector: string): HTMLElement | null {
  return outlet.querySelector<HTMLElement>(selector);
}

async function showAddress(ready?: () => void): Promise<void> {
  shown.abort();
  shown = new AbortController();
  const { signal } = shown;
  outlet.replaceChildren();
  if (isAddressInherited()) {
    document.title = "streamld";
    await identified;
  }
  const address = isAddressInherited() && (await withoutPrivateParts(location.hash));
  if (signal.aborted || session.aborted) return;
  if (address) replaceAddress(address);
  claimAddress();
  show(address ? catchFocus : ready);
}

/** The query has text that the previous user typed, and even the name of a stream can be private. */
async function withoutPrivateParts(address: string): Promise<string> {
  const route = parseRoute(address);
  const isReadable =
    !("stream" in route && route.stream) ||
    (await readJson(streamPath(route.stream)).catch(() => false));
  return isReadable ? address.split("?")[0] || "#/" : "#/streams";
}

/** Calls `ready` when the view is in the page. */
function show(ready = () => {}): void {
  const route = parseRoute(location.hash);
  const section = "stream" in route && route.stream ? "streams" : route.view;
  for (const [view, link] of links) setAttribute(link, "aria-current", view === section && "page");
  document.title = `${titleOf(route)} · streamld`;
  if (route.view === "overview") showOverview(outlet, app, shown.signal);
  else if (route.view === "streams") showStreams(outlet, route, shown.signal);
  else if (route.view === "activity") showActivity(outlet, app, shown.signal);
  else if (route.view === "readers" && !route.stream) showReaders(outlet, route, shown.signal);
  else if (route.view === "pattern-consumers")
    showPatternConsumers(outlet, route.match, shown.signal);
  else showStream(outlet, route, app, ready, shown.signal);
  ready();
}

function titleOf(route: Route): string {
  if (route.view === "overview") return "Overview";
  if (route.view === "streams") return "Streams";
  if (route.view === "pattern-consumers") return "Consumers of a pattern";
  return route.view === "activity" ? "Activity" : route.stream || "Subscribers";
}

function header(): HTMLElement {
  const name = element("a", "top__name", { href: "#/overview" }, "streamld");
  const nav = element(
    "nav",
    "top__links",
    { "aria-label": "Main" },
    ...links.map(([, link]) => link),
  );
  const words = element("span", "connection__words");
  const detail = element("p", "connection__detail");
  const connection = element("div", "connection", { role: "status" }, words, detail);
  const tell = () => {
    const said = describeConnection(reach.value, app.client.status, access.value, needsLogin.value);
    setAttribute(connection, "data-tone", said.tone);
    setText(words, said.words);
    // What is wrong stands there for all to see; the rest is for whoever points at it.
    words.title = said.detail;
    setText(detail, said.tone === "bad" ? said.detail : "");
  };
  const forget = button("button button--quiet top__forget", "Sign out", signOut);
  const enter = button("button button--quiet top__forget", "Sign in", signIn);
  const showButtons = () => {
    const { token, isWanted } = access.value;
    forget.hidden = token === undefined;
    enter.hidden = token !== undefined || isWanted || !isRestricted.value;
    tell();
  };
  access.watch(showButtons, session);
  isRestricted.watch(showButtons, session);
  reach.watch(tell, session);
  needsLogin.watch(tell, session);
  app.client.onStatus(tell);
  return element("header", "top", {}, name, nav, connection, enter, forget);
}

function watchMetrics(): void {
  const look = async () => {
    const used = access.value;
    try {
      const metrics = parseMetrics(await readText("./metrics", session, "text/plain"));
      app.history.set(record(app.history.value, metrics, Date.now() / 1000));
    } catch (error) {
      if (error instanceof GatewayError && error.code === "forbidden") {
        app.history.set({ ...noHistory, isForbidden: true });
        await tokenChange(used);
        return;
      }
      app.history.set({
        ...app.history.value,
        fault: error instanceof Error ? error.message : String(error),
      });
    }
  };
  // The history has no holes for whoever looks elsewhere for a while.
  void repeat(look, () => 2000, session, { evenHidden: true });
}
