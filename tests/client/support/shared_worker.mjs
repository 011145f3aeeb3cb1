// Runs the real shared worker in Node, for seeded runs that would be too slow in a browser.

import { readFileSync } from "node:fs";
import { createContext, runInContext } from "node:vm";
import WebSocket from "ws";

const script = readFileSync(new URL("../../../web/client/dist/worker.js", import.meta.url), "utf8");
const connectors = new Map();

/** The Web Locks API: the requests for one name take turns. */
const turns = new Map();
const locks = { request: (name, hold) => turns.set(name, Promise.resolve(turns.get(name)).then(hold)) };

Object.defineProperty(globalThis, "navigator", { value: { locks } });
globalThis.SharedWorker = class {
  constructor(url, { name }) {
    const { port1, port2 } = new MessageChannel();
    this.port = port1;
    connectors.get(new URL(url).origin)(name, port2);
  }
};

/** Returns the options of a client that connects to `site` through a worker. `network` replaces its `fetch` or `WebSocket`. */
export function sharedOptions(t, site, network) {
  const scope = new EventTarget();
  const ports = [];
  const start = (name) => {
    const builtIns = { setTimeout, clearTimeout, queueMicrotask, console, atob, fetch, WebSocket, MessageChannel };
    const classes = { AbortController, Blob, DOMException, Event, Headers, TextDecoder, URL, URLSearchParams };
    const events = { addEventListener: scope.addEventListener.bind(scope), dispatchEvent: scope.dispatchEvent.bind(scope) };
    const place = { self: { name }, location: new URL(`${site.base}/streamld/worker.js`), navigator: { locks } };
    runInContext(script, createContext({ ...builtIns, ...classes, ...events, ...place, ...network }));
  };
  connectors.set(site.base, (name, port) => {
    if (ports.push(port) === 1) start(name);
    scope.dispatchEvent(Object.assign(new Event("connect"), { ports: [port] }));
  });
  t.after(() => {
    for (const port of ports) port.close();
  });
  return { transports: ["shared"] };
}
