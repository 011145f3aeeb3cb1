// engines: sqlite
// builds: broad asan
//
// What `streamld publish --ndjson` and `--envelope` do with the files and pipes that people give them.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:net";
import { describe, test } from "node:test";
import { operatorFile } from "../../support/credentials.mjs";
import { program, sharedGateway } from "../../support/gateway.mjs";
import { at, call, readAll } from "../../support/http.mjs";
import { run } from "../../support/process.mjs";
import { until, within } from "../../support/wait.mjs";

const numbers = (first, last) => Array.from({ length: last - first + 1 }, (_, i) => first + i);
const lines = (first, last) => `${numbers(first, last).join("\n")}\n`;

/** Starts a command whose input stays open. */
function start(t, words) {
  const child = spawn(program, words);
  t.after(() => child.kill("SIGKILL"));
  const command = { child, stderr: "" };
  const closed = once(child, "close");
  child.stderr.on("data", (bytes) => (command.stderr += bytes));
  command.status = async () => (await within(closed, "the end of the command"))[0];
  return command;
}

describe("publish", () => {
  const gateway = sharedGateway();
  const words = (stream, ...options) => ["publish", stream, "--url", gateway.base, ...options];
  const publish = (stream, input, ...options) => run(program, words(stream, ...options), { input });
  const head = async (stream) => (await call(gateway, "GET", at(stream))).json.head ?? 0;
  const reachesHead = (stream, wanted) => until(async () => (await head(stream)) === wanted, `event ${wanted}`);
  const payloads = async (stream) => (await readAll(gateway, stream)).map((event) => event.payload);

  test("--lines stores text as it arrives, and a second run skips what is stored", async (t) => {
    const options = ["--lines", "--idempotency-key", "job"];
    const text = '\ufeffa "b"\r\n\n7\n';
    const command = start(t, words("text-lines", ...options));
    command.child.stdin.write(text);
    await reachesHead("text-lines", 3);
    command.child.kill("SIGKILL");

    assert.equal((await publish("text-lines", `${text}last`, ...options)).code, 0);
    assert.deepEqual(await payloads("text-lines"), ['a "b"', "", "7", "last"]);
  });

  test("--sse stores each message, with its name as the key", async () => {
    const input = '\ufeffevent: delta\r\ndata: {"a":\r\ndata: 1}\r\n\r\n: comment\n\ndata: [DONE]\n\n';

    assert.equal((await publish("messages", input, "--sse")).code, 0);
    const [named, unnamed] = await readAll(gateway, "messages");
    assert.deepEqual([named.key, unnamed.key], ["delta", undefined]);
    assert.deepEqual(await payloads("messages"), [{ a: 1 }, "[DONE]"]);
  });

  test("--sse reports input that is incomplete or in another format", async () => {
    for (const [option, input, message] of [
      ["--sse", "data: 1\n\ndata: 2", /ends within a message.*stored through line 1/s],
      ["--sse", '{"error":"quota"}\n', /no server-sent events/],
    ]) {
      const { code, stderr } = await publish("cut-messages", input, option, "--close");
      assert.equal(code, 1);
      assert.match(stderr, message);
    }
    assert.deepEqual(await payloads("cut-messages"), [1]);
  });

  test("a ttl requires a key and whole seconds up to a year", async () => {
    for (const query of ["ttl=30", "key=a&ttl=0", "key=a&ttl=1.5", "key=a&ttl=31536001"]) {
      const response = await fetch(`${gateway.base}/streams/expiring/events?${query}`, { method: "POST", body: "{}" });
      assert.equal(response.status, 400);
      assert.match((await response.json()).detail, /`ttl` (must|requires)/);
    }
    assert.match((await publish("expiring", "1", "--ttl", "30")).stderr, /requires --key/);
    assert.equal((await publish("expiring", "1", "--ttl", "365d", "--key", "a")).code, 0);
  });

  test("refuses input in another format, names it, and stores nothing", async () => {
    for (const [input, message] of [
      ['[{"id":1},{"id":2}]', /JSON array.*jq -c '\.\[\]'/],
      ['\ufeff\r\n [ {"id":1} ]', /JSON array/],
      ['{"format":"streamld-export","version":1}\n{"stream":"s"}\n', /streamld import/],
      ["id,name\r\n1,Ada\r\n", /line 1: .*CSV/],
      ['"id";"name"\n', /line 1: .*CSV/],
      ['{\n  "id": 1\n}\n', /line 1: .*several lines.*jq -c/],
      ['{"id":1}{"id":2}\n', /several JSON values/],
      ['{"id":1}\r{"id":2}\r', /CR alone/],
      ["started\n", /--lines/],
      [Buffer.from('\ufeff{"a":1,"b":2}\n', "utf16le"), /UTF-16/],
    ]) {
      const { code, stderr } = await run("bash", ["-c", '"$@" < "$0"', operatorFile(input), program, ...words("refused", "--ndjson")]);

      assert.equal(code, 1, stderr);
      assert.match(stderr, message);
    }
    assert.equal(await head("refused"), 0);
  });

  test("stores a line that may be a mistake, with a warning", async () => {
    for (const [input, stderr, ...options] of [
      ['[{"page":1}]\n[{"page":2}]\n', /warning: line 1 is a JSON array/],
      ['[{"id":1}]\n', /warning: line 1 is a JSON array/, "--idempotency-key", "deliberate"],
      ["[1,2]\n", /warning: line 1 is a JSON array/],
      ['{"streamId":"s","sequence":1,"payload":1}\n', /warning: .*--envelope/],
      ["[1,2]\n[3,4]\n", /^$/],
    ]) {
      const result = await publish("warned", input, "--ndjson", ...options);

      assert.equal(result.code, 0, result.stderr);
      assert.match(result.stderr, stderr);
    }
    assert.equal(await head("warned"), 7);
  });

  test("names a refused line by its number in the input", async () => {
    await call(gateway, "PUT", at("typed", "/schema"), { body: '{"type":"number"}' });
    for (const line of ["{broken", '"not a number"']) {
      const { stderr } = await publish("typed", `\n${lines(1, 12)}\n${line}\n`, "--ndjson", "--batch", "10");

      assert.match(stderr, /^streamld: line 15: .*\n.*stored through line 11 \(10 events\)/);
    }
  });

  test("--envelope copies tombstones and other content types in order, once", async () => {
    const post = (query, body, type = "application/json") =>
      call(gateway, "POST", at("table", `/events?${query}`), { body, headers: { "content-type": type } });
    await post("key=a", "1");
    await post("key=b", '{"deleted":true}');
    await post("key=a&tombstone=true");
    await post("key=c&snapshot=true", Buffer.from([0, 255]), "image/png");
    await post("key=d", "{}", "application/geo+json");
    await post("key=a", "2");
    const { stdout } = await run(program, ["read", "table", "--json", "--url", gateway.base]);

    for (const attempt of ["first", "repeated"])
      assert.deepEqual(await publish("copy", stdout, "--envelope", "--idempotency-key", "k"), { code: 0, stdout: "1-6\n", stderr: "" }, attempt);

    const content = async (stream) => (await readAll(gateway, stream)).map(({ streamId, createdAt, createdAtMs, line, ...rest }) => rest);
    assert.deepEqual(await content("copy"), await content("table"));
  });

  test("with an idempotency key stores lines as they arrive, and a repeat without pauses stores only the rest", async (t) => {
    const options = ["--ndjson", "--idempotency-key", "run"];
    const live = start(t, words("live", ...options));
    for (const [first, last] of [
      [1, 3],
      [4, 257],
      [258, 1012],
    ]) {
      live.child.stdin.write(lines(first, last));
      await reachesHead("live", last);
    }
    live.child.kill("SIGKILL");

    assert.deepEqual(await publish("live", lines(1, 2100), ...options), { code: 0, stdout: "1-2100\n", stderr: "" });
    assert.deepEqual(await payloads("live"), numbers(1, 2100));
  });

  test("a repeat that pauses within a stored batch says that it waits, and stores nothing twice", async (t) => {
    const options = ["--ndjson", "--idempotency-key", "run"];
    await run("bash", ["-c", '"$@" < "$0"', operatorFile(lines(1, 25)), program, ...words("paused", ...options)]);
    const repeat = start(t, words("paused", ...options));

    repeat.child.stdin.write(lines(1, 3));
    await until(() => repeat.stderr.includes("waiting for more input"), "the notice");
    repeat.child.stdin.end(lines(4, 25));

    assert.equal(await repeat.status(), 0, repeat.stderr);
    const different = await publish("paused", lines(2, 26), ...options);
    assert.equal(different.code, 1);
    assert.match(different.stderr, /differs from what was published/);
    assert.deepEqual(await payloads("paused"), numbers(1, 25));
  });

  test("does not store an unfinished line when it is interrupted", async (t) => {
    const command = start(t, words("interrupted", "--ndjson"));
    command.child.stdin.write("1\n23");
    await reachesHead("interrupted", 1);

    // The line is continued, in case the signal arrives just before the command blocks.
    command.child.stdin.on("error", () => {});
    command.child.kill("SIGINT");
    command.child.stdin.write("4");

    assert.equal(await command.status(), 1);
    assert.deepEqual(await payloads("interrupted"), [1]);
  });

  test("stores all input although the reader of its output has left", async (t) => {
    const command = start(t, words("unread", "--ndjson", "--json", "--batch", "1"));
    command.child.stdout.destroy();
    command.child.stdin.end(lines(1, 5));

    assert.equal(await command.status(), 0, command.stderr);
    assert.equal(await head("unread"), 5);
  });

  test("retries a TLS handshake that the peer cuts", async (t) => {
    for (const cut of [(socket) => socket.resetAndDestroy(), (socket) => socket.once("data", () => socket.end())]) {
      let connections = 0;
      const server = createServer((socket) => {
        connections += 1;
        cut(socket.on("error", () => {}));
      }).listen(0, "127.0.0.1");
      t.after(() => server.close());
      await once(server, "listening");
      const command = start(t, ["publish", "s", "1", "--url", `https://127.0.0.1:${server.address().port}`]);

      await until(() => command.stderr.includes("\n"), "the message");

      assert.match(command.stderr, /retrying/);
      assert.doesNotMatch(command.stderr, /--ca/);
      await until(() => connections > 1, "a second attempt");
    }
  });

  test("does not retry https at a gateway without TLS", async () => {
    const { code, stderr } = await run(program, ["publish", "s", "1", "--url", gateway.base.replace("http:", "https:")]);

    assert.equal(code, 1);
    assert.match(stderr, /^streamld: the TLS handshake .* http:\/\/ URL\n$/);
  });
});
