// engines: sqlite postgres
// builds: broad asan
// extended: postgres
//
// How large a body may be, in each way that HTTP and WebSocket can send one.

import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, test } from "node:test";
import { sharedGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, streamInfo } from "../../support/http.mjs";
import { run } from "../../support/process.mjs";
import { exchangeRaw, RawConnection } from "../../support/raw.mjs";
import { scaled } from "../../support/scale.mjs";
import { WsClient } from "../../support/websocket.mjs";

describe("limits", () => {
  const limit = 65_536;
  const gateway = sharedGateway({ args: ["--max-payload", `${limit}`, "--max-batch", "100", "--max-body", "262144"] });
  const text = (bytes) => `"${"x".repeat(bytes - 2)}"`;
  const ndjson = { "content-type": "application/x-ndjson" };

  test("a payload at the limit is stored, one byte more is a 413", async () => {
    const exact = await call(gateway, "POST", at("limit", "/events"), { body: text(limit) });
    const more = await call(gateway, "POST", at("limit", "/events"), { body: text(limit + 1), fresh: true });

    assert.equal(exact.status, 201, exact.text);
    assertProblem(more, 413, "payload-too-large");
    assert.equal((await streamInfo(gateway, "limit")).head, 1);
    assert.equal((await call(gateway, "GET", at("limit", "/events/1"))).json.payload.length, limit - 2);
  });

  test("a batch has at most so many events, each within the limit, within the body's", async () => {
    const send = (lines) => call(gateway, "POST", at("batch-limit", "/events"), { headers: ndjson, body: lines.join("\n"), fresh: true });

    assert.deepEqual((await send(Array(100).fill("1"))).json, { stream: "batch-limit", first: 1, last: 100 });
    assertProblem(await send(Array(101).fill("1")), 413, "payload-too-large");
    assertProblem(await send(["1", text(limit + 1)]), 413, "payload-too-large");
    assert.equal((await send([text(limit), text(limit), text(limit)])).status, 201);
    assertProblem(await send(Array(5).fill(text(limit))), 413, "payload-too-large");
    assert.equal((await streamInfo(gateway, "batch-limit")).head, 103);
  });

  test("Expect: 100-continue gets its 100 at once and then the answer", async () => {
    const connection = await RawConnection.open(gateway.port);
    const body = text(40_000);
    const waits = [];

    for (let round = 0; round < 10; round += 1) {
      const begun = Date.now();
      connection.write(
        `POST ${at("expect", "/events")} HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n` +
          `Content-Length: ${body.length}\r\nExpect: 100-continue\r\n\r\n`,
      );
      assert.equal((await connection.readHead()).status, 100);
      waits.push(Date.now() - begun);
      connection.write(body);
      assert.equal((await connection.readAnswer()).status, 201);
    }
    connection.destroy();

    // The quickest is judged: the others may have met a busy machine.
    assert.ok(Math.min(...waits) < 900, "without curl's second of waiting");
  });

  test("a body that would be refused is refused before it is sent", async () => {
    for (const [path, status] of [
      [at("expect-413", "/events"), 413],
      ["/nowhere", 404],
    ]) {
      const connection = await RawConnection.open(gateway.port);
      connection.write(`POST ${path} HTTP/1.1\r\nHost: localhost\r\nContent-Length: 2000000\r\nExpect: 100-continue\r\n\r\n`);
      const answer = await connection.readAnswer();
      connection.destroy();

      assert.equal(answer.status, status);
    }
    assert.equal((await call(gateway, "GET", at("expect-413"))).status, 404);
  });

  test("an unknown expectation is a 417", async () => {
    const answer = await exchangeRaw(
      gateway,
      `POST ${at("expect", "/events")} HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1\r\nExpect: banana\r\n\r\n1`,
    );
    assert.equal(answer.status, 417);
  });

  test("chunked bodies in every legal form are what was sent", async () => {
    const connection = await RawConnection.open(gateway.port);
    const head = `POST ${at("chunked", "/events")} HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n`;
    const forms = [
      '7\r\n{"a":1}\r\n0\r\n\r\n',
      `${[...'{"a":1}'].map((byte) => `1\r\n${byte}\r\n`).join("")}0\r\n\r\n`,
      '7;name=value;other="quoted"\r\n{"a":1}\r\n0;last\r\n\r\n',
      '7\r\n{"a":1}\r\n0\r\nX-Trailer: yes\r\nX-More: yes\r\n\r\n',
      '007\r\n{"a":1}\r\n000\r\n\r\n',
      `1A\r\n{"a":${" ".repeat(19)}1}\r\n0\r\n\r\n`,
      `1a\r\n{"a":${" ".repeat(19)}1}\r\n0\r\n\r\n`,
    ];
    for (const [i, form] of forms.entries()) {
      connection.write(head + form);
      const answer = await connection.readAnswer();
      assert.equal(answer.status, 201, `${form}: ${answer.text}`);
      const event = await call(gateway, "GET", at("chunked", `/events/${i + 1}`));
      assert.deepEqual(event.json.payload, { a: 1 }, form);
    }
    connection.destroy();
    const byCurl = await run(
      "curl",
      ["-sS", "-X", "POST", "-T", "-", "-H", "Content-Type: application/json", `${gateway.base}${at("chunked", "/events")}`],
      {
        input: '{"by":"curl"}',
      },
    );
    assert.deepEqual(JSON.parse(byCurl.stdout), { stream: "chunked", sequence: forms.length + 1 });
  });

  test("a chunked body at the limit is stored, one byte more is a 413, none is a 400", async () => {
    const send = (body) => {
      const chunks = body.length ? `${body.length.toString(16)}\r\n${body}\r\n` : "";
      const head = `POST ${at("chunk-limit", "/events")} HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n`;
      return exchangeRaw(gateway, `${head}${chunks}0\r\n\r\n`);
    };

    assert.equal((await send(text(limit))).status, 201);
    assertProblem(await send(text(limit + 1)), 413, "payload-too-large");
    assertProblem(await send(""), 400, "invalid-payload");
    assert.equal((await streamInfo(gateway, "chunk-limit")).head, 1);
  });

  test("an upload that is cut off stores nothing", async () => {
    for (const sent of [
      'Transfer-Encoding: chunked\r\n\r\n7\r\n{"a":1}\r\n',
      'Transfer-Encoding: chunked\r\n\r\n9\r\n{"a":1}',
      'Content-Length: 20\r\n\r\n{"a":1}',
    ]) {
      const connection = await RawConnection.open(gateway.port);
      connection.write(`POST ${at("cut", "/events")} HTTP/1.1\r\nHost: localhost\r\n${sent}`);
      connection.end();
      await connection.ended();
      connection.destroy();
    }
    assert.equal((await call(gateway, "GET", at("cut"))).status, 404);
  });

  test("a refusal of fifty megabytes is heard every time", async () => {
    const file = join(gateway.dir, "large");
    await writeFile(file, Buffer.alloc(50 << 20, "x"));
    const url = `${gateway.base}${at("heard", "/events")}`;
    const base = ["-s", "-o", "/dev/null", "-w", "%{http_code}", "-H", "Content-Type: application/json", "-H", "Expect:"];
    const seen = { "with a length": [], "in chunks": [] };
    for (let i = 0; i < scaled(30, 5); i += 1) {
      const known = await run("curl", [...base, "--data-binary", `@${file}`, url]);
      const chunked = await run("curl", [...base, "-X", "POST", "-H", "Transfer-Encoding: chunked", "-T", file, url]);
      seen["with a length"].push(known.stdout);
      seen["in chunks"].push(chunked.stdout);
    }

    for (const [how, codes] of Object.entries(seen)) assert.deepEqual([...new Set(codes)], ["413"], how);
    assert.equal((await call(gateway, "GET", at("heard"))).status, 404);
  });

  test("over WebSocket a payload over the limit is an Error, a message over it by 64 KiB is 1009", async () => {
    const socket = await WsClient.open(gateway);
    const frame = (payload) => `{"@type":"Publish","stream":"ws-limit","payload":${payload},"ref":1}`;
    socket.send(frame(text(limit)));
    const exact = await socket.next();
    socket.send(frame(text(limit + 1)));
    const more = await socket.next();
    socket.send(`{"x":${text(limit + 65_536 - 6)}}`);
    const largest = await socket.next();
    socket.send(`{"x":${text(limit + 65_536 - 5)}}`);

    assert.equal(exact["@type"], "Published");
    assert.deepEqual([more["@type"], more.type], ["Error", "payload-too-large"]);
    assert.equal(largest["@type"], "Error");
    assert.equal(await socket.closeCode(), 1009);
    assert.equal((await streamInfo(gateway, "ws-limit")).head, 1);
  });
});
