// engines: sqlite
// builds: quick release
//
// publish, read, tail, streams, consumers, trim and token, as people and scripts call them.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { generateKeyPairSync } from "node:crypto";
import { mkdtemp, readdir, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, describe, test } from "node:test";
import { as, operatorFile, tokenLines, tokenOf } from "../../support/credentials.mjs";
import { Gateway, program, startGateway } from "../../support/gateway.mjs";
import { assertSequences, at, call, fill, publish, readAll, streamInfo, subscriptionCount } from "../../support/http.mjs";
import { run } from "../../support/process.mjs";
import { CutProxy } from "../../support/proxy.mjs";
import { Inbox, until, within } from "../../support/wait.mjs";

// Before any test, so that no command ever looks for a gateway elsewhere.
const gateway = await new Gateway().start();
assert.match(gateway.base, /^http:\/\/127\.0\.0\.1:\d+$/);
const dir = await mkdtemp(join(tmpdir(), "streamld-it-"));
await symlink(program, join(dir, "streamld"));
process.env.PATH = `${dir}:${process.env.PATH}`;
process.env.STREAMLD_URL = gateway.base;
after(async () => {
  await gateway.discard();
  await rm(dir, { recursive: true, force: true });
});

/** A command that must succeed and say nothing on its error output. */
async function succeed(words, input = "") {
  const { code, stdout, stderr } = await run(program, words, { input });
  assert.deepEqual({ code, stderr }, { code: 0, stderr: "" }, words.join(" "));
  return stdout;
}

/** A command that goes on, its output line by line. */
function start(t, ...words) {
  const child = spawn(program, words, { stdio: ["ignore", "pipe", "pipe"] });
  t.after(() => child.kill("SIGKILL"));
  const lines = new Inbox();
  const command = { child, lines, stderr: "" };
  let rest = "";
  child.stdout.on("data", (bytes) => {
    const all = (rest + bytes).split("\n");
    rest = all.pop();
    for (const line of all) lines.push(line);
  });
  child.stderr.on("data", (bytes) => (command.stderr += bytes));
  command.exited = new Promise((resolve) => child.once("close", (code, signal) => resolve({ code, signal })));
  return command;
}

/** Starts `tail`, and waits until the gateway knows it. */
async function startTail(t, stream, ...words) {
  const command = start(t, "tail", stream, ...words);
  await until(async () => (await subscriptionCount(gateway, stream)) > 0, "the tail to begin");
  return command;
}

const lines = (count) => Array.from({ length: count }, (_, i) => `{"n":${i + 1}}\n`).join("");

test("each example of a help runs as it is written", async () => {
  await fill(gateway, "orders", 2000);
  for (const words of [
    ["publish"],
    ["close"],
    ["read"],
    ["tail"],
    ["streams"],
    ["consumers"],
    ["trim"],
    ["token", "make"],
    ["token", "sign"],
    ["token", "explain"],
  ]) {
    const help = await succeed([...words, "--help"]);
    const examples = help.split("\n").filter((line) => /^ {2}(?!--| ).*\bstreamld /.test(line) || /^ {2}\(umask/.test(line));
    assert.ok(examples.length > 0, words.join(" "));
    for (const example of examples) {
      if (/streamld tail/.test(example) && !example.includes("| head")) continue; // It would never end.
      const { code, stdout, stderr } = await run("bash", ["-c", `cd ${dir} && ${example}`], { input: '{"a":1}' });
      assert.equal(code, 0, `${example}\n${stdout}${stderr}`);
    }
  }
});

test("a wrong call is status 2, a failure 1, and both name the way out", async () => {
  for (const [words, status, message] of [
    [["publish"], 2, /stream name is missing/],
    [["publish", "wrong"], 2, /standard input is empty/],
    [["publish", "wrong", "{"], 1, /./],
    [["publish", "wrong", "1", "--ndjson"], 2, /remove the arguments/],
    [["publish", "wrong", "1", "--if-match", "7"], 1, /head/],
    [["read"], 2, /streamld streams/],
    [["read", "absent"], 1, /'absent' does not exist/],
    [["read", "absent", "--format", "xml"], 2, /text, json or payload/],
    [["read", "absent", "--lats", "3"], 2, /--lats/],
    [["tail", "absent", "--after", "7"], 1, /no event 7 yet/],
    [["consumers", "absent", "--reset", "0"], 2, /consumer name is missing/],
    [["trim", "absent"], 2, /--keep/],
    [["streams", "--url", "ftp://127.0.0.1"], 2, /not a valid gateway address/],
    [["streams", "--url", "http://u:p@127.0.0.1"], 2, /--token-file/],
    [["streams", "--url", `unix:${dir}/absent`], 1, /cannot connect to unix:.*streamld serve/],
    [["token"], 2, /token make, .*token sign or .*token explain/],
    [["token", "make"], 2, /--subscribe/],
  ]) {
    const { code, stdout, stderr } = await run(program, words);
    assert.equal(code, status, `${words.join(" ")}: ${stderr}`);
    assert.match(stderr, message);
    assert.equal(stdout, "");
  }
});

describe("publish", () => {
  test("takes events from the call, the input and its lines, and prints their numbers", async () => {
    assert.equal(await succeed(["publish", "p", '{"a":1}', "-2", "--key", "eu"]), "1\n2\n");
    assert.equal(await succeed(["publish", "p"], '{"b":\n2}\n'), "3\n");
    assert.equal(await succeed(["publish", "p", "--type", "text/plain"], "hello"), "4\n");
    assert.equal(await succeed(["publish", "p", "--ndjson"], `\n${lines(2500)}`), "5-2504\n");
    assert.equal(await succeed(["publish", "p", "true", "--json"]), '{"stream":"p","sequence":2505}\n');

    assert.equal(await succeed(["read", "p", "--limit", "4", "--format", "payload"]), '{"a":1}\n-2\n{"b": 2}\nhello\n');
    assert.equal((await readAll(gateway, "p", { query: "&key=eu" })).length, 2);
  });

  test("does not take a variable that is not set for an option that was left out", async () => {
    const { code, stderr } = await run(program, ["publish", "unset", "1", "--idempotency-key", ""]);

    assert.equal(code, 2);
    assert.match(stderr, /--idempotency-key is empty/);
    assert.equal((await call(gateway, "GET", at("unset"))).status, 404);
  });

  test("a repeated command goes on where a faulty line ended the first one", async () => {
    const path = join(dir, "events.ndjson");
    const repeat = (text, ...more) =>
      writeFile(path, text).then(() => run("bash", ["-c", `streamld publish again --ndjson --batch 100 ${more.join(" ")} < ${path}`]));
    const faulty = lines(250).replace('{"n":150}', "oops");

    const first = await repeat(faulty);
    assert.equal(first.code, 1);
    assert.match(first.stderr, /line 150: .*\n.*stored through line 100 /);
    const key = /--idempotency-key \S+/.exec(first.stderr)[0];
    assert.equal((await repeat(lines(250), key)).stdout, "1-250\n");

    assert.equal((await readAll(gateway, "again")).length, 250);
  });

  test("stores nothing twice through connections that break", async (t) => {
    const proxy = await CutProxy.open(t, gateway);
    const publishing = run(program, ["publish", "cuts", "--ndjson", "--batch", "50", "--url", proxy.base], { input: lines(20_000) });
    let isOver = false;
    publishing.finally(() => (isOver = true));
    for (let cuts = 0; cuts < 10 && !isOver; cuts += 1) {
      const { head } = (await call(gateway, "GET", at("cuts"))).json;
      await until(async () => isOver || (await call(gateway, "GET", at("cuts"))).json.head !== head, "another event");
      proxy.cut();
    }

    assert.equal((await publishing).code, 0, (await publishing).stderr);
    assert.ok(proxy.accepted > 1);
    assert.deepEqual(
      (await readAll(gateway, "cuts")).map((event) => event.payload.n),
      Array.from({ length: 20_000 }, (_, i) => i + 1),
    );
  });
});

test("read prints events whole through connections that break", async (t) => {
  await fill(gateway, "long", 50_000);
  const proxy = await CutProxy.open(t, gateway);
  const reading = start(t, "read", "long", "--json", "--url", proxy.base);
  const numbers = [];
  for (let cuts = 0; numbers.length < 50_000;) {
    numbers.push(JSON.parse(await reading.lines.next("an event")).sequence);
    if (cuts < 3 && numbers.length > cuts * 2000) {
      proxy.cut();
      cuts += 1;
    }
  }

  assert.deepEqual(await reading.exited, { code: 0, signal: null }, reading.stderr);
  assertSequences(
    numbers.map((sequence) => ({ sequence })),
    1,
    50_000,
  );
});

describe("tail", () => {
  test("goes on behind the last event after each break, and ends with Ctrl-C", async (t) => {
    await fill(gateway, "t", 10);
    const proxy = await CutProxy.open(t, gateway);
    const tail = await startTail(t, "t", "--last", "2", "--format", "payload", "--url", proxy.base);
    assert.equal(await tail.lines.next("the first"), '{"n":9}');
    assert.equal(await tail.lines.next("the second"), '{"n":10}');
    for (let n = 11; n <= 15; n += 1) {
      proxy.cut();
      await publish(gateway, "t", { n });
      assert.equal(await tail.lines.next(`event ${n}`), `{"n":${n}}`);
    }

    tail.child.kill("SIGINT");
    assert.deepEqual(await within(tail.exited, "the end"), { code: 0, signal: null });
    assert.match(tail.stderr, /retrying/);
  });

  test("ends when nobody reads its output any more", async (t) => {
    await fill(gateway, "quiet", 1);
    const tail = await startTail(t, "quiet");
    tail.child.stdout.destroy();

    assert.deepEqual(await within(tail.exited, "the end"), { code: 0, signal: null });
  });
});

test("consumers are listed, reset in either direction, and deleted", async () => {
  await fill(gateway, "c", 10);
  await call(gateway, "PUT", at("c", "/consumers/billing"), { body: '{"offset":6}' });
  assert.match(await succeed(["consumers", "c"]), /^CONSUMER +OFFSET +LAG +LOST\nbilling +6 +4 +0\n$/);

  for (const offset of [2, 9, 0])
    assert.match(await succeed(["consumers", "c", "billing", "--reset", `${offset}`]), new RegExp(`billing +${offset} +${10 - offset} +0\n`));
  const beyond = await run(program, ["consumers", "c", "billing", "--reset", "11"]);
  assert.equal(beyond.code, 1);
  assert.match(beyond.stderr, /head is 10/);
  await succeed(["consumers", "c", "billing", "--delete"]);

  assert.equal(await succeed(["consumers", "c", "--json"]), "");
});

test("trim says what would go, spares what a consumer needs, and deletes with --yes", async () => {
  await fill(gateway, "old", 10);
  await call(gateway, "PUT", at("old", "/consumers/billing"), { body: '{"offset":3}' });

  assert.match(await succeed(["trim", "old", "6"]), /^5 events would be deleted; events 6 to 10 .*\n.*billing .* 3\n.*--yes .*\n$/);
  assert.equal((await streamInfo(gateway, "old")).count, 10);
  const guarded = await run(program, ["trim", "old", "6", "--yes"]);
  assert.equal(guarded.code, 1);
  assert.match(guarded.stderr, /--even-unhandled/);
  assert.match((await run(program, ["trim", "old", "12", "--yes"])).stderr, /to delete all events, set BEFORE to 11/);
  assert.equal(await succeed(["trim", "old", "4", "--yes"]), "3 events deleted; events 4 to 10 remain\n");
  assert.equal(await succeed(["trim", "old", "--keep", "2", "--yes", "--even-unhandled"]), "5 events deleted; events 9 to 10 remain\n");
});

test("with --store a command works on a store itself, and leaves nothing behind", async () => {
  const before = await readdir(dir);
  process.env.TMPDIR = dir;
  const absent = join(dir, "absent.db");

  assert.equal(await succeed(["publish", "direct", "1", "2", "--store", gateway.store]), "1\n2\n");
  assert.equal(await succeed(["read", "direct", "--format", "payload", "--store", gateway.store]), "1\n2\n");
  const refused = await run(program, ["publish", "direct", "3", "--store", `sqlite:${absent}`]);
  assert.equal(refused.code, 1);
  assert.match(refused.stderr, /there is no store at/);

  assert.equal((await readAll(gateway, "direct")).length, 2);
  assert.deepEqual(await readdir(dir), before);
});

test("with --store a command uses the current directory if there is no temporary directory", async () => {
  const before = await readdir(dir);

  const result = await run("env", ["-C", dir, `TMPDIR=${dir}/absent`, "streamld", "publish", "no-tmp", "1", "--store", gateway.store]);

  assert.deepEqual(result, { code: 0, stdout: "1\n", stderr: "" });
  assert.deepEqual(await readdir(dir), before);
});

test("a token is wanted, taken from a file or the environment, and never printed", async (t) => {
  const tokens = operatorFile(tokenLines({ reader: { subscribe: ["open.*"] } }), t);
  const closed = await startGateway(t, { args: ["--tokens", tokens] });
  const ask = (...words) => run(program, [...words, "--url", closed.base]);

  assert.match((await ask("streams")).stderr, /requires a token; .*--token-file/);
  assert.deepEqual(await ask("streams", "--token-file", tokens), { code: 0, stdout: "STREAM  OLDEST  HEAD  LAST EVENT\n", stderr: "" });
  const refused = await ask("publish", "open.a", "1", "--token-file", tokens);
  assert.equal(refused.code, 1);
  assert.match(refused.stderr, /token needs/);
  assert.ok(!refused.stderr.includes(tokenOf("reader")));
  const wrong = operatorFile("not-the-token-of-anybody", t);
  assert.match((await ask("streams", "--token-file", wrong)).stderr, /token explain/);
  assert.equal((await call(closed, "GET", "/streams", { headers: as("reader") })).status, 200);
});

test("token explains what it has made and signed, and why another is refused", async (t) => {
  const tokens = operatorFile(await succeed(["token", "make", "--publish", "a.*", "--admin"]), t);
  const key = operatorFile("0123456789abcdef0123456789abcdef", t);
  const sign = (...words) => succeed(["token", "sign", "--key-file", key, "--subscribe", "*", ...words]);
  const judged = ["--tokens", tokens, "--jwt-keys", key, "--jwt-audience", "us", "--jwt-issuer", "login"];
  const explain = (input) => run(program, ["token", "explain", ...judged], { input });
  const signForUs = (...words) => sign("--audience", "us", "--issuer", "login", ...words);
  const made = await run("cat", [tokens]);

  assert.match((await explain(made.stdout)).stdout, /is valid\npublish: +a\.\*\nsubscribe: +nothing\nadmin/);
  assert.match((await explain(await signForUs("--expires", "8h"))).stdout, /is valid until 20.*Z\n.*\nsubscribe: +\*/);
  for (const [token, message] of [
    [await sign("--audience", "them", "--issuer", "login"), /`aud` claim does not match/],
    [await sign("--issuer", "login"), /has no `aud`/],
    [await sign("--audience", "us"), /`iss`/],
    [(await signForUs()).replace(/\.[^.]*$/, ".AAAA"), /modified, or signed with another key/],
    ["nonsense-of-some-length", /is not listed in/],
  ]) {
    const { code, stdout } = await explain(token);
    assert.equal(code, 1, stdout);
    assert.match(stdout, message);
    assert.ok(!stdout.includes(token.trim()));
  }
});

test("a token is told to programs as JSON: when it is made, signed and explained", async (t) => {
  const ask = async (words, input) => JSON.parse((await run(program, ["token", ...words, "--json"], { input })).stdout);
  const key = operatorFile("0123456789abcdef0123456789abcdef", t);
  const begin = Date.now() / 1000;

  const made = await ask(["make", "--publish", "a.*"]);
  const signed = await ask(["sign", "--key-file", key, "--subscribe", "*", "--expires", "2d"]);
  const tokens = operatorFile(`${made.token} ${JSON.stringify(made.grant)}`, t);
  const explain = (token) => ask(["explain", "--tokens", tokens, "--jwt-keys", key], token);

  assert.deepEqual(made.grant, { publish: ["a.*"] });
  assert.deepEqual(await explain(made.token), { valid: true, grant: { publish: ["a.*"], subscribe: [], admin: false } });
  assert.ok(signed.expiresAt - begin >= 2 * 86_400 - 1 && signed.expiresAt - begin < 2 * 86_400 + 60, `${signed.expiresAt}`);
  assert.deepEqual(await explain(signed.token), {
    valid: true,
    grant: { publish: [], subscribe: ["*"], admin: false },
    expiresAt: signed.expiresAt,
  });
  const refused = await explain("nonsense-of-some-length");
  assert.equal(refused.valid, false);
  assert.equal(refused.reasons.length, 2);
});

test("each kind of private key signs what the public one verifies, and no public key signs", async (t) => {
  for (const [kind, options] of [
    ["rsa", { modulusLength: 2048 }],
    ["ec", { namedCurve: "P-256" }],
    ["ed25519", {}],
  ]) {
    const pair = generateKeyPairSync(kind, options);
    const secret = operatorFile(pair.privateKey.export({ type: "pkcs8", format: "pem" }), t);
    const known = operatorFile(pair.publicKey.export({ type: "spki", format: "pem" }), t);

    const token = await succeed(["token", "sign", "--key-file", secret, "--subscribe", "a"]);
    assert.match(await succeed(["token", "explain", "--jwt-keys", known], token), /is valid until/, kind);
    const refused = await run(program, ["token", "sign", "--key-file", known, "--subscribe", "a"]);
    assert.equal(refused.code, 1);
    assert.match(refused.stderr, /signing requires the private key/);
  }
});
