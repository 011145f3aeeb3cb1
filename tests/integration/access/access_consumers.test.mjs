// engines: sqlite
// builds: broad asan
//
// A token uses only the saved offsets of the consumers that it lists, or of the streams that it administers.

import assert from "node:assert/strict";
import { before, describe, test } from "node:test";
import { as, assertWantsMoreRights, operatorFile, tokenLines, tokenOf } from "../../support/credentials.mjs";
import { sharedGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, publish } from "../../support/http.mjs";
import { withSse } from "../../support/sse.mjs";
import { WsClient, withWs } from "../../support/websocket.mjs";

const all = { publish: ["*"], subscribe: ["*"], admin: true };
const grants = {
  keeper: all,
  reader: { subscribe: ["*"] },
  billing: { ...all, consumers: ["billing", "billing.*"] },
  none: { ...all, consumers: [] },
  localAdmin: { publish: ["own"], subscribe: ["*"], admin: true },
};

describe("consumers", () => {
  const gateway = sharedGateway({ args: ["--tokens", operatorFile(tokenLines(grants))] });
  const ask = (role, method, path, options = {}) => call(gateway, method, path, { ...options, headers: { ...as(role), ...options.headers } });
  const save = (role, consumer, offset) => ask(role, "PUT", at("s", `/consumers/${consumer}`), { body: JSON.stringify({ offset }) });
  const names = (answer) => answer.json.consumers.map((each) => each.consumer).sort();

  before(async () => {
    for (const n of [1, 2, 3]) await publish(gateway, "s", { n }, { headers: as("keeper") });
    for (const consumer of ["billing", "search"]) assert.equal((await save("keeper", consumer, 1)).status, 200);
  });

  test("a grant without `consumers` allows none", async () => {
    const refusal = await save("reader", "search", 3);
    assertWantsMoreRights(refusal);
    assert.match(refusal.json.detail, /`consumers`.*search.*empty by default/);
    assertWantsMoreRights(await save("reader", "new", 3));
    assertWantsMoreRights(await ask("reader", "PUT", "/consumers/new?prefix=s", { body: '{"position":"0"}' }));
    assert.deepEqual(names(await ask("reader", "GET", at("s", "/consumers"))), []);
  });

  test("an administrator needs no list, but only on the streams that it administers", async () => {
    await publish(gateway, "own", 1, { headers: as("localAdmin") });
    assert.equal((await ask("localAdmin", "PUT", at("own", "/consumers/any"), { body: '{"offset":1}' })).status, 200);
    assertWantsMoreRights(await save("localAdmin", "search", 3));
    assertWantsMoreRights(await ask("localAdmin", "PUT", "/consumers/any?match=*", { body: '{"position":"0"}' }));
  });

  test("a grant allows the consumers that it lists", async () => {
    assert.equal((await save("billing", "billing", 1)).status, 200);
    assert.equal((await save("billing", "billing.eu", 1)).status, 200);
    assert.equal((await ask("billing", "GET", at("s", "/events?consumer=billing"))).status, 200);
    assert.equal((await ask("billing", "DELETE", at("s", "/consumers/billing.eu"))).status, 204);
    assertProblem(await save("none", "billing", 3), 403, "forbidden");
  });

  test("over HTTP nothing reads, moves or forgets another's offset", async () => {
    const events = at("s", "/events?consumer=search");
    for (const [method, path, accept] of [
      ["GET", at("s", "/consumers/search")],
      ["HEAD", at("s", "/consumers/search")],
      ["DELETE", at("s", "/consumers/search")],
      ["GET", at("s", "/consumers/%73earch")],
      ["GET", events],
      ["GET", `${events}&wait=1`],
      ["GET", events, "application/x-ndjson"],
      ["GET", events, "text/event-stream"],
      ["GET", "/events?stream=s&%63onsumer=search"],
    ]) {
      for (const role of ["billing", "reader"]) {
        const answer = await ask(role, method, path, { headers: { accept: accept ?? "*/*" } });
        assert.equal(answer.status, 403, `${role}: ${method} ${path} ${accept}`);
      }
    }
    assertProblem(await save("billing", "search", 3), 403, "forbidden");
    assert.equal((await ask("keeper", "GET", at("s", "/consumers/search"))).json.offset, 1);
  });

  test("lists name only those that the token may use", async () => {
    assert.deepEqual(names(await ask("billing", "GET", at("s", "/consumers"))), ["billing"]);
    assert.deepEqual(names(await ask("billing", "DELETE", at("s", "/events?through=2&dry-run=true"))), ["billing"]);
  });

  test("nor does a WebSocket, and a ticket carries the limit over", async () => {
    const ticket = async () => `ticket=${(await ask("billing", "POST", "/tickets")).json.ticket}`;
    for (const [query, headers] of [
      ["", as("billing")],
      [`?${await ticket()}`, {}],
    ]) {
      const ways = async (socket) => {
        const messages = [
          { "@type": "SaveOffset", stream: "s", consumer: "search", offset: 3 },
          { "@type": "SubscriptionRequest", stream: "s", consumer: "search" },
        ];
        for (const message of messages) assert.match((await socket.ask(message)).type, /forbidden$/);
        const own = await socket.ask({ "@type": "SaveOffset", stream: "s", consumer: "billing", offset: 1 });
        assert.equal(own["@type"], "OffsetSaved");
      };
      await withWs(gateway, query, ways, { headers });
    }
    const saveAsReader = (socket) => socket.ask({ "@type": "SaveOffset", stream: "s", consumer: "search", offset: 3 });
    assert.match((await withWs(gateway, "", saveAsReader, { headers: as("reader") })).type, /forbidden$/);
    await withWs(gateway, "?stream=s&consumer=search", async (socket) => {
      socket.send({ "@type": "Authenticate", token: tokenOf("billing") });
      assert.match((await socket.typed("Error")).type, /forbidden$/);
    });
    await assert.rejects(WsClient.open(gateway, `?stream=s&consumer=search&${await ticket()}`), { status: 403 });
    await withSse(gateway, `/events?stream=s&consumer=search&${await ticket()}`, {}, async (stream) => {
      assert.equal(stream.status, 403);
    });
    assert.equal((await ask("keeper", "GET", at("s", "/consumers/search"))).json.offset, 1);
  });
});
