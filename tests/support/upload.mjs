// Writers whose input stays open, for streaming publishes.

import { spawn } from "node:child_process";
import { buffer, text } from "node:stream/consumers";
import { Answer, at, call } from "./http.mjs";
import { openRequest } from "./protocol.mjs";
import { until, within } from "./wait.mjs";

/** Returns a request of unknown length, with the additional method `answer()`. */
export function openUpload(gateway, stream, { query = "", headers = {} } = {}) {
  const path = at(stream, `/events?each=line${query}`);
  const { request, response } = openRequest(gateway, { method: "POST", path, headers: { ...gateway.headers, ...headers }, isStreaming: true });
  const answer = response.then(async (received) => new Answer(received, await buffer(received)));
  // A test that breaks the request does not ask for its answer.
  answer.catch(() => {});
  return Object.assign(request, { answer: () => within(answer, `the answer to ${path}`) });
}

/** Returns a child process with the additional method `output()`. */
export function pipeInto(t, command, ...args) {
  const child = spawn(command, args, { stdio: ["pipe", "pipe", "inherit"] });
  t.after(() => child.kill("SIGKILL"));
  const output = text(child.stdout);
  return Object.assign(child, { output: () => within(output, `the output of ${command}`) });
}

export const reachesHead = (gateway, stream, head) =>
  until(async () => (await call(gateway, "GET", at(stream))).json.head === head, `event ${head} of ${stream}`);
