// Every way to read, as a program uses it that sets no option except where to start, and handles no signal that it can ignore.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { setTimeout as pause } from "node:timers/promises";
import { EventSource } from "eventsource";
import { allTransports, connect } from "../../../support/client.mjs";
import { program, runToEnd } from "../../../support/gateway.mjs";
import { tokens } from "../../../support/http.mjs";
import { needsCommand, python } from "../../../support/tools.mjs";
import { eventsPath, openReader, readResponse } from "../../../support/transports.mjs";
import { pythonReaders } from "../completeness/python_readers.mjs";
import { bucketReader } from "../completeness/readers.mjs";

/**
 * @typedef {object} Read
 * @property {import("node:test").TestContext} t Readers stop when it ends.
 * @property {{port: number, base: string}} to
 * @property {{stream?: string | string[], match?: string}} subject
 * @property {import("../completeness/observation.mjs").Observation} seen
 * @property {(signal: string) => void} tell Records that the program has received a signal or an error.
 * @property {Promise<void>} changed Resolves when the scenario has made its change and the gateway is reachable.
 *
 * @typedef {object} Reader
 * @property {string} name
 * @property {"stream" | "streams" | "pattern"} of
 * @property {"follows" | "resumes" | "once"} kind It stays connected, reads before and after the change, or reads only after it.
 * @property {(read: Read) => Promise<void>} read Returns if the read ends.
 */

/** A browser shows a page only that the source is closed. Status 204 means that the stream is complete. */
const eventSource =
  (format) =>
  ({ t, to, subject, seen, tell }) =>
    new Promise((resolve) => {
      const source = new EventSource(to.base + eventsPath({ ...subject, after: 0, format }));
      t.after(() => source.close());
      source.onmessage = ({ data }) => seen.event(format ? { payload: JSON.parse(data) } : JSON.parse(data).event);
      source.onerror = ({ code }) => {
        if (source.readyState !== EventSource.CLOSED) return;
        if (code !== 204) tell(`status ${code}`);
        resolve();
      };
    });

/** Records an item of transports.mjs. Returns true if the read is over. */
function record({ type, event, gap, message, detail, isTransient }, { subject, seen, tell }) {
  if (event) seen.event(event);
  if (gap) tell(`gap ${gap.reason}`);
  if (message?.reason === "abandoned") tell("abandoned");
  assert.ok(type !== "error" || isTransient, detail);
  return Boolean(gap) || (type === "end" && !subject.match);
}

/** Repeats `attempt` until it returns true. */
async function reconnecting({ t }, attempt) {
  let isOver = false;
  t.after(() => {
    isOver = true;
  });
  while (!isOver && !(await attempt())) await pause(50); // This is the program's delay between attempts.
}

/** Without `ref`, the only cursor that a program receives is that of each frame. */
function webSocket(read) {
  let after = 0;
  return reconnecting(read, async () => {
    const socket = await openReader(read.to, "WebSocket", { ...read.subject, after, signals: false }).catch((error) => assert.ok(error.isTransient));
    if (!socket) return false;
    read.t.after(socket.close);
    for (let item = await socket.next(); item.type !== "close"; item = await socket.next()) {
      if (record(item, read)) return true;
      if (item.event) after = item.position ?? item.event.sequence;
    }
    return false;
  });
}

/** Reads one page or range. Returns whether the read is over, and the parameters with which it continues. */
async function readOnce(read, transport, options) {
  const headers = transport === "NDJSON" ? {} : { accept: "application/json" };
  const { items, response } = await readResponse(read.to, transport, { ...read.subject, ...options, headers, fresh: true });
  for (const reason of tokens(response?.headers["streamld-incomplete"])) read.tell(reason);
  if (transport !== "NDJSON" && response?.status === 200 && response.json.reason) read.tell(response.json.reason);
  const isOver = items.map((item) => record(item, read)).includes(true);
  if (response?.status !== 200) return { isOver, next: options };
  // A stream's range has no position, and its epoch is in a header.
  const end = items.find(({ type }) => type === "position") ?? {};
  const { position, cursor = read.seen.events.at(-1)?.sequence, epoch = response.headers["streamld-epoch"] } = end;
  return { isOver, next: read.subject.match ? { after: position } : { after: cursor, epoch } };
}

const withEpoch = (next) => next;
const bare = ({ after }) => ({ after });

function longPolls(read) {
  let options = { after: 0 };
  return reconnecting(read, async () => {
    const { isOver, next } = await readOnce(read, "long-poll", options);
    options = next;
    return isOver || read.seen.isDone;
  });
}

const resuming = (transport, keep) => async (read) => {
  const { next } = await readOnce(read, transport, { after: 0 });
  await read.changed;
  await readOnce(read, transport, keep(next));
};

async function buckets({ to, subject, seen, tell }) {
  await bucketReader.read(to, { match: subject.match, streams: [subject.stream], options: {} }, seen);
  for (const reason of seen.reasons) tell(reason);
}

const javaScriptLoop =
  (transport) =>
  async ({ t, to, subject: { stream, match }, seen, tell }) => {
    const client = connect(t, to, { transport });
    try {
      for await (const event of match ? client.subscribeMatching(match, { after: "0" }) : client.subscribe(stream, { after: 0 })) seen.event(event);
    } catch (error) {
      if (!error.gap && error.code !== "abandoned") throw error;
      tell(error.message);
    }
  };

async function pythonLoop({ to, subject, seen, tell }) {
  try {
    await pythonReaders[0].read(to, { streams: [subject.stream], options: { after: 0 } }, seen);
    for (const { reason } of seen.gaps) tell(`gap ${reason}`);
  } catch (error) {
    if (!/AbandonedError/.test(error.actual)) throw error;
    tell("abandoned");
  }
}

const commandLine = (name, { to, subject: { stream, match } }) => [name, ...(match ? ["--match", match] : [stream]), "--json", "--url", to.base];

/** Nobody watches the standard error of a pipe, so only the exit status counts as a signal. */
async function tail(read) {
  const child = spawn(program, [...commandLine("tail", read), "--after", "0"]);
  read.t.after(() => child.kill("SIGKILL"));
  createInterface(child.stdout).on("line", (line) => read.seen.event(JSON.parse(line)));
  const [[code], stderr] = await Promise.all([once(child, "close"), text(child.stderr)]);
  assert.ok(!code || code === 1, stderr);
  if (code === 1) read.tell(stderr);
}

async function readCommand(read, ...start) {
  const { code, stdout, stderr } = await runToEnd([...commandLine("read", read), ...start]);
  assert.ok(code === 0 || code === 1, stderr);
  if (code === 1 || stderr) read.tell(stderr);
  for (const line of stdout.split("\n").filter(Boolean)) read.seen.event(JSON.parse(line));
}

async function resumingReadCommand(read) {
  await readCommand(read);
  await read.changed;
  await readCommand(read, "--after", `${read.seen.events.at(-1).sequence}`);
}

const both = ["stream", "pattern"];

/** @type {Reader[]} */
export const readers = [
  ["EventSource", ["stream", "streams", "pattern"], "follows", eventSource()],
  ["EventSource with format=payload", ["stream", "streams", "pattern"], "follows", eventSource("payload")],
  ["EventSource with format=raw", ["stream"], "follows", eventSource("raw")],
  ["WebSocket", both, "follows", webSocket],
  ["long-polls", both, "follows", longPolls],
  ["long-polls with a bare cursor", ["stream"], "resumes", resuming("long-poll", bare)],
  ["pages", both, "resumes", resuming("page", withEpoch)],
  ["pages with a bare cursor", ["stream"], "resumes", resuming("page", bare)],
  ["ranges", both, "resumes", resuming("NDJSON", withEpoch)],
  ["ranges with a bare cursor", ["stream"], "resumes", resuming("NDJSON", bare)],
  ["one page", both, "once", (read) => readOnce(read, "page", {})],
  ["one range", both, "once", (read) => readOnce(read, "NDJSON", {})],
  ["buckets", both, "once", buckets],
  ...allTransports.map((transport) => [`JavaScript over ${transport}`, both, "follows", javaScriptLoop(transport)]),
  ["Python", needsCommand(python, "-c", "import httpx") ? [] : ["stream"], "follows", pythonLoop],
  ["tail", both, "follows", tail],
  ["read", both, "once", readCommand],
  ["read --after", ["stream"], "resumes", resumingReadCommand],
].flatMap(([name, subjects, kind, read]) => subjects.map((of) => ({ name: `${name} (${of})`, of, kind, read })));
