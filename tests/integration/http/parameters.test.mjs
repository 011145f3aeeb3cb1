// engines: sqlite postgres
// builds: broad asan
//
// Query parameters: what is misspelt, doubled or contradictory is refused, not ignored.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { sharedGateway, startGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, fill, publish, streamInfo } from "../../support/http.mjs";
import { requestsTo, sse, upgrade } from "../../support/requests.mjs";
import { withSse } from "../../support/sse.mjs";
import { withWs } from "../../support/websocket.mjs";

describe("parameters", () => {
  const gateway = sharedGateway();
  const { get, post, shake } = requestsTo(gateway);

  test("numbers are digits within their range, or a 400 that names them", async () => {
    await fill(gateway, "numbers", 3);
    for (const value of ["0", "-1", "1e3", "1.5", "00010", "%201", "9223372036854775808", "18446744073709551616", "", "abc", "0x10", "+5", "1%20"]) {
      for (const [path, headers] of [
        [at("numbers", `/events?limit=${value}`), {}],
        [at("numbers", `/events?limit=${value}`), { accept: "application/x-ndjson" }],
        [`/streams?limit=${value}`, {}],
      ]) {
        const problem = assertProblem(await get(path, headers), 400, "invalid-parameter", `${path} ${headers.accept}`);
        assert.match(problem.detail, /limit/);
      }
      if (value !== "0") {
        assertProblem(await get(at("numbers", `/events?last=${value}`)), 400, "invalid-parameter", `last=${value}`);
        assertProblem(await get(at("numbers", `/events?last=${value}`), sse), 400, "invalid-parameter", `SSE last=${value}`);
        assertProblem(await shake(`?stream=numbers&last=${value}`), 400, "invalid-parameter", `WebSocket last=${value}`);
      }
    }
    assert.equal((await get(at("numbers", "/events?limit=2147483648"))).json.events.length, 3);
    const largest = at("numbers", "/events?after=9007199254740991&limit=9007199254740991");
    assert.equal((await get(largest)).json.reason, "ahead");
    const both = await get(`${largest}&strict=false`);
    assert.deepEqual([both.status, both.json.events], [200, []]);
    for (const value of ["", "abc", "-1", "1e1", "00"]) {
      assertProblem(await get(at("numbers", `/events?wait=${value}`)), 400, "invalid-parameter", `wait=${value}`);
    }
    for (const query of ["silence=61", "silence=-1", "events=21"]) {
      assertProblem(await get(`/doctor/stream?${query}`), 400, "invalid-parameter", query);
    }
  });

  test("an event's number in a path is a number too", async () => {
    for (const value of ["abc", "-1", "01", "1.0", "+1", "9007199254740992", "18446744073709551617"]) {
      const answer = await get(at("numbers", `/events/${value}`));
      assert.ok([400, 404].includes(answer.status), `${value}: ${answer.status}`);
      if (answer.status === 400) assertProblem(answer, 400, "invalid-cursor", value);
      else assertProblem(answer, 404, answer.json.type.slice("/problems/".length), value);
    }
  });

  test("a parameter given twice is refused everywhere", async () => {
    for (const pair of ["after=1&after=2", "after=1&after=1", "limit=1&limit=2", "conflate=1s&conflate=2s", "from=snapshot&from=snapshot"]) {
      assertProblem(await get(at("numbers", `/events?${pair}`)), 400, "invalid-parameter", pair);
    }
    assertProblem(await get(at("numbers", "/events?after=1&after=2"), sse), 400, "invalid-parameter");
    assertProblem(await get("/events?stream=numbers&after=1&after=2", sse), 400, "invalid-parameter");
    assertProblem(await shake("?stream=numbers&after=1&after=2"), 400, "invalid-parameter");
    assertProblem(await post("numbers", "1", {}, "?key=a&key=b"), 400, "invalid-parameter");
    assertProblem(await call(gateway, "DELETE", at("numbers", "/events?through=1&through=1")), 400, "invalid-parameter");
  });

  test("a parameter that a path and method do not know is refused", async () => {
    for (const [method, path, headers = {}] of [
      ["GET", "/streams?aftr=1"],
      ["GET", at("numbers", "?limit=1")],
      ["PUT", at("numbers", "?x=1")],
      ["GET", at("numbers", "/events?afer=3")],
      ["GET", at("numbers", "/events?After=3")],
      ["GET", at("numbers", "/events?lastEventId=1")],
      ["GET", at("numbers", "/events?snapshot=true")],
      ["GET", at("numbers", "/events?since=3"), sse],
      ["GET", at("numbers", "/events?limit=3"), sse],
      ["GET", at("numbers", "/events?wait=3"), sse],
      ["GET", at("numbers", "/events?wait=3"), { accept: "application/x-ndjson" }],
      ["GET", at("numbers", "/events/1?after=1")],
      ["POST", at("numbers", "/events?after=1")],
      ["DELETE", at("numbers", "/events?through=1&limit=1")],
      ["GET", at("numbers", "/consumers/c?offset=1")],
      ["GET", "/events?stream=numbers&limit=1", sse],
      ["GET", "/replication?stream=numbers&limit=1", upgrade],
    ]) {
      const answer = await call(gateway, method, path, { headers, body: method === "POST" ? "1" : undefined, fresh: true });
      assertProblem(answer, 400, "invalid-parameter", `${method} ${path} ${JSON.stringify(headers)}`);
    }
    assert.equal((await streamInfo(gateway, "numbers")).count, 3);
  });

  test("starts that contradict each other are refused everywhere", async () => {
    const starts = ["after=1", "last=1", "from=snapshot", "consumer=c"];
    for (const [i, one] of starts.entries()) {
      for (const other of starts.slice(i + 1)) {
        const query = `${one}&${other}`;
        assertProblem(await get(at("numbers", `/events?${query}`)), 400, "invalid-parameter", query);
        assertProblem(await get(at("numbers", `/events?${query}`), sse), 400, "invalid-parameter", `SSE ${query}`);
        assertProblem(await shake(`?stream=numbers&${query}`), 400, "invalid-parameter", `WebSocket ${query}`);
      }
    }
    await withWs(gateway, "", async (socket) => {
      const answer = await socket.ask({ stream: "numbers", after: 1, last: 1 });
      assert.deepEqual([answer["@type"], answer.type], ["Error", "invalid-parameter"]);
    });
  });

  test("flags and choices have their words and no others", async () => {
    for (const query of ["?snapshot=1", "?snapshot=", "?snapshot=yes", "?snapshot=TRUE"]) {
      assertProblem(await post("numbers", "1", {}, query), 400, "invalid-parameter", query);
    }
    assert.equal((await post("flags", "1", {}, "?snapshot=false")).status, 201);
    for (const query of ["from=now", "from=", "from=Snapshot"]) {
      assertProblem(await get(at("numbers", `/events?${query}`)), 400, "invalid-parameter", query);
    }
    for (const query of ["gap=yes", "id=epochs", "format=json-ld", "id="]) {
      assertProblem(await get(at("numbers", `/events?${query}`), sse), 400, "invalid-parameter", query);
    }
    for (const value of ["xyz", "0123456789ABCDEF", "0123456789abcde", "0123456789abcdef0", ""]) {
      assertProblem(await get(at("numbers", `/events?epoch=${value}`)), 400, "invalid-parameter", `epoch=${value}`);
    }
  });

  test("a query that is not UTF-8 or badly encoded is refused", async () => {
    for (const query of ["key=%zz", "key=%", "key=%ff", "%ff=1"]) {
      const answer = await get(at("numbers", `/events?${query}`));
      assert.equal(answer.status, 400, query);
      assert.ok(["/problems/invalid-parameter", "/problems/invalid-name"].includes(answer.json.type), `${query}: ${answer.text}`);
    }
  });

  test("marketing and cache-busting parameters and tokens are let through", async () => {
    for (const query of ["_=123", "_x=1&_x=2", "utm_source=mail", "access_token=abc", "ticket=abc"]) {
      assert.equal((await get(at("numbers", `/events?${query}`))).status, 200, query);
      assert.equal((await get(`/streams?${query}`)).status, 200, query);
      assert.equal((await post("let-through", "1", {}, `?${query}`)).status, 201, query);
      await withSse(gateway, `/events?stream=numbers&after=0&${query}`, {}, async (stream) => {
        assert.equal((await stream.message()).frame.cursor, 1, query);
      });
      await withWs(gateway, `?stream=numbers&after=0&${query}`, async (socket) => {
        assert.equal((await socket.frame("numbers")).cursor, 1, query);
      });
    }
  });

  test("an event stream without a stream is refused", async () => {
    assertProblem(await get("/events", sse), 400, "invalid-parameter");
    assertProblem(await get("/events?after=1", sse), 400, "invalid-parameter");
    assertProblem(await get("/events?stream=numbers&stream=numbers", sse), 400, "invalid-parameter");
  });
});

test("a bad `last` is told by its name", async (t) => {
  const gateway = await startGateway(t);
  await publish(gateway, "s", "1");

  const answer = await call(gateway, "GET", at("s", "/events?last=0"));

  assertProblem(answer, 400, "invalid-parameter");
  assert.match(answer.json.detail, /`last`/);
});
