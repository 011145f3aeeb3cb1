// What the page says about its connection: the worse of what requests and the live connection tell.

import type { ConnectionStatus } from "@streamld/client";
import { time } from "./dom/format.js";
import type { Access } from "./gateway/access.js";
import type { Reach } from "./gateway/rest.js";

export interface ConnectionWords {
  readonly tone: "good" | "busy" | "bad";
  readonly words: string;
  readonly detail: string;
}

export function describeConnection(
  reach: Reach,
  live: ConnectionStatus,
  { isWanted }: Access,
  needsLogin: boolean,
): ConnectionWords {
  if (live.state === "offline")
    return { tone: "bad", words: "Offline", detail: "This device has no network connection." };
  if (needsLogin)
    return {
      tone: "bad",
      words: "Login needed",
      detail:
        "Your session at the proxy seems to have ended, so this page is out of date. Reload it to log in again.",
    };
  if (reach.state === "lost") {
    const since = time(reach.since / 1000);
    return {
      tone: "bad",
      words: "Disconnected",
      detail: `The gateway has been unreachable since ${since} (${reach.reason}). The data on this page may be out of date. Retrying.`,
    };
  }
  if (isWanted)
    return {
      tone: "busy",
      words: "Signed out",
      detail: "This gateway requires a token.",
    };
  switch (live.state) {
    case "waiting":
      return {
        tone: "bad",
        words: "Reconnecting",
        detail: broken(live.reason),
      };
    case "connecting":
      return { tone: "busy", words: "Connecting", detail: "Opening the live connection." };
    case "closed":
      return {
        tone: "bad",
        words: "Not live",
        detail: live.reason ?? "The gateway refused the live connection.",
      };
    case "open":
      return {
        tone: "good",
        words: "Connected",
        detail: live.polling
          ? "The WebSocket connection failed, so the dashboard polls the gateway every second."
          : "Receiving live events over WebSocket.",
      };
    case "idle":
      return reach.state === "unknown"
        ? { tone: "busy", words: "Connecting", detail: "Waiting for the gateway to respond." }
        : {
            tone: "good",
            words: "Connected",
            detail: "The gateway is responding.",
          };
  }
}

function broken(reason = "no connection"): string {
  return `The live connection was lost (${reason}). Retrying.`;
}
