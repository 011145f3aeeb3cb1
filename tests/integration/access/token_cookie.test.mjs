// engines: sqlite
// builds: quick asan release
// http2: yes
//
// A token in a cookie, as a login page leaves it there: pages of ours are served, and nobody else's page can use it.

import assert from "node:assert/strict";
import { before, describe, test } from "node:test";
import { as, assertAsksForToken, operatorFile, tokenLines, tokenOf } from "../../support/credentials.mjs";
import { sharedGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, publish } from "../../support/http.mjs";
import { withSse } from "../../support/sse.mjs";
import { WsClient, withWs } from "../../support/websocket.mjs";

describe("a token in a cookie", () => {
  const app = "https://app.example";
  const grants = { user: { publish: ["*"], subscribe: ["*"] } };
  const gateway = sharedGateway({
    args: ["--token-cookie", "__Host-session", "--allow-origin", app, "--tokens", operatorFile(tokenLines(grants))],
  });
  const cookie = `theme=dark; __Host-session=${tokenOf("user")}`;
  const sameOrigin = { "sec-fetch-site": "same-origin" };
  before(() => publish(gateway, "s", {}, { headers: as("user") }));

  test("pages of the same server and of a listed origin read, publish and follow with it", async () => {
    const own = { origin: gateway.base };
    for (const headers of [sameOrigin, own, { origin: app }]) {
      const answer = await call(gateway, "GET", at("s"), { headers: { cookie, ...headers } });
      assert.equal(answer.status, 200, answer.text);
      assert.match(answer.headers["cache-control"], /private/);
      await withSse(gateway, at("s", "/events?after=0"), { headers: { cookie, ...headers } }, async (stream) => {
        assert.equal((await stream.message()).frame.cursor, 1);
      });
    }
    for (const headers of [own, { origin: app }]) {
      assert.equal((await call(gateway, "POST", at("t", "/events"), { headers: { cookie, ...headers }, body: "{}" })).status, 201);
      const follow = async (socket) => assert.equal((await socket.frame("s")).cursor, 1);
      await withWs(gateway, "?stream=s&after=0", follow, { headers: { cookie, ...headers } });
      const ticket = await call(gateway, "POST", "/tickets", { headers: { cookie, ...headers } });
      await withSse(gateway, at("s", `/events?after=0&ticket=${ticket.json.ticket}`), {}, async ({ status }) => assert.equal(status, 200));
    }
  });

  test("what another site makes a browser send has no token", async () => {
    const evil = { origin: "https://evil.example" };
    const headOf = async () => (await call(gateway, "GET", at("s"), { headers: as("user") })).json.head;
    const head = await headOf();
    for (const site of ["cross-site", "same-site", "none"]) {
      assertAsksForToken(await call(gateway, "GET", at("s"), { headers: { cookie, "sec-fetch-site": site } }), site);
    }
    assertAsksForToken(await call(gateway, "GET", "/metrics", { headers: { cookie, ...evil, ...sameOrigin } }));
    const form = { "content-type": "text/plain" };
    assertAsksForToken(await call(gateway, "POST", at("s", "/events"), { headers: { cookie, ...form, ...sameOrigin }, body: "1" }));
    for (const origin of ["https://evil.example", "null"]) {
      assertProblem(await call(gateway, "POST", at("s", "/events"), { headers: { cookie, ...form, origin }, body: "1" }), 403, "forbidden");
      await assert.rejects(WsClient.open(gateway, "?stream=s", { headers: { cookie, origin } }), { status: 403 });
    }
    assert.equal(await headOf(), head, "nothing was published");
  });

  test("an old cookie keeps nobody out who shows a token", async () => {
    const old = { cookie: "__Host-session=a-token-of-last-year", origin: gateway.base };
    assert.equal((await call(gateway, "GET", at("s"), { headers: old })).status, 401);
    assert.equal((await call(gateway, "GET", at("s"), { headers: { ...old, ...as("user") } })).status, 200);
    const showToken = async (socket) => {
      socket.send({ "@type": "Authenticate", token: tokenOf("user") });
      assert.equal((await socket.frame("s")).cursor, 1);
    };
    await withWs(gateway, "?stream=s&after=0", showToken, { headers: old });
  });
});
