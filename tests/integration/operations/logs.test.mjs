// engines: sqlite
// builds: broad asan
// load: light
// http2: yes
//
// What an operator reads in the log, and that nobody waits for whoever reads it.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, test } from "node:test";
import { Gateway, program, sharedGateway, startGateway } from "../../support/gateway.mjs";
import { at, call, fill, publish, readAll } from "../../support/http.mjs";
import { freePort } from "../../support/port.mjs";
import { withSse } from "../../support/sse.mjs";
import { until, within } from "../../support/wait.mjs";
import { withWs } from "../../support/websocket.mjs";

const version = (gateway) => call(gateway, "GET", "/healthz").then(({ headers }) => headers["streamld-version"]);

describe("what clients cause", () => {
  // Each shard may write its own share of lines, and a machine has one for each core.
  const gateway = sharedGateway({ args: ["--log-level", "debug", "--shards", "2", "--max-payload", "10"] });
  const lines = (what) => gateway.stderr.split("\n").filter((line) => line.includes(what));

  test("the first line has the version, which /healthz has, too", async () => {
    await until(() => gateway.stderr.includes("\n"), "the first line");
    assert.match(gateway.stderr, new RegExp(`^\\S+ info app starting version=${await version(gateway)}\n`));
  });

  test("each live connection leaves one line when it ends, with the last event that it was given", async () => {
    await fill(gateway, "s", 41);
    await fill(gateway, "t", 7);
    const some = (stream) => stream.messages(48);
    for (const [transport, act, where] of [
      ["sse", () => withSse(gateway, at("s", "/events?after=0"), {}, (stream) => stream.messages(41)), "stream=s cursor=41"],
      ["sse", () => withSse(gateway, "/events?stream=s&stream=t&after=0", {}, some), 'streams=2 cursors="s=41&t=7"'],
      ["websocket", () => withWs(gateway, "?stream=s&after=0", (socket) => socket.frames("s", 41)), "stream=s cursor=41"],
      ["ndjson", () => readAll(gateway, "s"), "stream=s cursor=41"],
      ["longpoll", () => call(gateway, "GET", at("s", "/events?after=40&wait=1")), "stream=s cursor=41"],
    ]) {
      const before = lines("reader ended").length;
      await act();
      const line = await until(() => lines("reader ended")[before], `a line for ${transport}`);
      assert.match(line, new RegExp(`transport=${transport} reason=(client_left|finished) duration_ms=\\d+ client=127.0.0.1 `));
      assert.ok(line.endsWith(where), line);
    }
  });

  test("each refused request leaves one line, by which a client's complaint is found", async () => {
    const trace = "4bf92f3577b34da6a3ce929d0e0e4736";
    for (const [method, path, options, expected] of [
      ["GET", "/nowhere?access_token=secret", {}, "status=404 problem=unknown-path method=GET path=/nowhere "],
      ["POST", at("s", "/events"), { body: '"more than ten"' }, "status=413 problem=payload-too-large method=POST path=/streams/s/events "],
      ["GET", at("s", "/events?after=99&wait=0"), {}, "status=409 problem=gap "],
    ]) {
      const id = `order:${expected.slice(7, 10)}`;
      for (const [given, headers] of [
        [id, { "x-request-id": id, traceparent: `00-${trace}-00f067aa0ba902b7-01` }],
        [null, { "x-request-id": "not clean" }],
      ]) {
        const answer = await call(gateway, method, path, { ...options, headers });
        const told = answer.headers["x-request-id"];
        assert.match(told, given ? new RegExp(`^${given}$`) : /^[0-9a-f]{16}$/);
        const line = await until(() => lines(`request_id=${told}`).at(-1), `the line of ${method} ${path}`);
        assert.ok(line.includes(`info api request refused ${expected}`), line);
        if (given) assert.ok(line.includes(` trace_id=${trace}`), line);
      }
    }
    assert.doesNotMatch(gateway.stderr, /secret/);
  });

  test("a gap that SSE reports with status 200 is not logged as a refusal", async () => {
    const headers = { accept: "text/event-stream", "x-request-id": "sse-gap" };
    await call(gateway, "GET", at("s", "/events?after=99&gap=event"), { headers });

    assert.match(await until(() => lines("request_id=sse-gap").at(-1), "the log line"), /info api gap reported status=200 /);
  });

  test("a crowd that leaves at once does not fill the log, and what is left out is counted", async () => {
    const polls = 1500;
    const start = performance.now();
    const before = lines("reader ended").length;
    for (let done = 0; done < polls; done += 50)
      await Promise.all(Array.from({ length: 50 }, () => call(gateway, "GET", at("s", "/events?after=40&wait=1"))));
    const leftOut = () => lines("were suppressed").reduce((sum, line) => sum + Number(/ lines=(\d+)$/.exec(line)[1]), 0);
    const written = () => lines("reader ended").length - before;

    await until(() => written() + leftOut() === polls, "all are accounted for");
    const allowedPerShard = 100 + (10 * (performance.now() - start)) / 1000;
    assert.ok(written() <= 2 * allowedPerShard, `${written()}`);
  });
});

describe("whoever reads the log", () => {
  test("may hang: publishing and signals go on", async (t) => {
    const fullPipe = `mkfifo "$STREAMLD_DIR/log"; exec 9<>"$STREAMLD_DIR/log"
      dd if=/dev/zero of="$STREAMLD_DIR/log" bs=4096 count=1000 oflag=nonblock 2>/dev/null; exec 2>"$STREAMLD_DIR/log";`;
    const gateway = await startGateway(t, { shell: fullPipe });

    await publish(gateway, "s", 1);
    await call(gateway, "GET", "/nowhere");
    await gateway.stop();
  });

  test("may be the journal, which is told how grave each line is", async (t) => {
    const journal = `exec 2>"$STREAMLD_DIR/log"; export JOURNAL_STREAM=$(stat -L -c %d:%i /dev/stderr);`;
    const gateway = await startGateway(t, { shell: journal });
    const log = await until(() => readFile(join(gateway.dir, "log"), "utf8"), "the log");

    assert.match(log, /^<6>\S+ info app starting /);
  });

  test("may want JSON: each line is an object, and nothing else is printed", async (t) => {
    const dir = await mkdtemp(join(tmpdir(), "streamld-it-"));
    t.after(() => rm(dir, { recursive: true, force: true }));
    for (const [args, last, code] of [
      [["--store", `sqlite:${join(dir, "events.db")}`], "ended", 0],
      [["--store", "sqlite:/dev/null/events.db"], "store", 1],
      [["--heartbeat", "never"], "--help", 2],
    ]) {
      const child = spawn(program, ["serve", "--log-format", "json", "--listen", "127.0.0.1:0", ...args]);
      t.after(() => child.kill("SIGKILL"));
      const ended = new Promise((resolve) => child.once("close", resolve));
      let text = "";
      for (const output of [child.stdout, child.stderr]) output.on("data", (bytes) => (text += bytes));
      await until(() => text.includes('"url":"http://127.0.0.1:') || child.exitCode !== null, "the start");
      child.kill("SIGTERM");

      assert.equal(await within(ended, "the end"), code, text);
      const told = text.trimEnd().split("\n").map(JSON.parse);
      for (const { time, level, area, message } of told) assert.ok(time && level && area && message, text);
      assert.match(told.at(-1).message, new RegExp(last));
    }
  });
});

test("while Postgres is away, a start says every few seconds what it waits for", async (t) => {
  const port = await freePort();
  const gateway = new Gateway({ store: `postgres://someone:secret@127.0.0.1:${port}/events` });
  t.after(() => gateway.discard());
  const start = gateway.start().catch(() => {});

  const again = new RegExp(`the database at 127.0.0.1:${port}/events: .*refused.*; this has lasted ([5-9]|1[0-9]) s`);
  await until(() => again.test(gateway.stderr), "the second word about it");
  await gateway.kill9();
  await start;

  assert.doesNotMatch(gateway.stderr, /secret/);
});
