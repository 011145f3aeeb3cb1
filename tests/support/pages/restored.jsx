// A page whose user is in localStorage, where another page can change it.

import { createClient } from "@streamld/client";
import "@streamld/client/chart";
import { useCollection } from "@streamld/client/react";
import { createRoot } from "react-dom/client";

function Table({ match, client }) {
  const { rows } = useCollection({ match }, { client });
  const text = [...rows.values()]
    .map(({ n }) => n)
    .sort()
    .join();
  if (text !== app.shown.at(-1)) app.shown.push(text);
  return text;
}

const app = {
  createClient,
  calls: 0,
  shown: [],
  events: [],
  gate: Promise.withResolvers(),
  async token() {
    const { token, fault } = localStorage;
    app.calls += 1;
    if (fault === "throws") throw new Error("the session has ended");
    if (fault === "hangs") await app.gate.promise;
    return token;
  },
  start(match, { option = "token", polls, ...options }) {
    // Without these, the client falls back to polling.
    const blocked = polls && {
      WebSocket: class extends WebSocket {
        constructor(url) {
          super(url.replace("replication", "missing"));
        }
      },
      fetch: (url, init) =>
        new Headers(init?.headers).get("Accept")?.includes("event-stream") ? Promise.reject(new TypeError("blocked")) : fetch(url, init),
    };
    app.client = createClient({ [option]: app.token, retry: { minimum: 50, maximum: 200 }, ...blocked, ...options });
    app.client.subscribeMatching(match, { onEvent: ({ payload }) => app.events.push(payload.n), onState: (state) => (app.state = state) });
    createRoot(document.body.appendChild(document.createElement("p"))).render(<Table match={match} client={app.client} />);
  },
  /** Records how a call ends. */
  note(name, promise) {
    promise.then(
      () => (app[name] = "resolved"),
      (error) => (app[name] = error.code),
    );
  },
};
window.app = app;
addEventListener("pageshow", ({ persisted }) => (app.isRestored = persisted));
document.addEventListener("freeze", () => localStorage.setItem("isFrozen", true));
