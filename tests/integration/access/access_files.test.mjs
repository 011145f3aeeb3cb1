// engines: sqlite
// builds: broad asan tsan
//
// The operator's files: what a closed gateway needs to start, what it says of faulty ones, and what SIGHUP changes.

import assert from "node:assert/strict";
import { unlinkSync, writeFileSync } from "node:fs";
import { describe, test } from "node:test";
import { as, bearer, dateIn, jwt, operatorFile, secretPart, tokenLines, tokenOf } from "../../support/credentials.mjs";
import { runToEnd, startGateway } from "../../support/gateway.mjs";
import { call, publish } from "../../support/http.mjs";
import { RawConnection } from "../../support/raw.mjs";
import { until } from "../../support/wait.mjs";

const all = { publish: ["*"], subscribe: ["*"] };
const statusFor = async (gateway, token) => (await call(gateway, "GET", "/streams", { headers: bearer(token) })).status;

/** Starts it with these settings, on an address that it must not be open on; what it would listen on is only looked at. */
const check = (...args) => runToEnd(["check", "--listen", "0.0.0.0:0", ...args]);

describe("the start of a closed gateway", () => {
  test("with tokens it may listen beyond loopback, without it may not", async (t) => {
    const closed = await check("--tokens", operatorFile(tokenLines({ any: all }), t));
    const byKeys = await check("--jwt-keys", operatorFile("k".repeat(32), t));
    const open = await check();

    assert.equal(closed.code, 0, closed.stderr);
    assert.equal(byKeys.code, 0, byKeys.stderr);
    assert.notEqual(open.code, 0);
    assert.match(open.stderr, /--tokens|--insecure-open/);
    assert.ok(!(closed.stdout + closed.stderr).includes(secretPart), closed.stdout);
  });

  const begun = secretPart.slice(0, 8); // What is too short to be a token is still nobody's business.
  const line = (role, grant = "{}") => `${tokenOf(role)} ${grant}`;
  for (const [fault, text, number] of [
    ["a token that is too short", `${begun} {}`, 1],
    ["a token that is too long", `${secretPart.repeat(33)} {}`, 1],
    ["a token that is not ASCII", `${secretPart}caf\u00e9 {}`, 1],
    ["no grant", `${line("good")}\n${tokenOf("bad")}`, 2],
    ["a grant that is no JSON", `# a comment\n\n${line("bad", "{publish}")}`, 3],
    ["a grant that is no object", line("bad", '["orders.*"]'), 1],
    ["a right that is no list", line("bad", '{"publish":"orders.*"}'), 1],
    ["a pattern that is no text", line("bad", '{"subscribe":[1]}'), 1],
    ["an `admin` that is no flag", line("bad", '{"publish":["*"],"admin":"no"}'), 1],
    ["something behind the grant", line("bad", '{"publish":["*"]} {}'), 1],
    ["a token that stands twice", `${line("twice")}\n${line("other")}\n${line("twice")}`, 3],
  ]) {
    test(`${fault} is a fault that names the line, and no token`, async (t) => {
      const end = await check("--tokens", operatorFile(`${text}\n`, t));

      assert.notEqual(end.code, 0);
      assert.match(end.stderr, /--tokens/);
      assert.match(end.stderr, new RegExp(`\\b${number}\\b`));
      assert.ok(!(end.stdout + end.stderr).includes(begun), end.stderr);
    });
  }

  test("a file that is not there is a fault", async () => {
    for (const option of ["--tokens", "--jwt-keys"]) {
      const end = await check(option, "/nowhere/credentials");
      assert.notEqual(end.code, 0);
      assert.match(end.stderr, new RegExp(option));
    }
  });

  test("a token or secret that is given for its file is not shown", async () => {
    for (const option of ["--tokens", "--jwt-keys"]) {
      for (const args of [[option, secretPart], [`${option}=${secretPart}`], [option, "/nowhere", secretPart]]) {
        const end = await check(...args);
        assert.notEqual(end.code, 0);
        assert.match(end.stderr, new RegExp(option));
        assert.ok(!(end.stdout + end.stderr).includes(secretPart), end.stderr);
      }
    }
  });

  test("comments, empty lines and the line ends of Windows do no harm", async (t) => {
    const text = `# who reads\r\n\r\n${line("one", '{"subscribe":["*"]}')}\r\n\n#${line("commented")}\n${line("two", '{"subscribe":["*"]}')}`;
    const gateway = await startGateway(t, { args: ["--tokens", operatorFile(text, t)] });

    for (const [role, status] of [
      ["one", 200],
      ["two", 200],
      ["commented", 401],
      ["#commented", 401],
    ]) {
      assert.equal(await statusFor(gateway, tokenOf(role)), status, role);
    }
  });

  test("a file without a token lets nobody in, rather than everybody", async (t) => {
    for (const text of ["\n", "# nobody yet\n"]) {
      const path = operatorFile(text, t);
      const { code } = await check("--tokens", path);
      if (code !== 0) continue;
      const gateway = await startGateway(t, { args: ["--tokens", path] });
      assert.equal((await call(gateway, "GET", "/streams")).status, 401);
      assert.equal((await call(gateway, "POST", "/streams/s/events", { body: "{}" })).status, 401);
    }
  });
});

describe("SIGHUP", () => {
  test("new tokens are good from then on, those that are gone are not", async (t) => {
    const path = operatorFile(tokenLines({ old: all, stays: all }), t);
    const gateway = await startGateway(t, { args: ["--tokens", path] });
    assert.equal(await statusFor(gateway, tokenOf("old")), 200);
    writeFileSync(path, tokenLines({ stays: all, new: all }));
    assert.equal(await statusFor(gateway, tokenOf("new")), 401, "not before the signal");

    gateway.signal("SIGHUP");
    await until(async () => (await statusFor(gateway, tokenOf("new"))) === 200, "the new token is good");

    assert.equal(await statusFor(gateway, tokenOf("old")), 401);
    assert.equal(await statusFor(gateway, tokenOf("stays")), 200);
  });

  test("a grant that has changed holds from then on", async (t) => {
    const path = operatorFile(tokenLines({ one: all, mark: {} }), t);
    const gateway = await startGateway(t, { args: ["--tokens", path] });
    await publish(gateway, "s", {}, { headers: as("one") });
    writeFileSync(path, tokenLines({ one: { subscribe: ["*"] }, mark: all }));

    gateway.signal("SIGHUP");
    await until(async () => (await statusFor(gateway, tokenOf("mark"))) === 200, "the file is read");

    assert.equal((await call(gateway, "POST", "/streams/s/events", { headers: as("one"), body: "{}" })).status, 403);
    assert.equal((await call(gateway, "GET", "/streams/s", { headers: as("one") })).status, 200);
  });

  test("a file that is faulty or gone is told in the log, and changes nothing", async (t) => {
    const path = operatorFile(tokenLines({ old: all }), t);
    const gateway = await startGateway(t, { args: ["--tokens", path] });
    for (const spoil of [() => writeFileSync(path, `${tokenLines({ new: all })}${tokenOf("broken")} {`), () => unlinkSync(path)]) {
      spoil();
      const told = gateway.stderr.length;

      gateway.signal("SIGHUP");
      await until(() => /--tokens/.test(gateway.stderr.slice(told)), "the fault is logged");

      assert.equal(await statusFor(gateway, tokenOf("old")), 200);
      assert.equal(await statusFor(gateway, tokenOf("new")), 401);
      assert.ok(!gateway.stderr.includes(secretPart), gateway.stderr);
    }
    writeFileSync(path, tokenLines({ new: all }));
    gateway.signal("SIGHUP");
    await until(async () => (await statusFor(gateway, tokenOf("new"))) === 200, "a file that was mended is read");
  });

  test("each file counts for itself: what is gone from one is gone, though the other is faulty", async (t) => {
    const [tokens, keys] = [operatorFile(tokenLines({ leaked: all, stays: all }), t), operatorFile("k".repeat(40), t)];
    const gateway = await startGateway(t, { args: ["--tokens", tokens, "--jwt-keys", keys] });
    const claimed = jwt("HS256", "k".repeat(40), { exp: dateIn(600), streamld: all });
    writeFileSync(tokens, tokenLines({ stays: all }));
    writeFileSync(keys, "<html>\n<h1>502 Bad Gateway</h1>\n</html>\n");

    gateway.signal("SIGHUP");
    await until(() => /credentials reloaded/.test(gateway.stderr), "the files are read");

    assert.match(gateway.stderr, /cannot reload the credentials.*--jwt-keys/);
    assert.equal(await statusFor(gateway, tokenOf("leaked")), 401);
    assert.equal(await statusFor(gateway, tokenOf("stays")), 200);
    assert.equal(await statusFor(gateway, claimed), 200);

    writeFileSync(tokens, "half a li");
    writeFileSync(keys, "n".repeat(40));
    gateway.signal("SIGHUP");
    await until(async () => (await statusFor(gateway, claimed)) === 401, "the key is gone");

    assert.equal(await statusFor(gateway, tokenOf("stays")), 200);
  });

  test("a publish whose body comes after the token has gone is not stored", async (t) => {
    const path = operatorFile(tokenLines({ old: all }), t);
    const gateway = await startGateway(t, { args: ["--tokens", path] });
    const connection = await RawConnection.open(gateway.port);
    t.after(() => connection.destroy());
    const head = `POST /streams/s/events HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer ${tokenOf("old")}\r\nExpect: 100-continue\r\nContent-Length: 2\r\n\r\n`;
    connection.write(head);
    assert.equal((await connection.readHead()).status, 100);
    writeFileSync(path, tokenLines({ new: all }));
    gateway.signal("SIGHUP");
    await until(async () => (await statusFor(gateway, tokenOf("new"))) === 200, "the file is read");

    connection.write("{}");

    assert.equal((await connection.readAnswer()).status, 401);
    assert.equal((await call(gateway, "GET", "/streams/s", { headers: as("new") })).status, 404);
  });

  test("a JWT whose key is gone is not remembered as good", async (t) => {
    const [before, behind] = ["a", "b"].map((letter) => letter.repeat(40));
    const path = operatorFile(before, t);
    const gateway = await startGateway(t, { args: ["--jwt-keys", path] });
    const claims = { exp: dateIn(600), streamld: all };
    assert.equal(await statusFor(gateway, jwt("HS256", before, claims)), 200);
    writeFileSync(path, behind);

    gateway.signal("SIGHUP");
    await until(async () => (await statusFor(gateway, jwt("HS256", behind, claims))) === 200, "the new key is read");

    assert.equal(await statusFor(gateway, jwt("HS256", before, claims)), 401);
  });
});
