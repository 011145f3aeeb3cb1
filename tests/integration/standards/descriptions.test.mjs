// engines: sqlite
// builds: asan
//
// /openapi.json and /asyncapi.json: others accept them, and the gateway does what they say. That no route, parameter or message is
// missing, tests/unit/api/site/descriptions.cpp knows.

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { copyFile, mkdtemp, readdir, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { before, describe, test } from "node:test";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { createConfig, lintFromString } from "@redocly/openapi-core";
import openapiTS, { astToString } from "openapi-typescript";
import { as, operatorFile, tokenLines } from "../../support/credentials.mjs";
import { Description } from "../../support/description.mjs";
import { sharedGateway } from "../../support/gateway.mjs";
import { at, call, fill } from "../../support/http.mjs";
import { withSse } from "../../support/sse.mjs";
import { until } from "../../support/wait.mjs";
import { withWs } from "../../support/websocket.mjs";

const run = promisify(execFile);
const here = fileURLToPath(new URL(".", import.meta.url));

async function described(gateway, name) {
  const answer = await call(gateway, "GET", `/${name}`);
  assert.equal(answer.status, 200, answer.text);
  return answer;
}

describe("the gateway's descriptions", () => {
  const gateway = sharedGateway();
  const guarded = sharedGateway({ args: ["--tokens", operatorFile(tokenLines({ nobody: {} }))] });
  const prefixed = sharedGateway({ args: ["--public-url", "https://example.com/events/", "--insecure-open"] });
  let openapi;
  let asyncapi;
  before(async () => {
    openapi = new Description((await described(gateway, "openapi.json")).json);
    asyncapi = new Description((await described(gateway, "asyncapi.json")).json);
  });

  test("a public validator accepts both", async () => {
    const config = await createConfig({ extends: ["recommended"], rules: { "operation-4xx-response": "off" } }); // `default` has them.
    for (const name of ["openapi.json", "asyncapi.json"]) {
      const { text } = await described(gateway, name);
      const found = await lintFromString({ source: text, absoluteRef: `/${name}`, config });
      const problems = found.map(({ ruleId, severity, message, location }) => `${severity} ${ruleId} ${location[0]?.pointer}: ${message}`);
      assert.deepEqual(problems, [], name);
    }
  });

  test("they are found from the front page, and name the gateway as its clients see it", async () => {
    for (const [from, root] of [
      [gateway, ""],
      [prefixed, "https://example.com/events"],
    ]) {
      const { linkHeader } = await call(from, "GET", "/");
      for (const name of ["openapi.json", "asyncapi.json"]) assert.ok(linkHeader.includes(`<${root}/${name}>; rel="service-desc"`), linkHeader);
    }
    assert.equal(openapi.document.servers[0].url, gateway.base);
    assert.equal((await described(prefixed, "openapi.json")).json.servers[0].url, "https://example.com/events");
    const { host, pathname, protocol } = (await described(prefixed, "asyncapi.json")).json.servers.websocket;
    assert.deepEqual([protocol, host, pathname], ["wss", "example.com", "/events"]);
  });

  test("a generated client publishes and reads", async (t) => {
    const folder = await mkdtemp(join(tmpdir(), "streamld-client-"));
    t.after(() => rm(folder, { recursive: true, force: true }));
    const options = { strict: true, module: "nodenext", target: "es2022", lib: ["es2022", "dom", "dom.iterable"], types: [], skipLibCheck: true };
    await writeFile(join(folder, "tsconfig.json"), JSON.stringify({ compilerOptions: options, files: ["client.ts"] }));
    await writeFile(join(folder, "package.json"), '{"type":"module"}');
    await writeFile(join(folder, "openapi.d.ts"), astToString(await openapiTS(openapi.document)));
    await copyFile(join(here, "support/generated_client.ts"), join(folder, "client.ts"));
    await symlink(join(here, "../../node_modules"), join(folder, "node_modules"));
    const compiler = join(here, "../../node_modules/typescript-7/bin/tsc");

    await run(process.execPath, [compiler], { cwd: folder }).catch((error) => assert.fail(error.stdout));
    const { stdout } = await run(process.execPath, ["client.js", gateway.base], { cwd: folder });

    assert.deepEqual(JSON.parse(stdout), {
      stored: { stream: "orders/new", sequence: 1 },
      numbers: [1],
      payload: { id: 7 },
      problem: "/problems/unknown-stream",
    });
  });

  test("requests are answered as described", async () => {
    await fill(gateway, "s", 5, 1);
    const lines = { "content-type": "application/x-ndjson" };
    const jsonld = { accept: "application/ld+json" };
    const event = ["/streams/{stream}/events/{sequence}", "/streams/s/events"];
    const events = ["/streams/{stream}/events", "/streams/s/events"];
    const ended = ["/streams/{stream}/events", "/streams/made/events"];
    const consumer = ["/streams/{stream}/consumers/{consumer}", "/streams/s/consumers/c"];
    const stream = ["/streams/{stream}", "/streams/s"];
    for (const [status, method, [path, target], rest = "", headers = {}, body = undefined] of [
      [200, "GET", ["/streams", "/streams"], "?limit=1"],
      [400, "GET", ["/streams", "/streams"], "?limit=0"],
      [200, "GET", stream],
      [304, "GET", stream, "", { "if-none-match": '"5-1"' }],
      [404, "GET", ["/streams/{stream}", "/streams/never"]],
      [200, "PUT", stream],
      [201, "PUT", ["/streams/{stream}", "/streams/made"]],
      [412, "PUT", stream, "", { "if-none-match": "*" }],
      [201, "POST", events, "?key=k", { "idempotency-key": "a" }, "1"],
      [201, "POST", events, "?key=k", { "idempotency-key": "a" }, "1"],
      [422, "POST", events, "", { "idempotency-key": "a" }, "2"],
      [201, "POST", events, "", lines, "1\n2\n"],
      [400, "POST", events, "", {}, "{"],
      [412, "POST", events, "", { "if-match": '"1"' }, "1"],
      [413, "POST", events, "", {}, `"${"x".repeat(1 << 20)}"`],
      [415, "POST", events, "", { "content-type": "nonsense" }, "1"],
      [200, "POST", ended, "?close=true"],
      [409, "POST", ended, "", {}, "1"],
      [201, "POST", ["/events", "/events"], "", lines, '{"streamId":"t","payload":1}'],
      [409, "POST", ["/events", "/events"], "", lines, '{"streamId":"t","payload":1}\n{"streamId":"made","payload":1}'],
      [200, "GET", ended],
      [204, "GET", ended, "", { accept: "text/event-stream", "last-event-id": "0" }],
      [200, "GET", events, "?limit=1"],
      [304, "GET", events, "?limit=1", { "if-none-match": "*" }],
      [200, "GET", ["/events", "/events?prefix=s"]],
      [304, "GET", ["/events", "/events?prefix=s"], "", { "if-none-match": "*" }],
      [200, "GET", events, "?limit=1", jsonld],
      [200, "GET", events, "", { accept: "application/x-ndjson" }],
      [404, "GET", ["/streams/{stream}/events", "/streams/never/events"]],
      [406, "GET", events, "", { accept: "text/html" }],
      [409, "GET", events, "?epoch=0123456789abcdef"],
      [409, "GET", ["/events", "/events?stream=s&after=0"]],
      [400, "GET", ["/events", "/events"]],
      [200, "GET", event, "/3"],
      [200, "GET", event, "/3", jsonld],
      [404, "GET", event, "/99"],
      [410, "GET", event, "/1"],
      [200, "PUT", consumer, "", {}, '{"offset":2}'],
      [413, "PUT", consumer, "", {}, " ".repeat(5000)],
      [422, "PUT", consumer, "", {}, '{"offset":99}'],
      [200, "GET", consumer],
      [200, "GET", ["/streams/{stream}/consumers", "/streams/s/consumers"]],
      [200, "DELETE", events, "?through=3&dry-run=true"],
      [409, "DELETE", events, "?through=3&guard=consumers"],
      [204, "DELETE", consumer],
      [426, "GET", ["/replication", "/replication"]],
      [200, "GET", ["/overview", "/overview"]],
      [200, "GET", ["/subscriptions", "/subscriptions"]],
      [400, "GET", ["/subscriptions", "/subscriptions"], "?limit=0"],
      [201, "POST", ["/tickets", "/tickets"]],
      [200, "GET", ["/healthz", "/healthz"]],
      [200, "GET", ["/readyz", "/readyz"]],
      [200, "GET", ["/streamld/status", "/streamld/status"]],
      [200, "GET", ["/metrics", "/metrics"]],
      [200, "GET", ["/problems/{slug}", "/problems/forbidden"]],
      [404, "GET", ["/problems/{slug}", "/problems/none"]],
      [200, "GET", ["/openapi.json", "/openapi.json"]],
      [200, "GET", ["/streamld/context.jsonld", "/streamld/context.jsonld"]],
      [200, "GET", ["/streamld/model/envelope.ttl", "/streamld/model/envelope.ttl"]],
    ]) {
      const answer = await call(gateway, method, target + rest, { headers, body });
      assert.equal(answer.status, status, `${method} ${target}${rest}: ${answer.text}`);
      openapi.assertDescribes(method, path, answer);
    }
    openapi.assertDescribes("GET", "/streams", await call(guarded, "GET", "/streams"));
    openapi.assertDescribes("GET", "/streams/{stream}", await call(guarded, "GET", "/streams/s", { headers: as("nobody") }));
  });

  test("messages are as described", async () => {
    await fill(gateway, "live", 3, 1);
    const { messages } = asyncapi.document.components;
    const fits = (name, message) => asyncapi.assertFits(["components", "messages", name, "payload"], message, name);
    for (const [name, { examples }] of Object.entries(messages)) for (const { payload } of examples) fits(name, payload);

    const told = new Set();
    await withWs(gateway, "", async (socket) => {
      for (const { "@type": type, ...members } of [
        { "@type": "SubscriptionRequest", stream: "live", after: 1 },
        { "@type": "Publish", stream: "live", payload: { n: 4 }, key: "k", contentType: "application/ld+json" },
        { "@type": "SaveOffset", stream: "live", consumer: "c", offset: 2 },
        { "@type": "Authenticate", token: "an open gateway takes any" },
        { "@type": "Unsubscribe", stream: "live" },
        { "@type": "SubscriptionRequest", stream: "live", after: 0 },
        { "@type": "Publish", stream: "live", payload: 1, contentType: "text/plain" },
        { "@type": "SubscriptionRequest", stream: "live", after: 4 },
        { "@type": "Publish", stream: "live", close: true },
      ]) {
        fits(type, { "@type": type, ...members });
        const answer = await socket.ask({ "@type": type, ...members });
        fits(answer["@type"], answer);
        told.add(answer["@type"]);
        // Its first page may still be read when it is unsubscribed, and then no frame would come.
        if (members.after === 1) await until(() => socket.inbox.peek().some((one) => one.event), "a frame");
      }
      for (const type of ["CaughtUp", "ReplicationFrame", "StreamEnded"]) {
        fits(type, await socket.typed(type));
        told.add(type);
      }
    });
    const answers = Object.values(asyncapi.document.operations).flatMap(({ reply }) => reply?.messages ?? []);
    for (const { $ref } of answers) assert.ok(told.has($ref.split("/").at(-1)), `${$ref} was not tried`);

    await withSse(gateway, at("live", "/events?after=1"), {}, async (events) => {
      fits("StreamPosition", (await events.named("position")).body);
      fits("ReplicationFrame", (await events.message()).frame);
      fits("StreamEnded", (await events.named("end")).body);
    });
  });

  test("no header of the gateway's own is left out", async () => {
    const text = JSON.stringify(openapi.document).toLowerCase();
    const folder = join(here, "../../../gateway/api");
    const sources = (await readdir(folder, { recursive: true })).filter((name) => name.endsWith(".cpp"));
    for (const name of sources) {
      const source = await readFile(join(folder, name), "utf8");
      for (const [, header] of source.matchAll(/"((?:StreamLD|Idempotency|If|Last|X-Request)-[A-Za-z-]+)"/g)) {
        assert.ok(text.includes(`"${header.toLowerCase()}"`) || text.includes(header.toLowerCase()), `${name} knows ${header}`);
      }
    }
  });
});
