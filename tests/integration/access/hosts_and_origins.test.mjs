// engines: sqlite
// builds: broad asan release
// http2: yes
//
// Which Host and Origin are served, and what browsers are told of it.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { sharedGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, publish, streamInfo, tokens } from "../../support/http.mjs";
import { exchangeRaw, RawWebSocket } from "../../support/raw.mjs";
import { openSse } from "../../support/sse.mjs";
import { WsClient, withWs } from "../../support/websocket.mjs";

describe("hosts and origins", () => {
  const listed = "https://d.example";
  const gateway = sharedGateway({ args: ["--allow-origin", listed, "--public-url", "https://gw.example/base", "--insecure-open"] });
  const get = (path, headers) => call(gateway, "GET", path, { headers });

  test("only this server's own names are a Host, but for probes", async () => {
    for (const host of ["localhost", "127.0.0.1", "[::1]", "LocalHost", "gw.example"]) {
      for (const port of ["", `:${gateway.port}`]) {
        assert.equal((await get("/streams", { host: host + port })).status, 200, host + port);
      }
    }
    for (const host of ["evil.example", "localhost.evil.example", "127.0.0.1.evil.example", "10.0.0.1", "gw.example.evil", "127.0.0.2"]) {
      assertProblem(await get("/streams", { host }), 403, "forbidden", host);
      assertProblem(await call(gateway, "POST", at("rebound", "/events"), { headers: { host }, body: "1" }), 403, "forbidden", host);
      assertProblem(await get("/metrics", { host }), 403, "forbidden", host);
      for (const probe of ["/healthz", "/readyz"]) {
        assert.equal((await get(probe, { host, origin: "https://evil.example" })).status, 200, probe);
      }
    }
    assert.equal((await get(at("rebound"), {})).status, 404);
  });

  test("an unlisted origin is refused everywhere and gets no CORS headers", async () => {
    await publish(gateway, "cors", {});
    for (const origin of ["https://evil.example", "null", "https://d.example.evil", "http://d.example", "https://d.example:8443"]) {
      for (const answer of [
        await get(at("cors"), { origin }),
        await get(at("cors", "/events"), { origin, accept: "text/event-stream" }),
        await call(gateway, "POST", at("cors", "/events"), { headers: { origin, "content-type": "text/plain" }, body: "1" }),
      ]) {
        assertProblem(answer, 403, "forbidden", origin);
        assert.equal(answer.headers["access-control-allow-origin"], undefined, origin);
      }
      const preflight = await call(gateway, "OPTIONS", at("cors"), { headers: { origin, "access-control-request-method": "GET" } });
      assert.equal(preflight.headers["access-control-allow-origin"], undefined, origin);
      await assert.rejects(WsClient.open(gateway, "", { headers: { origin } }), { status: 403 }, origin);
    }
    assert.equal((await streamInfo(gateway, "cors")).head, 1);
  });

  test("same-origin, a listed origin and none are served", async () => {
    const own = `http://127.0.0.1:${gateway.port}`;
    for (const headers of [{}, { origin: own }, { origin: listed }, { origin: "https://gw.example", host: "gw.example" }]) {
      assert.equal((await get(at("cors"), headers)).status, 200, JSON.stringify(headers));
      const socket = await WsClient.open(gateway, "", { headers });
      socket.terminate();
    }
    const otherPort = { origin: `http://127.0.0.1:${gateway.port + 1}` };
    assertProblem(await get(at("cors"), otherPort), 403, "forbidden", "another port is another origin");
  });

  test("a preflight lists what the browser may send", async () => {
    const wanted = [
      "authorization",
      "cache-control",
      "last-event-id",
      "content-type",
      "if-match",
      "if-none-match",
      "idempotency-key",
      "streamld-key",
    ];
    for (const [path, method] of [
      [at("cors", "/events"), "GET"],
      [at("cors", "/events"), "POST"],
      [at("cors", "/events"), "DELETE"],
      [at("cors", "/consumers/c"), "PUT"],
      ["/events", "GET"],
    ]) {
      const answer = await call(gateway, "OPTIONS", path, {
        headers: {
          origin: listed,
          "access-control-request-method": method,
          "access-control-request-headers": wanted.join(","),
        },
      });
      assert.equal(answer.status, 204, path);
      assert.equal(answer.headers["access-control-allow-origin"], listed);
      assert.ok(tokens(answer.headers.vary).includes("origin"));
      assert.ok(tokens(answer.headers["access-control-allow-methods"]).includes(method.toLowerCase()), path);
      const allowed = tokens(answer.headers["access-control-allow-headers"]);
      assert.deepEqual(
        wanted.filter((name) => !allowed.includes(name)),
        [],
        path,
      );
    }
  });

  test("answers and errors carry the CORS headers", async () => {
    const headers = { origin: listed };
    const stream = await openSse(gateway, at("cors", "/events?after=0"), { headers });
    stream.close();
    for (const answer of [
      await get(at("cors"), headers),
      await get(at("nothing"), headers),
      await get(at("cors", "/events?after=x"), headers),
      await get(at("cors", "/events?after=99&wait=1"), headers),
      await call(gateway, "POST", at("cors", "/events"), { headers, body: "1" }),
      stream,
    ]) {
      assert.equal(answer.headers["access-control-allow-origin"], listed, `${answer.status}`);
      assert.ok(tokens(answer.headers.vary).includes("origin"), `${answer.status}`);
      const exposed = tokens(answer.headers["access-control-expose-headers"]);
      for (const name of ["etag", "link", "link-template", "location"]) assert.ok(exposed.includes(name), `${answer.status}: ${name}`);
    }
  });

  test("links follow the public URL", async () => {
    const answer = await get(at("cors"), { host: "gw.example" });
    assert.match(answer.link("https://openfaster.org/streamld#websocket-replication"), /^wss:\/\/gw\.example\/base\/replication/);
    await withWs(gateway, `?stream=${encodeURIComponent("https://gw.example/base/streams/cors")}&after=0`, async (socket) => {
      assert.equal((await socket.frame("cors")).cursor, 1);
    });
  });

  test("a handshake with cookies from elsewhere is refused before the upgrade", async () => {
    const { connection, head } = await RawWebSocket.handshake(gateway, "/replication", {
      headers: { Origin: "https://evil.example", Cookie: "session=1" },
    });
    connection.destroy();
    assert.equal(head.status, 403);
  });
});

describe("origins that are no single site", () => {
  const gateway = sharedGateway({ args: ["--allow-origin", "https://*.d.example", "--allow-origin", "capacitor://localhost"] });
  const origin = "https://pr-7.d.example";

  test("a star stands for the names below, and an app is listed as it calls itself", async () => {
    for (const [name, status] of [
      [origin, 200],
      ["capacitor://localhost", 200],
      ["https://d.example", 403],
      ["https://d.example.evil", 403],
      ["capacitor://other", 403],
    ]) {
      const answer = await call(gateway, "GET", "/streams", { headers: { origin: name } });
      assert.equal(answer.status, status, name);
      assert.equal(answer.headers["access-control-allow-origin"], status === 200 ? name : undefined, name);
    }
  });

  test("a page can read why its request was refused, whoever refused it", async () => {
    const long = "x".repeat(20_000);
    for (const [lines, status] of [
      [`GET /streams?prefix=${long} HTTP/1.1\r\nHost: localhost`, 414],
      [`GET /streams HTTP/1.1\r\nHost: localhost\r\nExpect: tea`, 417],
      [`GET /streams HTTP/1.1\r\nHost: localhost\r\nX: ${long.repeat(4)}`, 431],
      ["GET /streams HTTP/1.1", 400],
      ["GET /streams HTTP/1.1\r\nHost: evil.example", 403],
      ["GET /nowhere HTTP/1.1\r\nHost: localhost", 404],
    ]) {
      const [line, ...rest] = lines.split("\r\n");
      const answer = await exchangeRaw(gateway, [line, `Origin: ${origin}`, ...rest, "", ""].join("\r\n"));
      assert.equal(answer.status, status);
      assert.equal(answer.headers["access-control-allow-origin"], origin, `${status}`);
    }
  });

  test("a preflight allows the headers that are asked for, and a private network", async () => {
    const wanted = ["baggage", "sentry-trace", "tracestate", "x-datadog-trace-id"];
    const { status, headers } = await call(gateway, "OPTIONS", at("cors", "/events"), {
      headers: {
        origin,
        "access-control-request-method": "POST",
        "access-control-request-headers": wanted.join(","),
        "access-control-request-private-network": "true",
      },
    });
    assert.equal(status, 204);
    const allowed = tokens(headers["access-control-allow-headers"]);
    for (const name of wanted) assert.ok(allowed.includes(name), name);
    assert.equal(headers["access-control-allow-private-network"], "true");
  });
});
