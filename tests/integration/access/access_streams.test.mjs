// engines: sqlite
// builds: broad asan
// load: idle
// http2: yes
//
// Who may read live and speak over WebSocket: event streams, ranges, long-polls, each message, and Authenticate.

import assert from "node:assert/strict";
import { before, describe, test } from "node:test";
import { as, assertAsksForToken, assertRefusesToken, bearer, dateIn, jwt, operatorFile, tokenLines, tokenOf } from "../../support/credentials.mjs";
import { sharedGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, publish } from "../../support/http.mjs";
import { clientFrame, opcodes, RawWebSocket } from "../../support/raw.mjs";
import { withSse } from "../../support/sse.mjs";
import { until, within } from "../../support/wait.mjs";
import { WsClient, withWs } from "../../support/websocket.mjs";

const grants = {
  keeper: { publish: ["*"], subscribe: ["*"], admin: true },
  reader: { subscribe: ["orders.*", "http*"], consumers: ["*"] }, // A name is judged as it is resolved, not as it was sent.
  writer: { publish: ["orders.*", "http*"] },
  nobody: {},
};
const asKeeper = { headers: as("keeper") };
const secret = "a shared secret of more than 32 bytes";
const credentials = () => ["--tokens", operatorFile(tokenLines(grants)), "--jwt-keys", operatorFile(secret)];

/** Two streams with events 1..3. */
async function fillStreams(gateway) {
  for (const stream of ["orders.a", "secret.plan"]) {
    for (const n of [1, 2, 3]) await publish(gateway, stream, { n }, asKeeper);
  }
}

describe("who may read live", () => {
  const gateway = sharedGateway({ args: credentials() });
  before(() => fillStreams(gateway));

  const forms = {
    "an event stream": (stream) => [at(stream, "/events?after=0"), "text/event-stream"],
    "an event stream by query": (stream) => [`/events?stream=${stream}&after=0`, "*/*"],
    "a range": (stream) => [at(stream, "/events?after=0"), "application/x-ndjson"],
    "a long-poll": (stream) => [at(stream, "/events?after=0&wait=5"), "application/json"],
    "a consumer's place": (stream) => [at(stream, "/events?consumer=c"), "text/event-stream"],
  };

  for (const [form, addressOf] of Object.entries(forms)) {
    test(`${form} needs the right to subscribe`, async () => {
      const ask = (stream, headers) => {
        const [path, accept] = addressOf(stream);
        return withSse(gateway, path, { headers: { accept, ...headers } }, async (answer) => {
          if (answer.status !== 200) await answer.ended;
          else await until(() => answer.text.includes('"n":1'), "the first event");
          return answer;
        });
      };

      assert.equal((await ask("orders.a", as("reader"))).status, 200);
      assertAsksForToken(await ask("orders.a", {}));
      assertRefusesToken(await ask("orders.a", bearer("a-token-that-nobody-has")));
      for (const role of ["writer", "nobody"]) assertProblem(await ask("orders.a", as(role)), 403, "forbidden", role);
      assertProblem(await ask("secret.plan", as("reader")), 403, "forbidden");
    });
  }

  test("one stream that was not granted is one too many, however it is named", async () => {
    const url = (stream) => encodeURIComponent(`${gateway.base}/streams/${stream}`);
    const queries = [
      "stream=orders.a&stream=secret.plan",
      "stream=secret.plan&stream=orders.a",
      "stream=orders.a&%73tream=secret.plan",
      "stream=%73ecret%2Eplan",
      `stream=${url("secret.plan")}`,
      `stream=${url("%73ecret.plan")}`,
      `stream=orders.a&stream=${url("secret.plan").replace("http", "HTTP")}`,
    ];
    for (const query of queries) {
      assertProblem(await call(gateway, "GET", `/events?${query}`, { headers: as("reader") }), 403, "forbidden", query);
      await assert.rejects(WsClient.open(gateway, `?${query}`, { headers: as("reader") }), (refusal) => {
        assertProblem(refusal, 403, "forbidden", query);
        return true;
      });
    }
    for (const query of [`stream=${url("orders.a")}&after=0`, "stream=orders.a&stream=orders.b&after=0"]) {
      await withSse(gateway, `/events?${query}`, { headers: as("reader") }, async (stream) => {
        assert.equal((await stream.message()).frame.event.streamId, "orders.a");
      });
    }
  });

  test("a position or a gap of a hidden stream is not told", async () => {
    for (const path of [at("secret.plan", "/events?after=99"), "/events?stream=secret.plan&after=99&gap=event"]) {
      const answer = await call(gateway, "GET", path, { headers: { accept: "text/event-stream", ...as("reader") } });
      assertProblem(answer, 403, "forbidden", path);
    }
  });
});

describe("WebSocket messages", () => {
  const gateway = sharedGateway({ args: credentials() });
  before(() => fillStreams(gateway));
  const urlOf = (stream) => `${gateway.base}/streams/${stream}`;

  /** Each message of the table with a role's token: what came back by type, an Error's kind in its place. */
  async function answersFor(role, messages) {
    return withWs(
      gateway,
      "",
      async (socket) => {
        const answers = [];
        for (const message of messages) {
          const answer = await socket.ask(message);
          answers.push(answer["@type"] === "Error" ? answer.type.replace("/problems/", "") : answer["@type"]);
        }
        return answers;
      },
      { headers: as(role) },
    );
  }

  test("each needs its own right, and a refusal leaves the connection open", async () => {
    const about = (stream) => [
      { "@type": "SubscriptionRequest", stream, after: 0 },
      { "@type": "SubscriptionRequest", stream, consumer: "c" },
      { "@type": "SaveOffset", stream, consumer: "c", offset: 1 },
      { "@type": "Publish", stream, payload: {} },
      { "@type": "Unsubscribe", stream },
    ];
    const no = "forbidden";
    for (const [role, stream, expected] of [
      ["keeper", "orders.a", ["Subscribed", "Subscribed", "OffsetSaved", "Published", "Unsubscribed"]],
      ["reader", "orders.a", ["Subscribed", "Subscribed", "OffsetSaved", no, "Unsubscribed"]],
      ["writer", "orders.a", [no, no, no, "Published", "Unsubscribed"]],
      ["nobody", "orders.a", [no, no, no, no, "Unsubscribed"]],
      ["reader", "secret.plan", [no, no, no, no, "Unsubscribed"]],
      ["writer", "secret.plan", [no, no, no, no, "Unsubscribed"]],
      ["reader", urlOf("orders.a"), ["Subscribed", "Subscribed", "OffsetSaved", no, "Unsubscribed"]],
      ["reader", urlOf("secret.plan"), [no, no, no, no, "Unsubscribed"]],
      ["writer", urlOf("secret.plan"), [no, no, no, no, "Unsubscribed"]],
    ]) {
      assert.deepEqual(await answersFor(role, about(stream)), expected, `${role} ${stream}`);
    }
    assert.equal((await call(gateway, "GET", at("secret.plan"), asKeeper)).json.head, 3, "nothing was published there");
  });

  test("a refused subscription tells nothing of the stream", async () => {
    await withWs(
      gateway,
      "",
      async (socket) => {
        const answers = [];
        for (const stream of ["secret.plan", "secret.none"]) {
          const { ref, ...rest } = await socket.ask({ stream, after: 99 });
          answers.push(JSON.stringify(rest).replaceAll(stream, ""));
        }
        assert.equal(answers[0], answers[1]);
      },
      { headers: as("reader") },
    );
  });
});

describe("Authenticate", { concurrency: true }, () => {
  const gateway = sharedGateway({ args: credentials() });
  before(() => fillStreams(gateway));
  const authenticate = (role) => ({ "@type": "Authenticate", token: tokenOf(role) });
  /** The close that must come, and nothing before it. */
  async function assertClosed(socket, reason) {
    assert.deepEqual(await within(socket.closed, "the close"), { code: 4401, reason });
    assert.deepEqual(socket.inbox.peek(), []);
  }

  test("what the handshake asked for begins behind it", async () => {
    await withWs(gateway, "?stream=orders.a&after=1", async (socket) => {
      socket.send({ ...authenticate("reader"), ref: "a" });

      assert.deepEqual(await socket.next(), { "@type": "Authenticated", ref: "a" });
      assert.deepEqual(
        (await socket.frames("orders.a", 2)).map(({ cursor }) => cursor),
        [2, 3],
      );
    });
  });

  test("it may come in one write with the handshake", async () => {
    const tail = clientFrame(opcodes.text, JSON.stringify(authenticate("reader")));
    const socket = await RawWebSocket.open(gateway, "/replication?stream=orders.a&after=0", { tail });
    assert.equal((await socket.message()).cursor, 1);
    socket.destroy();
  });

  test("a handshake that asked for what the token does not grant gets an Error", async () => {
    await withWs(gateway, "?stream=secret.plan&stream=orders.a&after=0", async (socket) => {
      socket.send(authenticate("reader"));
      const refusal = await socket.typed("Error");
      assert.match(refusal.type, /forbidden$/);
      assert.equal((await socket.frame("orders.a")).cursor, 1, "the other one begins");
      await publish(gateway, "secret.plan", {}, asKeeper);
      await socket.ask({ "@type": "Unsubscribe", stream: "none" });
      assert.ok(!JSON.stringify(socket.inbox.peek()).includes('"streamId":"secret.plan"'));
    });
  });

  test("without a token any other message ends the connection and does nothing", async () => {
    for (const message of [
      { stream: "orders.a", after: 0 },
      { "@type": "Publish", stream: "orders.unborn", payload: {} },
      { "@type": "SaveOffset", stream: "orders.a", consumer: "intruder", offset: 3 },
      { "@type": "Unsubscribe", stream: "orders.a", ref: 1 },
    ]) {
      await withWs(gateway, "?stream=orders.a&after=0", async (socket) => {
        socket.send(message);
        socket.send(authenticate("keeper")); // Too late: the first message counts.
        await assertClosed(socket, "a token is required");
      });
    }
    assert.equal((await call(gateway, "GET", at("orders.unborn"), asKeeper)).status, 404);
    assert.equal((await call(gateway, "GET", at("orders.a", "/consumers/intruder"), asKeeper)).json.offset, 0);
  });

  test("a token that is not valid ends the connection, also one that was let in", async () => {
    const expired = jwt("HS256", secret, { exp: dateIn(-5), streamld: grants.keeper });
    for (const token of ["a-token-that-nobody-has", "", expired, `Bearer ${tokenOf("reader")}`]) {
      for (const headers of [{}, as("reader")]) {
        await withWs(
          gateway,
          "",
          async (socket) => {
            socket.send({ "@type": "Authenticate", token });
            await assertClosed(socket, token === expired ? "the token has expired" : "the token is invalid");
          },
          { headers },
        );
      }
    }
  });

  test("a token of another kind than text lets nobody in", async () => {
    for (const token of [undefined, null, 1, true, [tokenOf("reader")], { token: tokenOf("reader") }]) {
      await withWs(gateway, "?stream=orders.a&after=0", async (socket) => {
        socket.send({ "@type": "Authenticate", token });
        socket.send({ stream: "orders.a", after: 0 });
        assert.equal(await socket.closeCode(), 4401);
        assert.ok(!JSON.stringify(socket.inbox.peek()).includes("ReplicationFrame"), JSON.stringify(token));
      });
    }
  });

  test("whoever has shown nothing cannot make the gateway keep a large message", async () => {
    const socket = await RawWebSocket.open(gateway);
    const message = clientFrame(opcodes.text, JSON.stringify({ "@type": "Authenticate", token: "x".repeat(1_000_000) }));
    socket.write(message.subarray(0, -1));
    const code = await socket.closeCode(9); // After ten seconds it is sent away in any case.
    assert.ok([1009, 4401].includes(code), `${code}`);
    socket.destroy();
  });

  test("a wrong token in the handshake is an HTTP 401, two are a 400", async () => {
    const token = tokenOf("reader");
    const refusal = (query, headers) =>
      WsClient.open(gateway, query, { headers }).then(
        () => assert.fail("it was accepted"),
        (error) => error,
      );

    assertRefusesToken(await refusal("", bearer("a-token-that-nobody-has")));
    assertRefusesToken(await refusal("?access_token=a-token-that-nobody-has", {}));
    assertProblem(await refusal(`?access_token=${token}`, bearer(token)), 400, "invalid-request");
    await withWs(gateway, `?stream=orders.a&after=0&access_token=${token}`, (socket) => socket.frame("orders.a"));
  });

  test("a new token replaces the grant: what it does not cover ends, the rest goes on", async () => {
    await withWs(
      gateway,
      "?stream=orders.a&stream=secret.plan",
      async (socket) => {
        assert.equal((await socket.ask({ stream: "orders.a" }))["@type"], "Subscribed");
        assert.equal((await socket.ask({ stream: "secret.plan" }))["@type"], "Subscribed");

        assert.equal((await socket.ask(authenticate("reader")))["@type"], "Authenticated");
        const refusal = await socket.typed("Error");
        assert.match(refusal.type, /forbidden$/);
        const hidden = await publish(gateway, "secret.plan", {}, asKeeper);
        const shown = await publish(gateway, "orders.a", {}, asKeeper);

        await socket.take(({ cursor, event }) => event?.streamId === "orders.a" && cursor === shown, "the event that may be read");
        const seen = socket.inbox.peek().filter(({ cursor, event }) => event?.streamId === "secret.plan" && cursor >= hidden);
        assert.deepEqual(seen, []);
        assert.equal((await socket.ask({ "@type": "Publish", stream: "orders.a", payload: {} }))["@type"], "Error");
        assert.equal((await socket.ask(authenticate("keeper")))["@type"], "Authenticated");
        assert.equal((await socket.ask({ stream: "secret.plan" }))["@type"], "Subscribed");
      },
      { headers: as("keeper") },
    );
  });

  test("whoever shows nothing for ten seconds is sent away, pings or not", async () => {
    const begun = Date.now();
    const silent = await WsClient.open(gateway, "?stream=orders.a&after=0");
    const busy = await RawWebSocket.open(gateway, "/replication?stream=orders.a&after=0");
    const beat = setInterval(() => busy.write(Buffer.concat([clientFrame(opcodes.ping), clientFrame(opcodes.pong)])), 500);
    try {
      await assertClosed(silent, "a token is required");
      assert.ok(Date.now() - begun > 8000, `${Date.now() - begun} ms`);
      assert.equal(await busy.closeCode(), 4401);
    } finally {
      clearInterval(beat);
      busy.destroy();
    }
  });
});
