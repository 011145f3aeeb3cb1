// engines: sqlite
// builds: broad release
// load: light

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import WebSocket from "ws";
import { connect, record, transports } from "../support/client.mjs";
import { everything, startClosedGateway } from "../support/closed_gateway.mjs";
import { dateIn, jwt, operatorFile, tokenOf } from "../support/credentials.mjs";
import { assertDense, call, fill, publish } from "../support/http.mjs";
import { CutProxy } from "../support/proxy.mjs";
import { until, within } from "../support/wait.mjs";
import { Clock } from "./support/clock.mjs";

/** Options for a client, and the addresses that it then asks for. */
function watched() {
  const urls = [];
  class Socket extends WebSocket {
    constructor(url) {
      urls.push(url);
      super(url);
    }
  }
  const ask = (url, request) => {
    urls.push(url);
    return fetch(url, request);
  };
  return { urls, options: { WebSocket: Socket, fetch: ask } };
}

/** As the server of a page does it for the page's user. */
async function giveTicket(gateway) {
  const answer = await call(gateway, "POST", "/tickets");
  assert.equal(answer.status, 201, answer.text);
  return answer.json.ticket;
}

for (const transport of transports) {
  describe(`over ${transport}, a client`, () => {
    it("calls a stalled token function again, and ignores a token's final line break", async (t) => {
      const gateway = await startClosedGateway(t, { user: everything });
      const clock = new Clock(t);
      let calls = 0;
      const token = () => (calls++ === 0 ? new Promise(() => {}) : `${tokenOf("user")}\n`);
      const reader = record(connect(t, gateway, { transport, token }), "s");
      await until(() => calls === 1, "the first call");

      clock.advance(30_000);

      await reader.isIn("live");
      assert.equal(calls, 2);
    });

    it("shows its token, and not in a URL", async (t) => {
      const gateway = await startClosedGateway(t, { user: everything });
      await fill(gateway, "s", 2);
      const { urls, options } = watched();
      const client = connect(t, gateway, { transport, token: tokenOf("user"), ...options });
      const reader = record(client, "s", { after: 0 });

      await reader.isIn("live");
      await client.publish("other", 1);

      assertDense(reader.numbers, 1, 2);
      assert.ok(urls.length > 0 && !urls.some((url) => url.includes(tokenOf("user"))), `${urls}`);
    });

    for (const [what, token, reason] of [
      ["without a token", undefined, /^a token is required/],
      ["whose only token is refused", "not-a-token-of-this-gateway", /^the token is invalid/],
    ]) {
      it(`${what} is closed, and says why`, async (t) => {
        const gateway = await startClosedGateway(t);
        const client = connect(t, gateway, { transport, token });
        const reader = record(client, "s");

        await assert.rejects(within(reader.subscription.closed, "its end"), { code: "unauthorized" });
        assert.equal(client.status.state, "closed");
        assert.match(client.status.reason, reason);
        await assert.rejects(client.publish("s", 1), { code: "unauthorized" });
        await assert.rejects(client.subscribe("s").closed, { code: "unauthorized" });
      });
    }

    it("fetches another token when one is refused, and misses nothing", async (t) => {
      const gateway = await startClosedGateway(t, { first: everything, next: everything });
      await fill(gateway, "renewed", 2);
      let asked = 0;
      const token = async () => {
        asked += 1;
        if (asked === 2) throw new Error("the token service is away");
        return tokenOf(asked === 1 ? "first" : "next");
      };
      const client = connect(t, gateway, { transport, token });
      const reasons = [];
      client.onStatus(({ reason }) => reasons.push(reason));
      const reader = record(client, "renewed", { after: 0 });
      await reader.isIn("live");

      gateway.revoke("first");
      await reader.wasIn("connecting");
      await publish(gateway, "renewed", { n: 3 });
      await reader.reached(3);

      assertDense(reader.numbers, 1, 3);
      assert.equal(asked, 3);
      assert.ok(
        reasons.some((reason) => reason?.includes("the token service is away")),
        `${reasons}`,
      );
    });

    it("is told what its token does not grant, and goes on with the rest", async (t) => {
      const gateway = await startClosedGateway(t, { user: { subscribe: ["mine"] } });
      const client = connect(t, gateway, { transport, token: tokenOf("user") });
      const mine = record(client, "mine");
      const other = record(client, "other");

      await assert.rejects(within(other.subscription.closed, "its end"), { code: "forbidden" });
      await assert.rejects(client.publish("mine", 1), { code: "forbidden" });
      await mine.isIn("live");
      await publish(gateway, "mine", 1);

      await mine.reached(1);
    });

    it("takes a new ticket for each connection", async (t) => {
      const gateway = await startClosedGateway(t);
      await fill(gateway, "seat", 2);
      const proxy = await CutProxy.open(t, gateway);
      let taken = 0;
      const ticket = () => {
        taken += 1;
        return giveTicket(gateway);
      };
      const reader = record(connect(t, proxy, { transport, ticket }), "seat", { after: 0 });
      await reader.isIn("live");
      assert.equal(taken, 1);

      proxy.cut();
      await publish(gateway, "seat", { n: 3 });
      await reader.reached(3);

      assertDense(reader.numbers, 1, 3);
      assert.equal(taken, 2);
    });

    it("takes another ticket when one is refused", async (t) => {
      const gateway = await startClosedGateway(t);
      await fill(gateway, "seat", 2);
      const { urls, options } = watched();
      const tickets = ["none+of/these="];
      const ticket = () => tickets.shift() ?? giveTicket(gateway);

      const reader = record(connect(t, gateway, { transport, ticket, ...options }), "seat", { after: 0 });
      await reader.reached(2);

      assertDense(reader.numbers, 1, 2);
      assert.match(urls[0], /[?&]ticket=none%2Bof%2Fthese%3D(&|$)/);
    });

    it("with a ticket and a token shows the ticket alone", async (t) => {
      const gateway = await startClosedGateway(t);
      const ticket = () => giveTicket(gateway);
      const client = connect(t, gateway, { transport, ticket, token: "not-a-token-of-this-gateway" });

      await record(client, "seat").isIn("live");
    });
  });
}

describe("a page of stored events", () => {
  it("is read with the next token when one is refused", async (t) => {
    const gateway = await startClosedGateway(t, { user: everything });
    await fill(gateway, "s", 5);
    const tokens = ["not-a-token-of-this-gateway", tokenOf("user")];
    const client = connect(t, gateway, { token: () => tokens.shift() });

    const newest = await client.read("s", { limit: 2 });
    const older = await client.read("s", { before: 4, limit: 2 });

    assert.deepEqual(
      [...older, ...newest].map(({ sequence }) => sequence),
      [2, 3, 4, 5],
    );
    assert.equal(Math.floor(newest[0].createdAtMs / 1000), newest[0].createdAt);
    await assert.rejects(client.read("none"), { code: "unknown-stream" });
  });

  it("wants a token: a ticket does not do", async (t) => {
    const gateway = await startClosedGateway(t);
    const client = connect(t, gateway, { ticket: () => giveTicket(gateway) });

    await assert.rejects(client.read("s"), { code: "unauthorized" });
  });
});

describe("a client with a ticket", () => {
  it("publishes over websocket", async (t) => {
    const gateway = await startClosedGateway(t);
    const client = connect(t, gateway, { transport: "websocket", ticket: () => giveTicket(gateway) });

    const { sequence } = await client.publish("seat", 1);

    assert.equal(sequence, 1);
  });

  for (const key of ["a", "b", undefined])
    it(`is live over sse when it has all that there was of key ${key}`, async (t) => {
      const gateway = await startClosedGateway(t);
      for (let n = 0; n < 300; n += 1) await publish(gateway, "seat", { text: "x".repeat(10_000) }, { query: n % 2 ? "" : "?key=a" });
      const client = connect(t, gateway, { transport: "sse", ticket: () => giveTicket(gateway) });
      const seen = [];
      let whenLive;

      client.subscribe("seat", {
        after: 0,
        ...(key && { key }),
        onEvent: ({ sequence }) => seen.push(sequence),
        onState: (state) => {
          if (state === "live") whenLive = seen.length;
        },
      });
      await until(() => whenLive !== undefined, "the head");

      assert.equal(whenLive, { a: 150, b: 0 }[key] ?? 300);
    });

  it("cannot publish over sse, and keeps its subscription", async (t) => {
    const gateway = await startClosedGateway(t);
    const client = connect(t, gateway, { transport: "sse", ticket: () => giveTicket(gateway) });
    const reader = record(client, "seat");
    await reader.isIn("live");

    await assert.rejects(client.publish("seat", 1), { code: "unauthorized" });
    await publish(gateway, "seat", 1);
    await reader.reached(1);

    assert.deepEqual(reader.states, ["catching-up", "live"]);
  });
});

describe("over websocket, a client whose token expires", () => {
  const secret = "what the gateway and the token service know";

  /** Reads with a token for ten seconds, then with one for an hour. `next`: what that one grants. */
  async function begin(t, next) {
    const gateway = await startClosedGateway(t, {}, ["--jwt-keys", operatorFile(secret, t)]);
    const { urls, options } = watched();
    const firstEnds = dateIn(10);
    const tokens = [
      { exp: firstEnds, streamld: everything },
      { exp: dateIn(3600), streamld: next },
    ].map((claims) => jwt("HS256", secret, claims));
    const token = () => tokens.shift();
    const clock = new Clock(t);
    const client = connect(t, gateway, { transport: "websocket", token, ...options });
    const renew = () => clock.advance(9000); // The client does it before; the gateway's time goes on as ever.
    return { gateway, client, urls, firstEnds, renew };
  }

  it("shows the next one before, on the same connection", async (t) => {
    const { gateway, client, urls, firstEnds, renew } = await begin(t, everything);
    const reader = record(client, "s");
    await reader.isIn("live");

    renew();
    // The gateway looks at its clock four times a second, and must find nothing to end. This is its time, not the client's.
    await until(() => new Date() > (firstEnds + 1) * 1000, "the end of the first token");
    await publish(gateway, "s", 1);
    await reader.reached(1);

    assert.equal(urls.length, 1, `${urls}`);
    assert.deepEqual(reader.states, ["catching-up", "live"]);
  });

  it("is told which of its subscriptions the next one does not grant", async (t) => {
    const { gateway, client, urls, renew } = await begin(t, { subscribe: ["kept"] });
    const kept = record(client, "kept");
    const lost = record(client, "lost");
    await lost.isIn("live");

    renew();
    await assert.rejects(within(lost.subscription.closed, "its end"), { code: "forbidden" });
    await publish(gateway, "kept", 1);
    await kept.reached(1);

    assert.equal(urls.length, 1, `${urls}`);
  });
});
