// The Python client. One process runs all reads, because the interpreter is slow to start.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { env } from "node:process";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { python } from "../../../support/tools.mjs";
import { Inbox } from "../../../support/wait.mjs";

const pathTo = (relative) => fileURLToPath(new URL(relative, import.meta.url));
/** @type {Inbox[]} */
const inboxes = [];
let child;

function startPython() {
  const options = { env: { ...env, PYTHONPATH: pathTo("../../../../web/python") }, stdio: ["pipe", "pipe", "inherit"] };
  const started = spawn(python, ["-B", pathTo("python_reader.py")], options);
  createInterface(started.stdout).on("line", (line) => {
    const message = JSON.parse(line);
    inboxes[message.read].push(message);
  });
  return started;
}

export const stopPython = () => child?.kill();

const subscribe = (follow) => async (to, request, seen) => {
  child ??= startPython();
  const { from, keyPrefix, ...others } = request.options;
  const options = { ...others, from_: from, key_prefix: keyPrefix, follow };
  const read = inboxes.push(new Inbox()) - 1;
  child.stdin.write(`${JSON.stringify({ read, url: to.base, stream: request.streams[0], options })}\n`);
  for (;;) {
    const { incomplete, event, gap, error, ended } = await inboxes[read].next("a message from Python");
    assert.equal(error, undefined);
    if (gap) return seen.gap(gap);
    seen.notice(incomplete);
    if (ended) return;
    if (event) seen.event(event);
  }
};

const accepts = ({ match, start, filter }) => !match && start !== "oldest" && (start === "consumer" ? filter === "none" : filter !== "conflate");

/** @type {import("./readers.mjs").Reader[]} */
export const pythonReaders = [
  { name: "Python subscribe", read: subscribe(true), follows: true, continuesSearch: true, accepts },
  { name: "Python subscribe with follow=False", read: subscribe(false), continuesSearch: true, accepts },
];
