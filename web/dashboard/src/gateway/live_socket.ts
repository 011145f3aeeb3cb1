// What the client has in place of a WebSocket. Payloads arrive as their own text, and where a proxy lets no WebSocket
// through, plain requests do the same.

import { Observable } from "../dom/observable.js";
import { quotePayload } from "./event_text.js";
import { PolledSocket } from "./polled_socket.js";
import { addressOf } from "./rest.js";
import type { Socket } from "./socket.js";

/** Whether the live connection is none, but the gateway is asked each second. */
export const isPolling = new Observable(false);

const enough = 2; // One may have met a gateway that was just starting.
let refusals = 0;

/** The client calls it as a class. */
export function LiveSocket(url: string): Socket {
  isPolling.set(refusals >= enough);
  if (!isPolling.value) return openWebSocket(url);
  refusals = enough - 1; // If this one ends, too, a WebSocket is tried first.
  return new PolledSocket();
}

function openWebSocket(url: string): Socket {
  const socket = new WebSocket(url);
  const shown: Socket = {
    onopen: null,
    onmessage: null,
    onclose: null,
    onerror: null,
    send: (text) => socket.send(text),
    close: () => socket.close(),
  };
  let hasOpened = false;
  socket.onopen = () => {
    hasOpened = true;
    refusals = 0;
    shown.onopen?.();
  };
  socket.onmessage = ({ data }) => shown.onmessage?.({ data: readable(data as string) });
  socket.onclose = async (end) => {
    if (!hasOpened && (await isGatewayThere())) refusals += 1;
    shown.onclose?.(end);
  };
  return shown;
}

const readable = (message: string): string =>
  message.startsWith('{"@type":"ReplicationFrame"') ? quotePayload(message, 2) : message;

async function isGatewayThere(): Promise<boolean> {
  try {
    return (await fetch(addressOf("./healthz"), { signal: AbortSignal.timeout(3000) })).ok;
  } catch {
    return false;
  }
}
