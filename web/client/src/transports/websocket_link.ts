import { unreachable } from "../errors.js";
import { encode, probe, type ServerMessage } from "../protocol/wire.js";
import type { Link, LinkEvents, Parse } from "./link.js";

/** What is used of a WebSocket: browsers, Node and the package `ws` have it alike. */
export interface Socket {
  onopen: (() => void) | null;
  onmessage: ((message: { readonly data: unknown }) => void) | null;
  onclose: ((end: { readonly code: number; readonly reason: string }) => void) | null;
  onerror: (() => void) | null;
  send(text: string): void;
  close(): void;
}

export type SocketClass = new (url: string) => Socket;

const broken = 1006;
const tooLarge = 1009;
const expired = 4401;

export function openWebSocket(
  url: string,
  Socket: SocketClass,
  parse: Parse,
  events: LinkEvents,
): Link {
  const socket = new Socket(url);
  socket.onopen = events.onReady;
  socket.onmessage = ({ data }) => {
    const text = String(data);
    const messages = [parse(text)].flat() as ServerMessage[];
    // A message of a batch can close the link.
    for (const message of messages)
      if (socket.onmessage) events.onMessage(message, text.length / messages.length);
  };
  socket.onclose = ({ code, reason }) => {
    events.onEnd({
      reason: reason || (code === broken ? unreachable : `the WebSocket closed with code ${code}`),
      isRefused: code === expired,
      isTooLarge: code === tooLarge,
    });
  };
  socket.onerror = () => {}; // The close that follows says it.
  const send: Link["send"] = (message, isPipelined) => {
    const isSubscription = message["@type"] === "SubscriptionRequest";
    socket.send(encode({ ...message, ...(isSubscription && { "@batch": true }) }, isPipelined));
  };
  return {
    send,
    probe: () => send(probe),
    close() {
      socket.onopen = socket.onmessage = socket.onclose = null;
      socket.close();
    },
  };
}
