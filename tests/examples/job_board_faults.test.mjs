// engines: sqlite postgres
// builds: release
// extended: sqlite postgres
// tools: proxies
// load: alone
//
// Twenty noisy jobs report to a board through nginx while the gateway restarts, crashes and stays away, and connections
// drop. The script's timers run in real time, so the test runs alone: on an overloaded machine, a live job can miss its
// short lease. STREAMLD_FULL_SIZE=1 uses the default timeouts and an outage of two minutes.

import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { startGateway } from "../support/gateway.mjs";
import { at, call, readAll, streamInfo } from "../support/http.mjs";
import { freePort } from "../support/port.mjs";
import { shippedNginx } from "../support/proxies.mjs";
import { CutProxy } from "../support/proxy.mjs";
import { until } from "../support/wait.mjs";
import { startJob } from "./support/job.mjs";

const { outageSeconds, leaseSeconds, args } =
  process.env.STREAMLD_FULL_SIZE === "1"
    ? { outageSeconds: 120, args: ["--drain", "10s"] } // The harness would shorten the drain.
    : { outageSeconds: 13, leaseSeconds: 11, args: ["--abandon-timeout", "8s"] };

const burstLines = 20_000;
const partialLine = "application/vnd.streamld.partial-line+json";

/** The test writes a line to each job's input before or during each fault, and closes the input to end the job. */
const atEachStep = (command) => `while read -r step; do ${command}; echo "end of step $step"; done`;
const continuously = (command) => `while read -rt 0.2 || (($? > 128)); do ${command}; done`;

/** `starts`, `ends` and `killed` name a moment of the test. By default, a job runs from the beginning to the end. */
const plans = {
  burst: { command: atEachStep(`seq ${burstLines - 1}`) },
  ticker: { command: continuously("date +%T.%N") },
  bar: { command: continuously(String.raw`printf '\r\033[K%d%%' $((++done))`) },
  download: { command: atEachStep('curl -# -o /dev/null "file://$BASH"') },
  colors: { command: atEachStep("ls -l --color=always /usr/bin | head -n 300") },
  long: { command: atEachStep(String.raw`((step % 2)) && seq -s $'€\r' 130000`) },
  latin1: { command: atEachStep(String.raw`printf 'caf\xe9 au lait \xff\xfe\n\n'`) },
  controls: { command: atEachStep(String.raw`printf 'one\0two\t\a"\\ 😀\r\n'`) },
  json: { command: atEachStep(`printf '%s\\n' '{"a": 1.0}' null '[' 007`) },
  silent: { command: "echo start; cat >/dev/null; printf 'no line break'" },
  mute: { command: "cat >/dev/null" },
  errors: { command: `${atEachStep("ls /missing")}; exit 2`, status: 2 },
  crash: { command: `${atEachStep("(set -x; : $step)")}; kill -KILL $$`, status: 137 },
  dump: { command: atEachStep('od -N 20000 "$BASH"'), ends: "outage" },
  diff: { command: `${atEachStep("diff --color=always <(seq 50) <(seq 2 2 99)")}; exit 1`, status: 1, ends: "outage" },
  cron: { command: "dd if=/dev/zero of=/dev/null count=1000 status=progress", starts: "outage", ends: "outage" },
  grep: { command: atEachStep("seq 999 | grep --color=always 7"), killed: "restart" },
  base64: { command: atEachStep("head -c 300000 /dev/urandom | base64 -w 0"), killed: "crash" },
  factor: { command: atEachStep("seq 500 | factor"), killed: "outage" },
  checksum: { command: atEachStep('sha256sum "$BASH"'), killed: "drop" },
};

test("logs are complete, and only dead jobs fail, across a restart, a crash, an outage and dropped connections", async (t) => {
  const gateway = await startGateway(t, { args: ["--listen", `127.0.0.1:${await freePort()}`, ...args] });
  const network = await CutProxy.open(t, await shippedNginx(t, [gateway]));
  const jobs = Object.entries(plans).map(([name, plan]) => ({ stream: `job.${name}`, status: 0, starts: "beginning", ends: "end", ...plan }));
  const running = new Set();
  let steps = 0;

  const headOf = async (stream) => (await call(gateway, "GET", at(stream))).json.head;
  const stores = (stream, sequence) => until(async () => (await headOf(stream)) >= sequence, `event ${sequence} of ${stream}`);
  const statesAfter = (after) => readAll(gateway, "board", { after });
  const logOf = async ({ stream }) =>
    (await readAll(gateway, stream, { after: 0 }))
      .map(({ payload, contentType }) => (contentType === partialLine ? payload : `${payload}\n`))
      .join("");
  // A log does not record how a line ended.
  const outputOf = ({ child }) => child.output.stdout.replaceAll("\r\n", "\n").replace(/[^\n]$/, "$&\n");

  /** Starts, kills and ends the jobs of this moment, and lets the others print. */
  function step(moment) {
    steps += 1;
    for (const job of jobs.filter(({ starts }) => starts === moment)) {
      job.child = startJob(t, network, job.stream, job.command, { leaseSeconds, env: { JOB_BOARD: "board" } });
      running.add(job);
    }
    for (const job of running) {
      if (job.killed === moment) {
        job.killedAtMs = Date.now();
        process.kill(-job.child.pid, "SIGKILL");
      } else if (job.starts !== moment || job.ends !== moment) {
        job.child.stdin.write(`${steps}\n`);
      }
      if (job.ends === moment) job.child.stdin.end();
      if (job.killed === moment || job.ends === moment) running.delete(job);
    }
  }

  /** Returns when the gateway has stored the first lines of the step's burst. */
  async function stepUntilBurst(moment) {
    step(moment);
    await stores("job.burst", burstLines * (steps - 1) + 1);
  }

  /** Waits until each running job has reported again. A job that will be killed must also have sent its whole output. */
  async function recovery(after) {
    await until(async () => {
      const keys = new Set((await statesAfter(after)).map(({ key }) => key));
      return [...running].every(({ stream }) => keys.has(stream));
    }, "a state of each job");
    for (const job of [...running].filter(({ killed }) => killed))
      await until(async () => (await headOf(job.stream)) > 0 && (await logOf(job)).endsWith(`end of step ${steps}\n`), `the log of ${job.stream}`);
  }

  async function startAgain() {
    await gateway.start();
    await recovery(await headOf("board"));
  }

  await stepUntilBurst("beginning");
  await stores("board", 1);
  await recovery(0);

  await stepUntilBurst("restart");
  await gateway.stop();
  await startAgain();

  await stepUntilBurst("crash");
  await gateway.kill9();
  await startAgain();

  await gateway.kill9();
  step("outage");
  await pause(1000 * outageSeconds);
  await startAgain();
  await stores("job.burst", burstLines * steps);

  // If the confirmation of that burst were held too, the next burst would wait for curl's timeout, and so would all states.
  await until(() => network.open === 0, "the end of the earlier requests");

  // The gateway stores lines and states, but its confirmations are lost.
  const holdResponses = () => network.hold();
  network.server.on("connection", holdResponses);
  const boardHead = await headOf("board");
  await stepUntilBurst("drop");
  await stores("board", boardHead + 1);
  network.server.off("connection", holdResponses);
  network.cut();

  // The other jobs run until the last killed job has failed, which is after the grace period of the outage.
  const killed = jobs.filter((job) => job.killed);
  await until(async () => {
    const failures = (await statesAfter(0)).filter(({ payload }) => payload.state === "failed");
    return killed.every(({ stream }) => failures.some(({ key }) => key === stream));
  }, "the failure of each killed job");
  step("end");
  for (const job of jobs) job.result = await job.child.result();

  const history = await statesAfter(0);
  for (const job of jobs)
    await t.test(job.stream, async () => {
      const { status, stderr } = job.result;
      const { closed, reason } = await streamInfo(gateway, job.stream);
      const states = history.filter(({ key }) => key === job.stream);
      const last = states.pop();
      assert.deepEqual(new Set(states.map(({ payload }) => payload.state)), new Set(["running"]));
      if (job.killed) {
        assert.deepEqual([last.payload, closed, reason], [{ state: "failed" }, true, "abandoned"]);
        assert.ok(last.createdAtMs > job.killedAtMs);
      } else {
        assert.deepEqual([status, stderr, closed, reason], [job.status, "", true, undefined]);
        assert.deepEqual(last.payload, { state: status === 0 ? "passed" : "failed", status });
      }
      const [log, output] = [await logOf(job), outputOf(job)];
      assert.ok(log === output, `the log of ${log.length} characters differs from the output of ${output.length}`);
    });
  assert.ok((await readAll(gateway, "job.long", { after: 0 })).some(({ contentType }) => contentType === partialLine));
});
