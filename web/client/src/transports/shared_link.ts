import { encode, probe } from "../protocol/wire.js";
import { isPresence } from "../writes/presence.js";
import type { Link, LinkEvents } from "./link.js";

/**
 * The way through a SharedWorker (worker.ts) that has one connection for all tabs; it is spoken to as a gateway is. Its
 * `script` must be of the page's origin. Tabs that give the same `name` share.
 */
export function openSharedLink(script: string, name: string, events: LinkEvents): Link {
  const worker = new SharedWorker(script, { type: "module", name });
  const { port } = worker;
  const over = new AbortController();
  // A lock tells the worker that this tab is gone, in whatever way it went.
  const seat = `streamld ${Math.random()}`;
  const hold = () =>
    new Promise<void>((release) => {
      over.signal.addEventListener("abort", () => release());
      port.postMessage(JSON.stringify({ "@type": "Seat", seat }));
      if (over.signal.aborted) release();
      else port.onmessage = takeGreeting;
    });
  const take = ({ data }: MessageEvent) => events.onMessage(JSON.parse(data), data.length);
  const fail = () => events.onEnd({ reason: "the shared worker did not start" });
  const takeGreeting = () => {
    port.onmessage = take;
    events.onAlive();
    events.onReady();
  };
  worker.onerror = fail;
  navigator.locks.request(seat, hold);
  const send: Link["send"] = (message) => {
    if (isPresence(message)) return; // The connection is about to replace this link with its own.
    // The worker treats a Publish without a payload as a close.
    if ("tombstone" in message)
      port.postMessage(JSON.stringify({ ...message, "@type": "Tombstone" }));
    else port.postMessage(encode(message));
  };
  return {
    send,
    probe: () => send(probe),
    wake: () => port.postMessage('{"@type":"Wake"}'),
    close() {
      worker.onerror = port.onmessage = null;
      over.abort();
    },
  };
}
