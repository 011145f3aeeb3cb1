// engines: sqlite postgres
// builds: broad asan tsan
//
// How rules are set, shown and refused: by requests, by the command and in the configuration.

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { describe, test } from "node:test";
import { startClosedGateway } from "../../support/closed_gateway.mjs";
import { as, operatorFile } from "../../support/credentials.mjs";
import { Description } from "../../support/description.mjs";
import { program, runToEnd, startGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, fill } from "../../support/http.mjs";
import { metric } from "../../support/metrics.mjs";
import { run } from "../../support/process.mjs";
import { countOf, ruleOf, rulePath, setRule, trimmedTo } from "../../support/retention.mjs";
import { until } from "../../support/wait.mjs";

const scopeOf = (rule) => rule.stream ?? `${rule.prefix}*`;

describe("rules of retention", { concurrency: 2 }, () => {
  test("the narrowest one holds, and the list has each once", async (t) => {
    const gateway = await startGateway(t, { args: ["--retention", "a.*?count=1", "--retention", "b?age=1m"] });
    const limits = { count: 5, age: 6, bytes: 7, expireAfter: 8, expireAt: 4e12, guardConsumers: true };
    const own = await setRule(gateway, "a.b", limits);
    assert.deepEqual(own, { stream: "a.b", ...limits, source: "store", removed: { events: 0, streams: 0 } });
    assert.deepEqual(await setRule(gateway, "a.b", await ruleOf(gateway, "a.b")), own);
    for (const scope of ["*", "a.*", "c"]) await setRule(gateway, scope, { count: 2, age: null });

    const listed = [];
    for (let next = ""; next !== undefined;) {
      const page = (await call(gateway, "GET", `/retention?limit=1&after=${encodeURIComponent(next)}`)).json;
      listed.push(...page.rules.map(scopeOf));
      next = page.next;
    }
    assert.deepEqual(listed, ["*", "a.*", "a.b", "b", "c"]);
    for (const [removed, left] of [
      ["a.b", "store"],
      ["a.*", "configuration"],
    ]) {
      assert.equal((await call(gateway, "DELETE", rulePath(removed))).status, 204);
      const { prefix, source } = await ruleOf(gateway, "a.b");
      assert.deepEqual([prefix, source], ["a.", left]);
    }
  });

  test("requests are answered as described", async (t) => {
    const gateway = await startGateway(t);
    const openapi = new Description((await call(gateway, "GET", "/openapi.json")).json);
    await fill(gateway, "s", 1);
    for (const [path, query] of [
      ["/retention", "?prefix="],
      ["/streams/{stream}/retention", ""],
      ["/streams/{stream}", ""],
    ]) {
      for (const method of ["PUT", "GET", "DELETE", "GET"]) {
        const target = path.replace("{stream}", "s") + (method === "GET" ? "" : query);
        openapi.assertDescribes(method, path, await call(gateway, method, target, { body: method === "PUT" ? '{"count":9}' : undefined }));
      }
    }
  });

  test("a slip is refused with what to write", async (t) => {
    const gateway = await startGateway(t);
    for (const [body, hint] of [
      ["", /JSON object/],
      ["[1]", /JSON object/],
      ['{"maxAge":1}', /unknown field `maxAge`/],
      ['{"age":"7d"}', /seconds/],
      ['{"count":-1}', /whole number/],
      ['{"bytes":1.5}', /whole number/],
      ['{"count":9007199254740992}', /whole number/],
      ['{"count":1,"count":2}', /more than once/],
      ['{"expireAt":1900000000}', /not seconds/],
      ['{"guardConsumers":1}', /true or false/],
      ['{"prefix":"s"}', /in the URL/],
    ]) {
      assert.match(assertProblem(await call(gateway, "PUT", rulePath("s"), { body }), 400, "invalid-payload", body).detail, hint);
    }
    for (const path of ["/retention", "/retention?prefix=a.*"])
      assertProblem(await call(gateway, "PUT", path, { body: "{}" }), 400, "invalid-parameter");
    assertProblem(await call(gateway, "PUT", "/retention?prefix=%00", { body: "{}" }), 400, "invalid-name");
    assertProblem(await call(gateway, "GET", "/retention?after=s"), 400, "invalid-parameter");
    assert.deepEqual((await call(gateway, "GET", "/retention")).json, { rules: [] });
  });

  test("an admin changes and sees only what its grant covers whole", async (t) => {
    const names = ["a.*", "b", "c.*.log"];
    const gateway = await startClosedGateway(t, {
      tenant: { publish: names, subscribe: names, admin: true },
      user: { publish: ["*"], subscribe: ["*"] },
    });
    const status = async (role, method, path) =>
      (await call(gateway, method, path, { headers: as(role), body: method === "PUT" ? "{}" : undefined })).status;
    const granted = ["a.*", "a.x*", "b", "c.1.log"];

    for (const scope of granted) {
      assert.equal(await status("tenant", "PUT", rulePath(scope)), 200, scope);
      for (const method of ["PUT", "DELETE"]) assert.equal(await status("user", method, rulePath(scope)), 403, scope);
    }
    for (const scope of ["*", "a*", "b*", "c.*", "c.1.log*", "d"]) {
      await setRule(gateway, scope, {});
      for (const method of ["PUT", "DELETE"]) assert.equal(await status("tenant", method, rulePath(scope)), 403, scope);
    }
    assert.equal(await status("user", "DELETE", at("b")), 403);
    assert.equal(await status("user", "GET", "/retention"), 403);
    assert.equal(await status("user", "GET", rulePath("b")), 200);
    const seen = (path) => call(gateway, "GET", path, { headers: as("tenant") });
    assert.deepEqual((await seen("/retention")).json.rules.map(scopeOf), granted);
    await until(async () => (await metric(gateway, "streamld_retention_rules")) === 10, "all rules are known");
    assert.deepEqual([...new Set((await seen("/metrics")).text.match(/(?<=rule=")[^"]*/g))], ["a.*", "a.x*"]);
  });

  test("a reload changes them, and a faulty file does not", async (t) => {
    const file = operatorFile("retention = *?count=0\napply-retention = off\n", t);
    const gateway = await startGateway(t, { args: ["--config", file] });
    const reload = (text) => {
      writeFileSync(file, text);
      gateway.signal("SIGHUP");
    };
    for (const stream of ["audit", "log"]) await fill(gateway, stream, 5);

    reload("retention = *?count=3\nretention = audit?keep-all\n");
    await trimmedTo(gateway, "log", 3);
    reload("retention = *?count=1&age=soon\n");
    await until(() => gateway.stderr.includes("cannot reload the settings"), "the fault is told");
    await fill(gateway, "log", 2);

    await trimmedTo(gateway, "log", 3);
    assert.equal(await countOf(gateway, "audit"), 5);
  });

  test("check prints them as they can be read again, and names each fault", async () => {
    const rules = ["a%20b%2A*?count=1&age=7d&bytes=2GiB&expire-after=90s&expire-at=2099-01-31T12:00:00Z&even-unhandled", "x:y/z?keep-all"];
    const { stdout } = await run("env", [`STREAMLD_RETENTION=${rules.join(",")}`, program, "check"]);
    assert.deepEqual(stdout.match(/(?<=^retention = ).*/gm), rules);

    const faulty = {
      a: /needs a limit/,
      "b?age=7": /age must be a duration with a unit/,
      "p?count=1&keep-latest=true": /keep-latest takes no value/,
      "c*d?count=1": /only end a prefix/,
      "e?expire-at=15m": /must be a time/,
      "f?size=1": /'size=1' is not a limit/,
      "h?count=1&guard-consumers&even-unhandled": /cannot be combined/,
      "g?count=2": /two rules for g/,
    };
    const refused = await runToEnd(["check", ...["g?count=1", ...Object.keys(faulty)].flatMap((rule) => ["--retention", rule])]);
    assert.notEqual(refused.code, 0);
    for (const hint of Object.values(faulty)) assert.match(refused.stderr, hint);
  });

  test("the command sets, shows and removes them", async (t) => {
    const gateway = await startGateway(t);
    const command = (...words) => runToEnd(["retention", ...words, "--url", gateway.base]);

    await command("job.*", "--age", "2h", "--bytes", "1MB", "--even-unhandled");
    await command("job.1", "--keep-all");

    assert.match((await command()).stdout, /\njob\.\* +age=2h bytes=1MB even-unhandled +store +0 +0\njob\.1 +keep-all /);
    const { prefix, age, bytes } = JSON.parse((await command("job.1", "--remove", "--json")).stdout);
    assert.deepEqual([prefix, age, bytes], ["job.", 7200, 1e6]);
    assert.match((await command("list")).stderr, /'list' was taken as a stream name/);
    assert.equal((await command("job.*", "--remove")).stdout, "no rule\n");
    for (const words of [
      ["--count", "1"],
      ["s", "--age", "1"],
      ["s", "--count", "1", "--remove"],
      ["s", "--even-unhandled"],
      ["s", "--guard-consumers"],
      ["s", "--count", "1", "--guard-consumers", "--even-unhandled"],
    ])
      assert.equal((await command(...words)).code, 2, words.join(" "));
  });

  test("the command names the limits and options that a new rule does not keep", async (t) => {
    const gateway = await startGateway(t, { args: ["--retention", "*?age=30d"] });
    const dropped = async (...words) => {
      const { code, stderr } = await runToEnd(["retention", ...words, "--url", gateway.base]);
      assert.equal(code, 0, stderr);
      return stderr.replace("streamld: warning: the new rule does not keep these settings of the rule for ", "").trim();
    };

    assert.equal(await dropped("job.*", "--age", "2h", "--bytes", "1MB", "--even-unhandled"), "");
    assert.equal(await dropped("job.*", "--age", "1h", "--dry-run"), "job.*: bytes=1MB even-unhandled");
    assert.equal(await dropped("job.1", "--count", "5", "--keep-latest"), "job.*: age=2h bytes=1MB even-unhandled");
    assert.equal(await dropped("job.1", "--count", "9", "--json"), "job.1: keep-latest");
    assert.equal(await dropped("job.1*", "--age", "1h", "--bytes", "2MB"), "job.*: even-unhandled");
    assert.equal(await dropped("job.*", "--keep-all"), "job.*: age=2h bytes=1MB");
    assert.equal(await dropped("job.*", "--count", "1"), "");
    assert.equal(await dropped("other", "--count", "1"), "*: age=30d");
  });

  test("the command also names them if its token cannot subscribe, and comes from a pipe", async (t) => {
    const tokens = operatorFile('publisher-token-0123456789 {"publish":["job.*"],"admin":true}\n', t);
    const gateway = await startGateway(t, { args: ["--tokens", tokens] });
    const script = `"$0" retention job.1 "$@" --url ${gateway.base} --token-file <(cat ${tokens})`;
    const command = (...words) => run("bash", ["-c", script, program, ...words]);
    await command("--count", "5", "--even-unhandled");

    const { code, stderr } = await command("--age", "1h");

    assert.equal(code, 0, stderr);
    assert.match(stderr, /the rule for job\.1: count=5 even-unhandled\n/);
  });

  test("a command that looks into a store applies none; the next gateway does", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "s", 5);
    await gateway.stop();
    const command = (...words) => runToEnd([...words, "--store", gateway.store]);

    await command("retention", "s", "--count", "1");
    for (const look of ["first", "second"]) assert.equal(JSON.parse((await command("streams", "--json")).stdout).count, 5, look);

    await trimmedTo(await gateway.start(), "s", 1);
  });
});
