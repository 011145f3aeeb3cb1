// engines: sqlite
// builds: broad asan release tsan
// extended: asan
// load: light
// http2: yes
//
// Tickets: a seat for one connection at a time, which can stand in a URL and is worth nothing to whoever copies it from there.

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { before, describe, test } from "node:test";
import { EventSource } from "eventsource";
import {
  as,
  assertAsksForToken,
  assertRefusesToken,
  bearer,
  dateIn,
  dateSoon,
  jwt,
  operatorFile,
  tokenLines,
  tokenOf,
} from "../../support/credentials.mjs";
import { sharedGateway, startGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, publish } from "../../support/http.mjs";
import { CutProxy } from "../../support/proxy.mjs";
import { RawConnection } from "../../support/raw.mjs";
import { openSse, withSse } from "../../support/sse.mjs";
import { until, within } from "../../support/wait.mjs";
import { WsClient, withWs } from "../../support/websocket.mjs";

const grants = {
  keeper: { publish: ["*"], subscribe: ["*"], admin: true },
  reader: { subscribe: ["orders.*"] },
  nobody: {},
};
const secret = "a shared secret of more than 32 bytes";
const asKeeper = { headers: as("keeper") };

async function ticketFor(gateway, headers = as("reader")) {
  const answer = await call(gateway, "POST", "/tickets", { headers });
  assert.equal(answer.status, 201, answer.text);
  return answer.json.ticket;
}

describe("tickets", () => {
  // Several shards, since a ticket must be one ticket in all of them.
  const files = ["--tokens", operatorFile(tokenLines(grants)), "--jwt-keys", operatorFile(secret)];
  const gateway = sharedGateway({ args: ["--shards", "3", "--log-level", "debug", ...files] });
  const sse = { accept: "text/event-stream" };
  const live = (ticket, query = "") => at("orders.a", `/events?ticket=${ticket}${query}`);
  const tryLive = (ticket, headers = {}) => call(gateway, "GET", live(ticket), { headers: { ...sse, ...headers }, fresh: true });
  before(async () => {
    for (const n of [1, 2, 3]) await publish(gateway, "orders.a", { n }, asKeeper);
  });

  describe("getting one", () => {
    test("any valid token gets one, nothing else does", async () => {
      for (const role of ["reader", "nobody"]) {
        const answer = await call(gateway, "POST", "/tickets", { headers: as(role) });
        assert.equal(answer.status, 201, answer.text);
        assert.deepEqual(Object.keys(answer.json).sort(), ["expiresIn", "ticket"]);
        assert.equal(answer.json.expiresIn, 30);
        assert.match(answer.json.ticket, /^[\w-]{22,}$/, "128 bits that need no encoding");
        assert.match(answer.headers["cache-control"], /no-store/);
      }
      assertAsksForToken(await call(gateway, "POST", "/tickets"));
      assertRefusesToken(await call(gateway, "POST", "/tickets", { headers: bearer("a-token-that-nobody-has") }));
      assertProblem(await call(gateway, "GET", "/tickets", { headers: as("reader") }), 405, "method-not-allowed");
      assert.notEqual(await ticketFor(gateway), await ticketFor(gateway));
    });

    test("a ticket does not breed", async () => {
      const ticket = await ticketFor(gateway);
      for (const [query, headers] of [
        [`?ticket=${ticket}`, {}],
        ["", bearer(ticket)],
        [`?access_token=${ticket}`, {}],
      ]) {
        const { status } = await call(gateway, "POST", `/tickets${query}`, { headers });
        assert.ok([401, 403].includes(status), `${query} ${status}`);
      }
    });
  });

  describe("using one", () => {
    test("it grants what its caller had, and no more", async () => {
      await withSse(gateway, live(await ticketFor(gateway), "&after=0"), {}, async (stream) => {
        assert.equal((await stream.message()).frame.cursor, 1);
      });
      for (const [role, stream] of [
        ["reader", "secret.plan"],
        ["nobody", "orders.a"],
      ]) {
        const ticket = await ticketFor(gateway, as(role));
        assertProblem(await call(gateway, "GET", `/events?stream=${stream}&ticket=${ticket}`), 403, "forbidden", role);
      }
      await withWs(gateway, `?stream=orders.a&after=0&ticket=${await ticketFor(gateway)}`, async (socket) => {
        assert.equal((await socket.frame("orders.a")).cursor, 1);
        assert.match((await socket.ask({ "@type": "Publish", stream: "orders.a", payload: {} })).type, /forbidden$/);
        assert.match((await socket.ask({ stream: "secret.plan" })).type, /forbidden$/);
      });
    });

    test("it is for event streams and WebSockets only", async () => {
      const ticket = await ticketFor(gateway, as("keeper"));
      for (const [method, path, accept] of [
        ["GET", "/streams", "application/json"],
        ["GET", "/metrics", "*/*"],
        ["GET", at("orders.a"), "application/json"],
        ["GET", at("orders.a"), "text/event-stream"],
        ["GET", at("orders.a", "/events"), "application/json"],
        ["GET", at("orders.a", "/events"), "application/x-ndjson"],
        ["POST", at("orders.a", "/events"), "text/event-stream"],
        ["DELETE", at("orders.a", "/events"), "text/event-stream"],
      ]) {
        const answer = await call(gateway, method, `${path}?ticket=${ticket}`, { headers: { accept }, body: method === "POST" ? "{}" : undefined });
        assert.equal(answer.status, 401, `${method} ${path} ${accept}: ${answer.text}`);
      }
      assert.equal((await call(gateway, "GET", at("orders.a", `/events?wait=1&ticket=${ticket}`))).status, 401, "a long-poll");
    });

    test("a ticket is no token, and a token no ticket", async () => {
      const ticket = await ticketFor(gateway);
      assertRefusesToken(await call(gateway, "GET", at("orders.a", "/events"), { headers: { ...sse, ...bearer(ticket) } }));
      assert.equal((await call(gateway, "GET", at("orders.a", `/events?access_token=${ticket}`), { headers: sse })).status, 401);
      await withWs(gateway, "", async (socket) => {
        socket.send({ "@type": "Authenticate", token: ticket });
        assert.equal(await socket.closeCode(), 4401);
      });
      for (const other of [tokenOf("reader"), "", "x", ticket.slice(0, -1), `${ticket}A`, ticket.toLowerCase(), "A".repeat(ticket.length)]) {
        if (other === ticket) continue;
        assert.equal((await tryLive(other)).status, 401, other);
      }
      await withSse(gateway, live(ticket), {}, async ({ status }) => assert.equal(status, 200));
    });

    test("of many who show it at once one gets in", async () => {
      for (let round = 0; round < 5; round += 1) {
        const ticket = await ticketFor(gateway);
        const all = await Promise.all(
          Array.from({ length: 24 }, (_, i) =>
            i % 2
              ? openSse(gateway, live(ticket)).then((stream) => ({ status: stream.status, leave: () => stream.close() }))
              : WsClient.open(gateway, `?ticket=${ticket}`).then(
                  (socket) => ({ status: 200, leave: () => socket.terminate() }),
                  ({ status }) => ({ status, leave: () => {} }),
                ),
          ),
        );
        for (const { leave } of all) leave();
        assert.deepEqual(all.map(({ status }) => status).sort(), [200, ...Array(23).fill(401)]);
      }
    });

    test("a second use is refused while the first lasts and after it, an empty Last-Event-ID or not", async () => {
      const ticket = await ticketFor(gateway);
      const stream = await openSse(gateway, live(ticket));
      await stream.named("position");
      const copies = async () => {
        assert.equal((await tryLive(ticket)).status, 401);
        assert.equal((await tryLive(ticket, { "last-event-id": "" })).status, 401);
        assert.equal((await call(gateway, "GET", live(ticket, "&lastEventId="), { headers: sse })).status, 401);
        await assert.rejects(WsClient.open(gateway, `?stream=orders.a&ticket=${ticket}`), { status: 401 });
      };

      await copies();
      const sequence = await publish(gateway, "orders.a", {}, asKeeper);
      assert.equal((await stream.message()).frame.cursor, sequence, "who sits there is not disturbed");
      stream.close();
      await copies();
    });
  });

  describe("coming back with one", () => {
    test("a reader that says where it was takes its seat over, and the connection before ends", async () => {
      const ticket = await ticketFor(gateway);
      const first = await openSse(gateway, live(ticket, "&after=0"));
      assert.equal((await first.message()).frame.cursor, 1);

      const second = await openSse(gateway, live(ticket), { headers: { "last-event-id": "1" } });

      assert.equal((await second.message()).frame.cursor, 2);
      assert.equal(await within(first.ended, "the end of the first"), "cut");
      assert.equal((await tryLive(ticket)).status, 401);
      second.close();
    });

    test("over WebSocket a start says where it was", async () => {
      const ticket = await ticketFor(gateway);
      const first = await WsClient.open(gateway, `?stream=orders.a&ticket=${ticket}`);
      await assert.rejects(WsClient.open(gateway, `?stream=orders.a&ticket=${ticket}`), { status: 401 });

      await withWs(gateway, `?stream=orders.a&after=1&ticket=${ticket}`, async (second) => {
        assert.equal((await second.frame("orders.a")).cursor, 2);
        assert.ok((await first.closeCode()) >= 1000);
      });
    });

    test("a new ticket serves a reader that comes from elsewhere", async () => {
      const path = live(await ticketFor(gateway));
      await withSse(gateway, path, { headers: { "last-event-id": "2" } }, async (stream) => {
        assert.equal((await stream.message()).frame.cursor, 3);
      });
    });

    test("of many who come back at once one stays", async () => {
      const ticket = await ticketFor(gateway);
      await withSse(gateway, live(ticket), {}, (first) => first.named("position"));
      const streams = await Promise.all(Array.from({ length: 12 }, () => openSse(gateway, live(ticket), { headers: { "last-event-id": "3" } })));
      for (const { status } of streams) assert.equal(status, 200);

      const open = () => streams.filter(({ inbox }) => !inbox.isEnded);
      await until(() => open().length <= 1, "the others end");
      const sequence = await publish(gateway, "orders.a", {}, asKeeper);

      const [last] = open();
      while ((await last.message()).frame.cursor !== sequence);
      assert.equal(open().length, 1);
      last.close();
    });

    test("an EventSource comes back by itself over a network that cuts, its copied URL is worth nothing", async (t) => {
      const proxy = await CutProxy.open(t, gateway);
      const path = at("orders.native", `/events?ticket=${await ticketFor(gateway)}`);
      const copied = async () => (await call(gateway, "GET", path, { headers: sse, fresh: true })).status;
      const source = new EventSource(`${proxy.base}${path}`);
      t.after(() => source.close());
      const seen = [];
      let opened = 0;
      source.addEventListener("position", () => (opened += 1));
      source.onmessage = (event) => seen.push(JSON.parse(event.data).cursor);
      await until(() => opened === 1, "the first connection");

      for (const n of [1, 2, 3]) {
        assert.equal(await copied(), 401);
        proxy.cut();
        assert.equal(await copied(), 401, "nor while nobody sits there");
        await publish(gateway, "orders.native", { n }, asKeeper);
        await until(() => seen.length === n, "the event that was published meanwhile");
      }

      assert.deepEqual(seen, [1, 2, 3]);
      assert.equal(source.readyState, EventSource.OPEN);
    });
  });

  test("a ticket ends with the token that it came from", async () => {
    const token = jwt("HS256", secret, { exp: dateSoon(), streamld: grants.reader });
    const [used, unused] = [await ticketFor(gateway, bearer(token)), await ticketFor(gateway, bearer(token))];
    const stream = await openSse(gateway, live(used));
    await stream.named("position");

    assert.equal(await within(stream.ended, "the end of the event stream"), "cut");

    assert.equal((await tryLive(used, { "last-event-id": "1" })).status, 401);
    assert.equal((await tryLive(unused)).status, 401);
    await assert.rejects(WsClient.open(gateway, `?ticket=${unused}`), { status: 401 });
  });

  test("no answer, no metric and no line of the log holds a ticket", async () => {
    const ticket = await ticketFor(gateway);
    const texts = [];
    for (const path of [
      live(ticket, "&after=x"),
      live(ticket, "&nonsense=1"),
      `/nowhere?ticket=${ticket}`,
      `/streams?ticket=${ticket}`,
      live(ticket, "&gap=event&after=99"),
    ]) {
      texts.push((await call(gateway, "GET", path, { headers: sse })).text);
    }
    await withSse(gateway, live(ticket), {}, async (stream) => {
      await stream.named("position");
      texts.push(stream.text, (await tryLive(ticket)).text);
    });
    texts.push((await call(gateway, "GET", "/metrics", asKeeper)).text, gateway.stdout, gateway.stderr);
    for (const text of texts) assert.ok(!text.includes(ticket), text.slice(0, 1000));
  });
});

test("a caller who asks for very many tickets does not take those of others", async (t) => {
  const gateway = await startGateway(t, { args: ["--tokens", operatorFile(tokenLines(grants), t)] });
  const path = at("orders.a", `/events?ticket=${await ticketFor(gateway)}`);
  await withSse(gateway, path, {}, (stream) => stream.named("position"));
  const connection = await RawConnection.open(gateway.port);
  t.after(() => connection.destroy());
  let answers = 0;
  connection.consume(
    (bytes) => (answers += bytes.toString("latin1").split("HTTP/1.1 ").length - 1),
    () => {},
  );
  const request = `POST /tickets HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer ${tokenOf("nobody")}\r\nContent-Length: 0\r\n\r\n`;

  // With ThreadSanitizer, the gateway issues only about a thousand tickets per second.
  const thousands = process.env.STREAMLD_SANITIZE === "thread" ? 5 : 100;
  for (let i = 0; i < thousands; i += 1) connection.write(request.repeat(1010));
  await until(() => answers > thousands * 1000, "an answer to each");

  await withSse(gateway, path, { headers: { "last-event-id": "0" } }, async ({ status }) => assert.equal(status, 200));
});

describe("gateways of one store", () => {
  const sse = { accept: "text/event-stream" };
  const onOneStore = async (t) => {
    const args = ["--tokens", operatorFile(tokenLines(grants), t), "--jwt-keys", operatorFile(secret, t)];
    const first = await startGateway(t, { args });
    return [first, await startGateway(t, { args, store: first.store })];
  };

  test("a ticket of one is taken by the other", async (t) => {
    const [first, second] = await onOneStore(t);
    await publish(first, "orders.a", {}, asKeeper);
    const token = jwt("HS256", secret, { exp: dateIn(600), streamld: grants.reader });
    for (const headers of [as("reader"), bearer(token)]) {
      const ticket = await ticketFor(first, headers);

      await withSse(second, at("orders.a", `/events?after=0&ticket=${ticket}`), {}, async (stream) => {
        assert.equal((await stream.message()).frame.cursor, 1);
      });

      assert.equal((await call(second, "GET", at("secret", `/events?ticket=${ticket}`), { headers: { ...sse, "last-event-id": "1" } })).status, 403);
      assert.equal((await call(second, "GET", at("orders.a", `/events?ticket=${ticket}`), { headers: sse })).status, 401, "a copied URL");
    }
  });

  test("an EventSource comes back by itself after a restart, and to another gateway", async (t) => {
    const [first, second] = await onOneStore(t);
    const way = { port: first.port };
    const proxy = await CutProxy.open(t, way);
    const source = new EventSource(`${proxy.base}${at("orders.b", `/events?ticket=${await ticketFor(first)}`)}`);
    t.after(() => source.close());
    const seen = [];
    let opened = 0;
    source.addEventListener("position", () => (opened += 1));
    source.onmessage = (event) => seen.push(JSON.parse(event.data).cursor);
    await until(() => opened === 1, "the first connection");

    await first.stop();
    await first.start("--listen", `127.0.0.1:${first.port}`);
    await publish(first, "orders.b", {}, asKeeper);
    await until(() => seen.length === 1, "the event behind the restart");
    way.port = second.port;
    proxy.cut();
    await publish(second, "orders.b", {}, asKeeper);
    await until(() => seen.length === 2, "the event of the other gateway");

    assert.deepEqual(seen, [1, 2]);
    assert.equal(source.readyState, EventSource.OPEN);
  });
});

describe("tickets and the operator", () => {
  test("a token that is taken away takes its tickets with it", async (t) => {
    const path = operatorFile(tokenLines({ ...grants, gone: grants.reader }), t);
    const gateway = await startGateway(t, { args: ["--tokens", path] });
    const [used, unused] = [await ticketFor(gateway, as("gone")), await ticketFor(gateway, as("gone"))];
    const address = (ticket) => at("orders.a", `/events?ticket=${ticket}`);
    const stream = await openSse(gateway, address(used));
    await stream.named("position");
    writeFileSync(path, tokenLines(grants));

    gateway.signal("SIGHUP");

    assert.equal(await within(stream.ended, "the end of the event stream"), "cut");
    for (const [ticket, id] of [
      [used, "0"],
      [unused, ""],
    ]) {
      const headers = { accept: "text/event-stream", "last-event-id": id };
      assert.equal((await call(gateway, "GET", address(ticket), { headers })).status, 401);
    }
  });

  test("on an open gateway a ticket is not looked at", async (t) => {
    const gateway = await startGateway(t);
    await publish(gateway, "s", {});
    for (let i = 0; i < 2; i += 1) {
      await withSse(gateway, at("s", "/events?after=0&ticket=anything"), {}, async (stream) =>
        assert.equal((await stream.message()).frame.cursor, 1),
      );
    }
  });
});
