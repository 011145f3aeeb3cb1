// engines: sqlite
// builds: release
// tools: proxies
// load: light
//
// job.sh stores each line of a command once, and no failure of the gateway, the network or the disk affects the command.
// The script's own timers run in real time, so the cases run concurrently.

import assert from "node:assert/strict";
import { once } from "node:events";
import { readdirSync, readFileSync } from "node:fs";
import { createServer } from "node:http";
import net from "node:net";
import { join } from "node:path";
import { describe, test } from "node:test";
import { as, operatorFile, tokenLines, tokenOf } from "../support/credentials.mjs";
import { sharedGateway, startGateway } from "../support/gateway.mjs";
import { at, call, readAll, streamInfo } from "../support/http.mjs";
import { freePort } from "../support/port.mjs";
import { shippedNginx } from "../support/proxies.mjs";
import { CutProxy } from "../support/proxy.mjs";
import { needsMount } from "../support/tools.mjs";
import { reachesHead } from "../support/upload.mjs";
import { until, within } from "../support/wait.mjs";
import { startJob } from "./support/job.mjs";

async function assertLog(gateway, stream, lines) {
  const { closed, reason } = await streamInfo(gateway, stream);
  const payloads = (await readAll(gateway, stream, { after: 0 })).map((event) => event.payload);
  assert.deepEqual({ payloads, closed, reason }, { payloads: lines, closed: true, reason: undefined });
}

const isAbandoned = (gateway, stream) => until(async () => (await streamInfo(gateway, stream)).reason === "abandoned", `${stream} is abandoned`);

/** The command lines of all processes. */
function commandLines() {
  return readdirSync("/proc").flatMap((pid) => {
    try {
      return [readFileSync(`/proc/${pid}/cmdline`, "utf8")];
    } catch {
      return [];
    }
  });
}

describe("job.sh", { concurrency: 4 }, () => {
  const gateway = sharedGateway();

  for (const [what, command, status, lines] of [
    ["both outputs and a last line without a break", "echo a; echo b >&2; echo; printf c; exit 7", 7, ["a", "b", "", "c"]],
    ["an empty output", "true", 0, []],
    ["NUL and invalid bytes", String.raw`printf 'a\nb\0c\n\xff\n'`, 0, ["a", "b\0c", "\ufffd"]],
    ["the output of a command that is killed", "echo a; kill -KILL $$", 137, ["a"]],
    ["more than one request holds", "seq 50000", 0, Array.from({ length: 50000 }, (_, i) => `${i + 1}`)],
  ]) {
    test(`stores ${what}`, async (t) => {
      const stream = `${what}/é?%41#[x]'`;
      const job = startJob(t, gateway, stream, command);

      const result = await job.result();

      assert.deepEqual([result.status, result.stderr, job.files()], [status, "", []]);
      assert.equal(result.stdout.trimEnd(), lines.join("\n"));
      await assertLog(gateway, stream, lines);
    });
  }

  test("stores each line once across a restart and a crash of the gateway behind nginx", async (t) => {
    const own = await startGateway(t, { args: ["--listen", `127.0.0.1:${await freePort()}`] });
    const nginx = await shippedNginx(t, [own]);
    const failures = () => readFileSync(join(nginx.folder, "access.log"), "utf8").match(/events" 502/g)?.length ?? 0;
    const job = startJob(t, nginx, "build", "cat");
    job.stdin.write("0\nline ");

    for (const [index, end] of ["stop", "kill9"].entries()) {
      await reachesHead(own, "build", index + 1);
      await own[end]();
      const earlier = failures();
      job.stdin.write(`${index + 1}\nline `);
      await until(() => failures() > earlier, "a failed attempt");
      await own.start();
    }
    job.stdin.end("3\n");

    assert.deepEqual(await job.result(), { status: 0, stdout: "0\nline 1\nline 2\nline 3\n", stderr: "" });
    await assertLog(own, "build", ["0", "line 1", "line 2", "line 3"]);
  });

  test("stores a line once if its confirmation is lost", async (t) => {
    const network = await CutProxy.open(t, gateway);
    const holdResponses = () => network.hold();
    network.server.on("connection", holdResponses);
    const job = startJob(t, network, "dropped", "echo a; cat");
    await reachesHead(gateway, "dropped", 1);

    job.stdin.end("b\n");
    network.server.off("connection", holdResponses);
    network.cut();

    assert.equal((await job.result()).stderr, "");
    await assertLog(gateway, "dropped", ["a", "b"]);
  });

  test("keeps the stream of a silent command open for longer than its lease", async (t) => {
    const job = startJob(t, gateway, "silent", "echo a; cat", { leaseSeconds: 4 });
    await reachesHead(gateway, "silent", 1);
    await call(gateway, "PUT", at("unrenewed", "/lease?ttl=5"));

    await isAbandoned(gateway, "unrenewed");
    job.stdin.end("b\n");

    assert.equal((await job.result()).stderr, "");
    await assertLog(gateway, "silent", ["a", "b"]);
  });

  test("stores a line that looks binary at the start of a request", async (t) => {
    const job = startJob(t, gateway, "binary", "echo a; cat");
    await reachesHead(gateway, "binary", 1);

    job.stdin.end(Buffer.from("\0\xff\nb\n", "latin1"));

    assert.equal((await job.result()).stderr, "");
    await assertLog(gateway, "binary", ["a", "\0\ufffd", "b"]);
  });

  test("stores the lines before a refused one once, and abandons the stream", async (t) => {
    await call(gateway, "PUT", "/schemas?prefix=checked", { headers: { "content-type": "application/json" }, body: '{"maxLength":1}' });
    const job = startJob(t, gateway, "checked", "echo a; cat");
    await reachesHead(gateway, "checked", 1);

    job.stdin.end("b\nlong\nc\n");

    assert.match((await job.result()).stderr, /incomplete: .*schema-violation/);
    await isAbandoned(gateway, "checked");
    assert.equal((await streamInfo(gateway, "checked")).head, 2);
  });

  test("takes no response of a proxy for a confirmation or a refusal", async (t) => {
    const statuses = [200, 302, 404, 504];
    const relay = await CutProxy.open(t, gateway);
    const proxy = createServer(({ method }, response) =>
      response.writeHead(method === "POST" ? statuses.shift() : 200, { location: "/" }).end("<html>"),
    );
    const front = net.createServer((socket) => (statuses.length > 0 ? proxy : relay.server).emit("connection", socket));
    await once(front.listen(0, "127.0.0.1"), "listening");
    t.after(() => front.close());
    const job = startJob(t, { base: `http://127.0.0.1:${front.address().port}` }, "proxied", "echo a");

    assert.equal((await job.result()).stderr, "");
    await assertLog(gateway, "proxied", ["a"]);
  });

  test("gives up on a gateway that stays unreachable", async (t) => {
    const network = await CutProxy.open(t, gateway);
    network.server.on("connection", () => network.cut());
    const options = { retrySeconds: 1, env: { JOB_BOARD: "board" } };

    const { status, stdout, stderr } = await startJob(t, network, "lost", "seq 20000; exit 3", options).result();

    assert.deepEqual([status, stdout.endsWith("\n20000\n")], [3, true]);
    assert.deepEqual(stderr.match(/^job.sh: [^:]*/gm).sort(), ["job.sh: the log is incomplete", "job.sh: the state is not published"]);
  });

  test("does not let a delayed state replace the result", async (t) => {
    const relay = await CutProxy.open(t, gateway);
    let delayed;
    const front = net.createServer((socket) =>
      socket.once("data", (request) => {
        if (!delayed && request.includes("/streams/delayed.board/")) {
          delayed = request;
          return socket.destroy();
        }
        socket.pause().unshift(request);
        relay.server.emit("connection", socket);
      }),
    );
    await once(front.listen(0, "127.0.0.1"), "listening");
    t.after(() => front.close());
    const base = `http://127.0.0.1:${front.address().port}`;
    assert.equal((await startJob(t, { base }, "delayed", "true", { env: { JOB_BOARD: "delayed.board" } }).result()).stderr, "");

    const late = net.connect(gateway.port, "127.0.0.1");
    late.write(delayed);
    assert.match(String(await within(once(late, "data"), "the response")), /^HTTP.1.1 201/);
    late.destroy();

    const states = (await readAll(gateway, "delayed.board", { after: 0 })).map((event) => event.payload);
    assert.deepEqual(states, [{ state: "running" }, { state: "passed", status: 0 }]);
  });

  test("keeps the log if the board refuses the state", async (t) => {
    await call(gateway, "POST", at("closed.board", "/events?close=true"));

    const { status, stderr } = await startJob(t, gateway, "refused", "echo a; exit 3", { env: { JOB_BOARD: "closed.board" } }).result();

    assert.equal(status, 3);
    assert.match(stderr, /^job.sh: the state is not published: .*stream-closed.*\n$/);
    await assertLog(gateway, "refused", ["a"]);
  });

  test("stops waiting for the gateway after one signal", async (t) => {
    let closes = 0;
    const proxy = createServer(({ url }, response) => {
      if (url.endsWith("close=true")) closes += 1;
      response.writeHead(502).end();
    });
    await once(proxy.listen(0, "127.0.0.1"), "listening");
    t.after(() => proxy.close());
    const job = startJob(t, { base: `http://127.0.0.1:${proxy.address().port}` }, "impatient", "exit 3", { env: { JOB_BOARD: "board" } });
    await until(() => closes > 1, "a retry after the command has ended");

    job.kill("SIGTERM");

    const { status, stderr } = await job.result();
    assert.equal(status, 3);
    assert.match(stderr, /the upload was interrupted/);
  });

  test("hides the token from the process list, and reports a refusal without retrying", async (t) => {
    const tokens = operatorFile(tokenLines({ runner: { publish: ["build.*"], subscribe: ["*"] } }), t);
    const own = await startGateway(t, { args: ["--tokens", tokens] });
    own.headers = as("runner");
    const options = { env: { STREAMLD_TOKEN: tokenOf("runner") }, retrySeconds: 3600 };
    const network = await CutProxy.open(t, own);
    // curl is still running at this moment, because the relay has not yet forwarded its request.
    const running = once(network.server, "connection").then(commandLines);
    await startJob(t, network, "build.1", "echo a", options).result();
    const curls = (await running).filter((line) => line.includes(`${network.base}/streams/`));
    assert.ok(curls.length > 0 && !curls.join().includes(tokenOf("runner")));

    for (const [stream, token, refusal] of [
      ["build.2", "wrong", /incomplete: .*unauthorized.*401/],
      ["other", tokenOf("runner"), /incomplete: .*forbidden.*403/],
      ["build.1", tokenOf("runner"), /incomplete: .*stream-closed.*409/],
    ]) {
      const { status, stdout, stderr } = await startJob(t, own, stream, "echo a; exit 4", { ...options, env: { STREAMLD_TOKEN: token } }).result();
      assert.deepEqual([status, stdout], [4, "a\n"]);
      assert.match(stderr, refusal);
    }
    await assertLog(own, "build.1", ["a"]);
  });

  const targets = [
    ["the script", 1],
    ["its process group", -1],
  ];

  for (const signal of ["SIGTERM", "SIGINT", "SIGHUP"]) {
    for (const [target, sign] of targets) {
      test(`stores the last words of a command after ${signal} to ${target}`, async (t) => {
        const stream = `${signal} ${target}`;
        const job = startJob(t, gateway, stream, `trap 'stop=1' ${signal}; echo a; until [[ $stop ]]; do read -t 0.1; done; echo bye; exit 5`);
        await reachesHead(gateway, stream, 1);

        process.kill(sign * job.pid, signal);

        assert.deepEqual(await job.result(), { status: 5, stdout: "a\nbye\n", stderr: "" });
        await assertLog(gateway, stream, ["a", "bye"]);
      });
    }
  }

  for (const [target, sign] of targets) {
    test(`abandons the stream, and leaves no process and no file, after SIGKILL to ${target}`, async (t) => {
      const stream = `SIGKILL ${target}`;
      const job = startJob(t, gateway, stream, "echo a; cat", { leaseSeconds: 3600, env: { JOB_BOARD: "board" } });
      await reachesHead(gateway, stream, 1);

      process.kill(sign * job.pid, "SIGKILL");

      await isAbandoned(gateway, stream);
      assert.deepEqual(job.files(), []);
      await until(() => !commandLines().some((line) => line.includes(job.script)), "the end of the helpers");
    });
  }

  test("ends the log without waiting for a background process, which continues", async (t) => {
    const job = startJob(t, gateway, "daemon", "echo a; { tail -f -s 0.1 --pid=$PPID /dev/null; echo late; } &");

    const { status, stdout, stderr } = await job.result();

    assert.deepEqual([status, stdout], [0, "a\nlate\n"]);
    assert.match(stderr, /^job.sh: the log omits .*\n$/);
    await assertLog(gateway, "daemon", ["a"]);
  });

  test("keeps the command running on a full disk, and does not close the stream normally", { skip: needsMount() }, async (t) => {
    const under = ["unshare", "--mount", "sh", "-c", 'mount -t tmpfs -o size=16k none "$TMPDIR" && exec "$@"', "-"];
    const job = startJob(t, gateway, "full", "echo a; read -r; seq 50000; exit 6", { under });
    await reachesHead(gateway, "full", 1);
    job.stdin.end();

    const { status, stdout, stderr } = await job.result();

    assert.deepEqual([status, stdout.endsWith("\n50000\n")], [6, true]);
    assert.match(stderr, /the log is incomplete: cannot record/);
    await isAbandoned(gateway, "full");
  });

  test("runs the command without a temporary directory", async (t) => {
    const { status, stdout, stderr } = await startJob(t, gateway, "none", "echo a; exit 6", { env: { TMPDIR: "/dev/null" } }).result();

    assert.deepEqual([status, stdout], [6, "a\n"]);
    assert.match(stderr, /the log is incomplete: cannot record/);
  });
});
