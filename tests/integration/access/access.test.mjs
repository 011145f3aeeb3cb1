// engines: sqlite postgres
// builds: quick asan
// extended: postgres
//
// Who may do what over HTTP: each row of the route table, names that try to get around a pattern, the ways to show a token,
// lists that hide, browsers, and what is never told.

import assert from "node:assert/strict";
import { before, describe, test } from "node:test";
import {
  as,
  assertAsksForToken,
  assertRefusesToken,
  assertWantsMoreRights,
  bearer,
  operatorFile,
  secretPart,
  tokenLines,
  tokenOf,
} from "../../support/credentials.mjs";
import { sharedGateway, startGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, publish, tokens } from "../../support/http.mjs";
import { overHttp } from "../../support/protocol.mjs";
import { RawConnection } from "../../support/raw.mjs";
import { scaled } from "../../support/scale.mjs";
import { WsClient, withWs } from "../../support/websocket.mjs";

const grants = {
  keeper: { publish: ["*"], subscribe: ["*"], admin: true },
  reader: { subscribe: ["orders.*"], consumers: ["*"] },
  writer: { publish: ["orders.*"] },
  admin: { publish: ["orders.*"], admin: true },
  // Rights are not worth anything elsewhere, and `admin` adds to `publish` only.
  stranger: { publish: ["other.*"], subscribe: ["other.*"], admin: true },
  idleAdmin: { subscribe: ["other.*"], admin: true },
  nobody: {},
};

/** Who may do it with streams called `orders.*`. */
const holders = {
  subscribe: ["keeper", "reader"],
  publish: ["keeper", "writer", "admin"],
  admin: ["keeper", "admin"],
};

const classified = "classified payload";
const asKeeper = { headers: as("keeper") };

describe("rights over HTTP", () => {
  const gateway = sharedGateway({ args: ["--log-level", "debug", "--tokens", operatorFile(tokenLines(grants))] });
  const get = (path, headers) => call(gateway, "GET", path, { headers });
  // HTTP/2 forbids an absolute URL as the path, and spaces around a header value. Node's client also refuses a second Authorization.
  const getOverHttp1 = (path, headers) => call(overHttp(1, gateway), "GET", path, { headers });
  before(async () => {
    for (const n of [1, 2, 3]) await publish(gateway, "orders.a", { n }, asKeeper);
    await publish(gateway, "secret.plan", { text: classified }, asKeeper);
    await call(gateway, "PUT", at("orders.a", "/consumers/behind"), { ...asKeeper, body: '{"offset":0}' });
  });

  describe("the route table", () => {
    const rows = [
      ["GET", "/streams/orders.a", "subscribe", 200],
      ["PUT", "/streams/orders.a", "publish", 200],
      ["GET", "/streams/orders.a/events", "subscribe", 200],
      ["POST", "/streams/orders.a/events", "publish", 201, "{}"],
      ["DELETE", "/streams/orders.a/events?through=0", "admin", 200],
      ["GET", "/streams/orders.a/events/1", "subscribe", 200],
      ["GET", "/streams/orders.a/buckets", "subscribe", 200],
      ["PUT", "/streams/orders.a/lease?ttl=3600", "publish", 204],
      ["GET", "/streams/orders.a/consumers", "subscribe", 200],
      ["GET", "/streams/orders.a/consumers/c", "subscribe", 200],
      ["PUT", "/streams/orders.a/consumers/c", "subscribe", 200, '{"offset":1}'],
      ["DELETE", "/streams/orders.a/consumers/c", "admin", 204],
      ["GET", "/streams/orders.a/retention", "subscribe", 200],
      ["PUT", "/streams/orders.a/retention", "admin", 200, '{"count":1000}'],
      ["DELETE", "/streams/orders.a/retention", "admin", 204],
      ["GET", "/streams/orders.a/schema", "subscribe", 200],
      ["PUT", "/streams/orders.a/schema", "admin", 200, "true"],
      ["DELETE", "/streams/orders.a/schema", "admin", 204],
      // Who may do it gets as far as the guard, and the stream stays for the others.
      ["DELETE", "/streams/orders.a?guard=consumers", "admin", 409],
    ];

    for (const [method, path, right, status, body] of rows) {
      test(`${method} ${path} needs ${right}`, async () => {
        const ask = (headers) => call(gateway, method, path, { headers, body });

        assertAsksForToken(await ask({}));
        assertRefusesToken(await ask(bearer("a-token-that-nobody-has")));
        for (const role of Object.keys(grants)) {
          const answer = await ask(as(role));
          if (holders[right].includes(role)) assert.equal(answer.status, status, `${role}: ${answer.text}`);
          else assertWantsMoreRights(answer, role);
        }
      });
    }

    test("HEAD needs what GET needs", async () => {
      for (const [method, path, right] of [...rows, ["GET", "/events?stream=orders.a", "subscribe"]]) {
        if (method !== "GET") continue;
        assert.equal((await call(gateway, "HEAD", path)).status, 401, path);
        for (const role of Object.keys(grants)) {
          const { status } = await call(gateway, "HEAD", path, { headers: as(role) });
          assert.equal(status, holders[right].includes(role) ? 200 : 403, `${role} ${path}`);
        }
      }
    });

    test("OPTIONS needs nothing, and names no method that is not tried here", async () => {
      for (const path of new Set(rows.map(([, one]) => one.replace(/\?.*/, "")))) {
        const answer = await call(gateway, "OPTIONS", path);
        const tried = rows.filter(([, one]) => one.replace(/\?.*/, "") === path).map(([method]) => method.toLowerCase());
        assert.equal(answer.status, 204, path);
        if (tried.includes("get")) tried.push("head");
        assert.deepEqual(tokens(answer.headers.allow).sort(), [...tried, "options"].sort(), path);
      }
    });

    test("what is public stays so, whatever token is shown", async () => {
      const paths = ["/", "/healthz", "/readyz", "/problems/forbidden", "/streamld/context.jsonld", "/streamld/model/envelope.ttl"];
      for (const path of paths) {
        for (const headers of [{}, as("nobody"), bearer("a-token-that-nobody-has")]) {
          assert.equal((await get(path, headers)).status, 200, `${path} ${JSON.stringify(headers)}`);
        }
      }
    });

    test("metrics and the list of streams are for whoever may subscribe to something", async () => {
      for (const path of ["/metrics", "/streams", "/doctor/echo", "/doctor/stream?events=1"]) {
        assertAsksForToken(await get(path), path);
        for (const role of ["keeper", "reader", "stranger", "idleAdmin"]) assert.equal((await get(path, as(role))).status, 200, role);
        for (const role of ["writer", "admin", "nobody"]) assertWantsMoreRights(await get(path, as(role)), `${role} ${path}`);
      }
    });
  });

  test("the schema of a prefix is changed and listed only by who may keep all its streams", async () => {
    const change = (method, prefix) =>
      call(gateway, method, `/schemas?prefix=${prefix}`, { headers: as("admin"), body: method === "PUT" ? "true" : undefined });
    for (const method of ["PUT", "DELETE"]) assertWantsMoreRights(await change(method, "ord"));
    assert.equal((await change("PUT", "orders.")).status, 200);

    assert.equal((await get("/schemas", as("admin"))).json.rules.length, 1);
    assert.deepEqual((await get("/schemas", as("stranger"))).json.rules, []);
    assertWantsMoreRights(await get("/schemas", as("writer")));
  });

  test("metrics name no stream, since not everybody who reads them may see each", async () => {
    assert.doesNotMatch((await get("/metrics", as("reader"))).text, /secret|orders/);
  });

  describe("names", () => {
    test("a name is judged decoded: no way of writing it loses a right or gains one", async () => {
      for (const name of ["orders.a", "orders%2Ea", "%6Frders.a", "%6f%72%64%65%72%73%2e%61"]) {
        assert.equal((await get(`/streams/${name}`, as("reader"))).status, 200, name);
      }
      for (const name of ["secret.plan", "secret%2Eplan", "%73ecret.plan", "%73%65%63%72%65%74%2e%70%6c%61%6e"]) {
        assertProblem(await get(`/streams/${name}`, as("reader")), 403, "forbidden", name);
        assertProblem(await call(gateway, "POST", `/streams/${name}/events`, { headers: as("writer"), body: "{}" }), 403, "forbidden", name);
      }
    });

    test("no detour leads to a stream that was not granted", async () => {
      const detours = [
        "/%73treams/secret.plan",
        "//streams/secret.plan",
        "/streams//secret.plan",
        "/streams/orders.a/../secret.plan",
        "/streams/orders.a%2F..%2Fsecret.plan",
        "/streams/orders.a%2Fsecret.plan",
        "/streams/secret.plan%00orders.a",
        "/streams/orders.a%00/../secret.plan",
        "/streams/secret.plan;orders.a",
        "/./streams/secret.plan",
        "http://localhost/streams/secret.plan",
        "http://orders.a/streams/secret.plan",
      ];
      for (const detour of detours) {
        for (const rest of ["", "/events", "/events/1", "/events?after=0", "/events?stream=orders.a"]) {
          const answer = await (detour.startsWith("/") ? get : getOverHttp1)(detour + rest, as("reader"));
          assert.ok([400, 403, 404].includes(answer.status), `${detour}${rest}: ${answer.status} ${answer.text}`);
        }
      }
      assertProblem(await get(at("orders.a", "/events?stream=secret.plan"), as("reader")), 400, "invalid-parameter");
    });

    test("a refusal does not tell whether the stream exists", async () => {
      for (const [method, rest, body] of [
        ["GET", ""],
        ["GET", "/events"],
        ["GET", "/events?after=99"],
        ["GET", "/events/1"],
        ["GET", "/events/99"],
        ["GET", "/consumers/c"],
        ["PUT", "", ""],
        ["POST", "/events", "{}"],
        ["DELETE", "/events?through=1"],
      ]) {
        for (const headers of [{}, as("reader"), as("admin")]) {
          const there = await call(gateway, method, at("secret.plan", rest), { headers, body });
          const none = await call(gateway, method, at("secret.none", rest), { headers, body });
          assert.ok([401, 403].includes(there.status), `${method} ${rest}: ${there.text}`);
          const same = none.text.replace("secret.none", "secret.plan");
          assert.deepEqual([none.status, same], [there.status, there.text], `${method} ${rest}`);
        }
      }
      assert.equal((await get(at("secret.none"), as("keeper"))).status, 404, "and has not made it");
      assert.equal((await get(at("secret.plan"), as("keeper"))).json.head, 1, "nor changed it");
    });
  });

  test("each request of a connection is judged by its own token", async () => {
    const connection = await RawConnection.open(gateway.port);
    const request = (role) => `GET /streams/orders.a HTTP/1.1\r\nHost: localhost\r\n${role ? `Authorization: Bearer ${tokenOf(role)}\r\n` : ""}\r\n`;

    connection.write(["reader", null, "reader", "writer", "keeper", null].map(request).join(""));

    for (const status of [200, 401, 200, 403, 200, 401]) assert.equal((await connection.readAnswer()).status, status);
    connection.destroy();
  });

  test("who may not publish hears it before sending the body", async () => {
    for (const [role, status] of [
      [null, 401],
      ["reader", 403],
    ]) {
      const connection = await RawConnection.open(gateway.port);
      const token = role ? `Authorization: Bearer ${tokenOf(role)}\r\n` : "";
      connection.write(
        `POST /streams/orders.a/events HTTP/1.1\r\nHost: localhost\r\n${token}Content-Length: 1000000\r\nExpect: 100-continue\r\n\r\n`,
      );
      assert.equal((await connection.readHead()).status, status);
      connection.destroy();
    }
  });

  describe("showing a token", () => {
    const path = "/streams/orders.a";
    const token = tokenOf("reader");

    test("the scheme is written in any case, with any number of spaces behind it", async () => {
      for (const authorization of [`bearer ${token}`, `BEARER ${token}`, `bEaReR    ${token}`, `Bearer ${token}  `]) {
        assert.equal((await getOverHttp1(path, { authorization })).status, 200, authorization);
      }
    });

    test("anything else in the header is no way in", async () => {
      const basic = Buffer.from(`reader:${token}`).toString("base64");
      for (const authorization of [
        token,
        `Basic ${basic}`,
        `Token ${token}`,
        `Bearer${token}`,
        "Bearer",
        "Bearer ",
        `Bearer ${token}x`,
        `Bearer ${token.slice(0, -1)}`,
        `Bearer ${token.toUpperCase()}`,
        `Bearer "${token}"`,
        `Bearer ${token},${token}`,
        `Bearer ${token} {}`,
        `Bearer ${"x".repeat(4000)}`,
        `Bearer caf\u00e9-caf\u00e9-caf\u00e9-caf\u00e9`,
      ]) {
        const answer = await (authorization.endsWith(" ") ? getOverHttp1 : get)(path, { authorization });
        assert.equal(answer.status, 401, `${authorization}: ${answer.text}`);
        assert.match(answer.headers["www-authenticate"] ?? "", /^Bearer\b/, authorization);
      }
    });

    test("the query carries it too, percent-encoded", async () => {
      for (const any of [path, "/streams", `${path}/events`, `${path}/events/1`, "/nowhere", "/problems/forbidden"]) {
        const { status, headers } = await get(`${any}?access_token=${token}`);
        assert.equal(status, any === "/nowhere" ? 404 : 200, any);
        assert.match(headers["cache-control"], /private|no-store/, any);
      }
      assert.equal((await get(`${path}?access_token=${token.replaceAll(".", "%2E")}`)).status, 200);
      assert.equal((await call(gateway, "POST", `${path}/events?key=k&access_token=${tokenOf("writer")}`, { body: "{}" })).status, 201);
      assertRefusesToken(await get(`${path}?access_token=${token}x`));
      assert.equal((await get(`${path}?access_token=`)).status, 401);
      assert.equal((await get(`${path}?token=${token}`)).status, 401, "under no other name");
    });

    test("two tokens in one request are a mistake, whichever they are", async () => {
      for (const [query, headers] of [
        ["", { authorization: [`Bearer ${token}`, `Bearer ${token}`] }],
        ["", { authorization: [`Bearer ${token}`, "Basic eDp5"] }],
        [`?access_token=${token}`, bearer(token)],
        [`?access_token=${token}&ticket=abc`, {}],
        ["?ticket=abc", bearer(token)],
      ]) {
        assertProblem(await getOverHttp1(path + query, headers), 400, "invalid-request", `${query} ${JSON.stringify(headers)}`);
      }
      assertProblem(await get(`${path}?access_token=${token}&access_token=${token}`), 400, "invalid-parameter");
    });
  });

  test("no answer, no metric and no line of the log holds a token", async () => {
    const token = tokenOf("reader");
    const halfEncoded = token.replace("r", "%72");
    const texts = [];
    for (const path of ["/streams/orders.a", "/streams/secret.plan", "/nowhere", "/streams/%zz", "/events?after=x"]) {
      for (const query of [
        `access_token=${token}`,
        `access_token=${halfEncoded}`,
        `access%5Ftoken=${token}`,
        `access_token=${token}%zz`,
        `ticket=${token}`,
      ]) {
        texts.push((await get(`${path}${path.includes("?") ? "&" : "?"}${query}`)).text);
      }
      texts.push((await get(path, bearer(token))).text, (await get(path, { authorization: `Basic ${token}` })).text);
    }
    await assert.rejects(WsClient.open(gateway, `?access_token=${token}&after=x`), (error) => texts.push(error.text) > 0);
    await withWs(gateway, `?access_token=${token}`, async (socket) => {
      texts.push(JSON.stringify(await socket.ask({ "@type": "Authenticate", token, unknown: 1 })));
      texts.push(JSON.stringify(await socket.ask({ "@type": "Authenticate", token })));
      socket.send({ "@type": "Authenticate", token: `${token}-and-more` });
      texts.push((await socket.closed).reason);
    });
    texts.push((await get("/metrics", as("keeper"))).text, gateway.stdout, gateway.stderr);

    for (const text of texts) assert.ok(!text.includes(secretPart), text.slice(0, 1000));
  });
});

describe("patterns", () => {
  const patterns = ["exact", "a.*", "*.log", "x*y*z", "b.c", "*a*a*a*a*a*a*a*a*a*a*b"];
  const gateway = sharedGateway({ args: ["--tokens", operatorFile(tokenLines({ reader: { subscribe: patterns } }))] });

  test("a pattern covers a whole name, and only `*` means more than itself", async () => {
    const isCovered = async (name) => {
      const { status } = await call(gateway, "GET", at(name), { headers: as("reader") });
      assert.ok([403, 404].includes(status), `${name}: ${status}`); // No stream exists here.
      return status === 404;
    };
    for (const name of ["exact", "a.", "a.b", "a.b/c d", "a.*", ".log", "x.log", "xyz", "x-y-z", "xyzyz", "b.c", `${"a".repeat(500)}b`]) {
      assert.equal(await isCovered(name), true, name);
    }
    for (const name of ["exactly", "inexact", "Exact", "a", "A.b", "za.b", "x.logs", "*", "xzy", "xy", "bxc", "b.c.d", "a".repeat(512)]) {
      assert.equal(await isCovered(name), false, name);
    }
  });
});

describe("the list of streams", () => {
  const roles = { keeper: grants.keeper, guest: { subscribe: ["*.open"] }, late: { subscribe: ["zz.*"] } };
  const gateway = sharedGateway({ args: ["--tokens", operatorFile(tokenLines(roles))] });
  const count = scaled(1500, 300);
  const open = [];
  before(async () => {
    const names = Array.from({ length: count }, (_, i) => `${String(i).padStart(4, "0")}.shut`);
    for (let i = 0; i < count; i += count / 5) open.push(names[i].replace("shut", "open"));
    await Promise.all([...names, ...open].map((name) => call(gateway, "PUT", at(name), { ...asKeeper, seconds: 60 })));
  });

  /** All pages, one after the other. */
  async function readPages(role, query) {
    const pages = [];
    let after = "";
    do {
      const answer = await call(gateway, "GET", `/streams?${query}${after}`, { headers: as(role) });
      assert.equal(answer.status, 200, answer.text);
      pages.push(answer.json);
      after = `&after=${encodeURIComponent(answer.json.next)}`;
    } while (pages.at(-1).next !== undefined && pages.length < 50);
    return pages;
  }

  test("few that are visible among many come on few pages, and nothing tells of the others", async () => {
    for (const [limit, most] of [
      [1, 6],
      [2, 3],
      [5, 2],
      [100, 1],
    ]) {
      const pages = await readPages("guest", `limit=${limit}`);

      assert.deepEqual(
        pages.flatMap((page) => page.streams.map(({ stream }) => stream)),
        open,
        `limit ${limit}`,
      );
      assert.ok(pages.length <= most, `limit ${limit}: ${pages.length} pages`);
      assert.doesNotMatch(JSON.stringify(pages), /shut/);
    }
  });

  test("where nothing is visible the list is empty and ends", async () => {
    for (const [role, query] of [
      ["late", "limit=1"],
      ["guest", "prefix=0001&limit=1"],
      ["guest", `after=${open.at(-1)}&limit=1`],
    ]) {
      assert.deepEqual(await readPages(role, query), [{ streams: [] }], `${role} ${query}`);
    }
  });

  test("whoever may see all sees all", async () => {
    const [page] = await readPages("keeper", "limit=1000");
    assert.equal(page.streams.length, Math.min(1000, count + open.length));
  });
});

describe("browsers and other names", () => {
  const origin = "https://app.example";
  const args = ["--allow-origin", origin, "--tokens", operatorFile(tokenLines(grants))];
  const gateway = sharedGateway({ args });

  test("a preflight needs no token and allows to show one", async () => {
    for (const [path, method] of [
      ["/streams/secret.plan/events", "POST"],
      ["/streams", "GET"],
      ["/tickets", "POST"],
    ]) {
      const headers = { origin, "access-control-request-method": method, "access-control-request-headers": "authorization" };
      const answer = await call(gateway, "OPTIONS", path, { headers });

      assert.equal(answer.status, 204, path);
      assert.equal(answer.headers["access-control-allow-origin"], origin);
      assert.ok(tokens(answer.headers["access-control-allow-headers"]).includes("authorization"));
      assert.ok(tokens(answer.headers["access-control-allow-methods"]).includes(method.toLowerCase()), path);
    }
  });

  test("a page can read why it was refused", async () => {
    const missing = await call(gateway, "GET", "/streams", { headers: { origin } });
    const forbidden = await call(gateway, "GET", "/streams", { headers: { origin, ...as("nobody") } });

    assertAsksForToken(missing);
    assertProblem(forbidden, 403, "forbidden");
    for (const answer of [missing, forbidden]) assert.equal(answer.headers["access-control-allow-origin"], origin);
  });

  test("a token does not open the door to an origin that is not listed", async () => {
    for (const foreign of ["https://evil.example", "null"]) {
      const answer = await call(gateway, "GET", "/streams", { headers: { origin: foreign, ...as("keeper") } });
      assertProblem(answer, 403, "forbidden", foreign);
      assert.equal(answer.headers["access-control-allow-origin"], undefined);
      await assert.rejects(WsClient.open(gateway, "", { headers: { origin: foreign, ...as("keeper") } }), { status: 403 });
    }
  });

  test("with tokens the gateway answers to any name", async () => {
    assert.equal((await call(gateway, "GET", "/streams", { headers: { host: "events.example", ...as("keeper") } })).status, 200);
    assertAsksForToken(await call(gateway, "GET", "/streams", { headers: { host: "events.example" } }));
  });
});

test("beyond the limit of connections a token is asked for as well", async (t) => {
  const tokensFile = operatorFile(tokenLines(grants), t);
  const gateway = await startGateway(t, { args: ["--shards", "1", "--max-connections", "2", "--tokens", tokensFile] });
  for (let i = 0; i < 2; i += 1) {
    const place = await RawConnection.open(gateway.port);
    t.after(() => place.destroy());
    place.write("GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n");
    assert.equal((await place.readAnswer()).status, 200);
  }

  assertAsksForToken(await call(gateway, "GET", "/metrics", { fresh: true }));
  assert.equal((await call(gateway, "GET", "/metrics", { fresh: true, ...asKeeper })).status, 200);
  assertProblem(await call(gateway, "GET", "/streams", { fresh: true, ...asKeeper }), 429, "too-many-requests");
});
