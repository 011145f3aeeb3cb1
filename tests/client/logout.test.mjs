// engines: sqlite
// builds: broad release
//
// A connection never keeps an identity that the token function has given up. changing_users covers tabs and charts.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import WebSocket from "ws";
import { allTransports, connect, record } from "../support/client.mjs";
import { everything, startClosedGateway } from "../support/closed_gateway.mjs";
import { jwt, tokenOf } from "../support/credentials.mjs";
import { at, call, publish } from "../support/http.mjs";
import { Inbox, until, within } from "../support/wait.mjs";
import { gatewayWithUsers } from "./support/users.mjs";

const isUnauthorized = (promise) => assert.rejects(within(promise, "the refusal"), { code: "unauthorized" });

/** `become` changes the result of the token function, and renews the token. */
function logIn(t, gateway, first, { option = "token", ...options } = {}) {
  let token = first;
  const client = connect(t, gateway, { ...options, [option]: () => (typeof token === "function" ? token() : token) });
  const become = (next) => {
    token = next;
    return client.renewToken();
  };
  return { client, become };
}

async function follow(client, stream) {
  const seen = record(client, stream);
  seen.subscription.closed.catch(() => {}); // The client logs a failure that has no handler yet.
  await seen.isIn("live");
  return seen;
}

describe("a change of identity", { concurrency: true }, () => {
  const { gateway, addUser } = gatewayWithUsers();

  for (const transport of [...allTransports, "auto"]) {
    for (const [option, nothing] of [
      ["token", null],
      ["token", ""],
      ["authorize", undefined],
    ]) {
      it(`${transport}: only public streams continue while ${option} returns ${JSON.stringify(nothing)}`, async (t) => {
        const alice = await addUser("alice");
        const { client, become } = logIn(t, gateway, alice.token, { transport, option });
        const news = record(client, "news", { after: 0 });
        const inbox = await follow(client, alice.inbox);
        await news.reached(await publish(gateway, "news", 1));

        await Promise.all([become(nothing), publish(gateway, "news", 2)]);
        await alice.receive("secret");

        await isUnauthorized(client.publish(alice.inbox, 1));
        await isUnauthorized(client.read(alice.inbox));
        await isUnauthorized(inbox.subscription.closed);
        assert.deepEqual(inbox.numbers, []);
        await news.reached(await publish(gateway, "news", 3));

        await become(alice.token);
        await client.publish(alice.inbox, 1);
        await news.reached(await publish(gateway, "news", 4));
        assert.deepEqual(
          news.numbers,
          news.numbers.map((_, index) => index + 1),
        );
      });
    }

    it(`${transport}: a missing or refused token suspends a subscription, and a login resumes it without a delay`, async (t) => {
      const closed = await startClosedGateway(t, { alice: everything });
      const { client, become } = logIn(t, closed, tokenOf("alice"), { transport, retry: { minimum: 1e9, maximum: 1e9 } });
      const inbox = await follow(client, "inbox");

      for (const token of [null, tokenOf("nobody"), jwt("HS256", "another key", { sub: "bob" })]) {
        await become(token);
        assert.equal(inbox.subscription.state, "connecting");
        const sequence = await publish(closed, "inbox", 1);
        await until(() => client.status.state === "waiting", "the refusal");
        assert.equal(inbox.numbers.length, sequence - 1);

        await become(tokenOf("alice"));
        await inbox.reached(sequence);
      }
    });
  }

  it("a logout during the handshake ends access", async (t) => {
    const alice = await addUser("alice");
    const opened = new Inbox();
    class HeldSocket extends WebSocket {
      set onopen(begin) {
        if (begin) this.once("open", () => opened.push(begin));
      }
    }
    const { client, become } = logIn(t, gateway, alice.token, { transport: "websocket", WebSocket: HeldSocket });
    const inbox = record(client, alice.inbox);
    await opened.next("the first handshake");

    await become(null);

    (await opened.next("the second handshake"))();
    await isUnauthorized(inbox.subscription.closed);
  });

  it("a logout prevails over a renewal that began before it", async (t) => {
    const alice = await addUser("alice");
    const { client, become } = logIn(t, gateway, alice.token);
    await follow(client, alice.inbox);
    const calls = new Inbox();
    const renewal = become(() => new Promise((resolve) => calls.push(resolve)));
    const finish = await calls.next();

    const logout = become(null);
    finish(alice.sign());
    await Promise.all([renewal, logout]);

    await isUnauthorized(client.publish(alice.inbox, 1));
  });

  it("a renewal for the same user, or one that fails, keeps the connection", async (t) => {
    const alice = await addUser("alice");
    const { client, become } = logIn(t, gateway, alice.token);
    await follow(client, alice.inbox);
    const { status } = client;

    await become(alice.sign());
    await assert.rejects(
      become(() => Promise.reject(new Error("outage"))),
      /outage/,
    );

    await client.publish(alice.inbox, 1);
    assert.equal(client.status, status);
  });

  it("presence survives the rotation of a static token, but not a logout", async (t) => {
    const closed = await startClosedGateway(t, { first: everything, second: everything });
    const { client, become } = logIn(t, closed, tokenOf("first"));
    const events = async () => (await call(closed, "GET", at("room", "/events"))).json.events;
    await client.publish("room", 1, { key: "alice", untilDisconnect: true });
    await become(tokenOf("second"));
    await until(async () => (await events()).filter(({ deleted }) => !deleted).length === 2, "the restored key");

    await become(null);
    await until(async () => (await events()).at(-1).deleted, "the key's expiry");
    await become(tokenOf("first"));

    // A restored key would follow the first publish, and precede the second.
    for (const payload of [1, 2]) await client.publish("other", payload);
    assert.ok((await events()).at(-1).deleted);
  });
});
