// The subscribers and publishers of one site. They run in a child process, because two sites together would exceed the limit on open
// files. The parent sends `{command, options}` and receives `{result}` or `{error}`, one command at a time.

import assert from "node:assert/strict";
import { once } from "node:events";
import http from "node:http";
import net from "node:net";
import { setTimeout as pause } from "node:timers/promises";
import { spread } from "../../support/delays.mjs";
import { generator } from "../../support/random.mjs";
import { SseParser } from "../../support/sse.mjs";
import { until, within } from "../../support/wait.mjs";
import { sign } from "../tokens.mjs";
import { keysPerStream, payloadOf, prefix } from "./store.mjs";

const { secret, streams, subscribers: subscriberCount } = JSON.parse(process.argv[2]);
const connectingMax = 1000;
const connectionsPerGateway = 128;
const drainSeconds = 20;
const random = generator();
const publisherToken = sign(secret, "backend", { publish: [`${prefix}*`] });
const subscribers = Array.from({ length: subscriberCount }, (_, user) => ({
  user,
  token: sign(secret, String(user), { subscribe: [`${prefix}${user}`] }),
}));
let faults = [];
let deliveryDelays = [];

function receive(subscriber, { event, data, lastEventId }) {
  const message = JSON.parse(data);
  subscriber.lastEventId = lastEventId;
  if (event === "position") {
    subscriber.cursor ??= message.cursor;
  } else if (event !== undefined) {
    faults.push(`subscriber ${subscriber.user} received ${data}`);
  } else {
    // A table omits the events that later ones have replaced.
    const isInOrder = subscriber.isLoading ? message.cursor > subscriber.cursor : message.cursor === subscriber.cursor + 1;
    if (!isInOrder) faults.push(`subscriber ${subscriber.user} received event ${message.cursor} after ${subscriber.cursor}`);
    subscriber.cursor = message.cursor;
    subscriber.received += 1;
    if (message.event.payload.dueAt) deliveryDelays.push(performance.now() - message.event.payload.dueAt);
  }
}

/** Resolves when the subscriber has reached `head`. */
function subscribe(subscriber, port, head, start) {
  const isResuming = start === "resume";
  Object.assign(subscriber, { head, cursor: isResuming ? subscriber.cursor : undefined, received: 0, isLoading: start === "latest" });
  const path = `/streams/${prefix}${subscriber.user}/events?safe=true${subscriber.isLoading ? "&from=latest" : ""}`;
  const headers = { accept: "text/event-stream", authorization: `Bearer ${subscriber.token}` };
  if (isResuming) headers["last-event-id"] = subscriber.lastEventId;
  return new Promise((resolve, reject) => {
    const parser = new SseParser((event) => {
      receive(subscriber, event);
      if (subscriber.cursor !== head) return;
      subscriber.isLoading = false;
      resolve();
    });
    const request = http.get({ host: "127.0.0.1", port, path, headers, agent: false }, (response) => {
      if (response.statusCode === 200) response.on("data", (bytes) => parser.feed(bytes));
      else reject(new Error(`subscriber ${subscriber.user} received status ${response.statusCode}`));
    });
    subscriber.request = request.on("error", reject).on("close", () => {
      if (subscriber.request === request) faults.push(`subscriber ${subscriber.user} was disconnected`);
    });
  });
}

/** Connects all subscribers, and waits until they have caught up. `start` is "live", "resume" or "latest". */
async function connect({ ports, heads, start }) {
  faults = [];
  const waiting = subscribers.values();
  const connectInTurn = async () => {
    for (const subscriber of waiting) await subscribe(subscriber, ports[subscriber.user % ports.length], heads[subscriber.user], start);
  };
  await within(Promise.all(Array.from({ length: connectingMax }, connectInTurn)), "the subscribers to catch up", 300);
  assert.equal(faults.length, 0, faults[0]);
  assert.ok(start !== "latest" || subscribers.every(({ received }) => received === keysPerStream), "a table has the wrong number of rows");
}

function disconnect() {
  for (const subscriber of subscribers) {
    subscriber.request?.destroy();
    subscriber.request = null;
  }
}

/** A keep-alive connection for pipelined publishes. It is a bare socket, because Node's HTTP client would limit the rate. */
async function openPublisher(port, acknowledgementDelays) {
  const socket = net.connect({ host: "127.0.0.1", port, noDelay: true }).setEncoding("latin1");
  const pending = [];
  let rest = "";
  socket.on("error", (error) => faults.push(`a publisher failed: ${error.message}`));
  socket.on("data", (text) => {
    const responses = (rest + text).split("}");
    rest = responses.pop();
    for (const response of responses) {
      const { user, dueAt } = pending.shift();
      const sequence = Number(/"sequence":(\d+)/.exec(response)?.[1]);
      acknowledgementDelays.push(performance.now() - dueAt);
      if (!sequence) faults.push(`a publish failed: ${response.slice(response.indexOf("{"))}}`);
      else if (user < subscriberCount) subscribers[user].head = Math.max(subscribers[user].head, sequence);
    }
  });
  await once(socket, "connect");
  const headers = `Host: 127.0.0.1\r\nAuthorization: Bearer ${publisherToken}\r\nContent-Type: application/json\r\nContent-Length: 256`;
  const send = (user, dueAt) => {
    pending.push({ user, dueAt });
    const target = `/streams/${prefix}${user}/events?key=k${random.between(0, keysPerStream - 1)}`;
    socket.write(`POST ${target} HTTP/1.1\r\n${headers}\r\n\r\n${payloadOf({ dueAt })}`);
  };
  return { send, close: () => socket.destroy() };
}

/** Publishes to random streams from the Unix time `startMs`, without waiting for responses. Delays count from when a publish was due. */
async function publish({ ports, rate, seconds, startMs }) {
  deliveryDelays = [];
  const acknowledgementDelays = [];
  const open = (_, index) => openPublisher(ports[index % ports.length], acknowledgementDelays);
  const publishers = await Promise.all(Array.from({ length: connectionsPerGateway * ports.length }, open));
  const total = Math.round(rate * seconds);
  const start = performance.now() + startMs - Date.now();
  for (let sent = 0; sent < total; sent += 1) {
    const dueAt = start + (sent * 1000) / rate;
    if (dueAt > performance.now()) await pause(Math.ceil(dueAt - performance.now()));
    publishers[sent % publishers.length].send(random.between(0, streams - 1), dueAt);
  }
  const isDrained = () => acknowledgementDelays.length === total && subscribers.every(({ cursor, head }) => cursor === head);
  await until(isDrained, "the last responses and deliveries", drainSeconds).catch((error) => faults.push(error.message));
  for (const { close } of publishers) close();
  const p99 = (delays) => (delays.length > 0 ? spread(delays).p99 : 0);
  return {
    published: total,
    delivered: deliveryDelays.length,
    acknowledgementMs: p99(acknowledgementDelays),
    deliveryMs: p99(deliveryDelays),
    fault: faults.length > 0 ? `${faults[0]} (${faults.length} faults in all)` : null,
  };
}

const commands = { connect, disconnect, publish };
process.on("disconnect", () => process.exit());
process.on("message", async ({ command, options }) => {
  try {
    process.send({ result: await commands[command](options) });
  } catch (error) {
    process.send({ error: error.message });
  }
});
