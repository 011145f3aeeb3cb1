import { unreachable } from "./errors.js";
import type { Link, LinkEvents, Parse } from "./link.js";
import { encode, probe, type ServerMessage } from "./wire.js";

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
    events.onMessage(parse(text) as ServerMessage, text.length);
  };
  socket.onclose = ({ code, reason }) => {
    events.onEnd({
      reason: reason || (code === broken ? unreachable : `the WebSocket closed with code ${code}`),
      isRefused: code === expired,
      isTooLarge: code === tooLarge,
    });
  };
  socket.onerror = () => {}; // The close that follows says it.
  const send: Link["send"] = (message, isPipelined) => socket.send(encode(message, isPipelined));
  return {
    send,
    probe: () => send(probe),
    close() {
      socket.onopen = socket.onmessage = socket.onclose = null;
      socket.close();
    },
  };
}
