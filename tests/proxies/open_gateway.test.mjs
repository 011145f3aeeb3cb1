// engines: sqlite
// builds: release
// tools: proxies
// load: light
//
// A gateway that requires no token refuses the visitors of nginx, unless it has --insecure-open.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { everything } from "../support/closed_gateway.mjs";
import { as, operatorFile, tokenLines } from "../support/credentials.mjs";
import { runToEnd, sharedGateway } from "../support/gateway.mjs";
import { call, fill } from "../support/http.mjs";
import { plainNginx, shippedNginx } from "../support/proxies.mjs";

// With these lines, nginx takes the address of its client from a header, so a test on loopback can play a visitor.
const realIp = "set_real_ip_from 127.0.0.1; real_ip_header Visitor;";
const visitor = { visitor: "192.0.2.7" };

const withHeader = (line) => (t, gateway) =>
  plainNginx(t, gateway, { server: realIp, location: `proxy_http_version 1.1; proxy_set_header ${line};` });
const sites = {
  "a bare proxy_pass": plainNginx,
  "X-Forwarded-For": withHeader("X-Forwarded-For $proxy_add_x_forwarded_for"),
  "X-Real-IP": withHeader("X-Real-IP $remote_addr"),
  Forwarded: withHeader("Forwarded for=$remote_addr"),
  "Debian's proxy_params": (t, gateway) => plainNginx(t, gateway, { server: realIp, location: "include /etc/nginx/proxy_params;" }),
  "docker/nginx.conf": (t, gateway) => shippedNginx(t, [gateway], { extra: () => realIp }),
};

describe("behind nginx", () => {
  const open = sharedGateway();
  const insecure = sharedGateway({ args: ["--insecure-open"] });
  const closed = sharedGateway({ args: ["--tokens", operatorFile(tokenLines({ operator: everything }))] });

  for (const [name, start] of Object.entries(sites)) {
    test(`with ${name}, a visitor is refused until the operator chooses a remedy`, async (t) => {
      const [toOpen, toInsecure, toClosed] = await Promise.all([open, insecure, closed].map((gateway) => start(t, gateway)));
      const visit = (nginx, method, path, headers = {}) => call(nginx, method, path, { headers: { ...visitor, ...headers } });
      for (const gateway of [open, insecure]) await fill(gateway, "orders", 1);

      for (const [method, path] of [
        ["DELETE", "/streams/orders"],
        ["GET", "/streams/orders/events"],
        ["GET", "/metrics"],
      ]) {
        const { status, json } = await visit(toOpen, method, path);
        assert.equal(status, 403, path);
        assert.match(json.detail, /serves only its own machine.*--tokens.*--insecure-open/);
      }
      assert.equal((await call(open, "GET", "/streams/orders")).status, 200);
      for (const path of ["/healthz", "/readyz"]) assert.equal((await visit(toOpen, "GET", path)).status, 200, path);

      assert.equal((await visit(toInsecure, "DELETE", "/streams/orders")).status, 204);
      assert.equal((await visit(toClosed, "GET", "/streams")).status, 401);
      assert.equal((await visit(toClosed, "GET", "/streams", as("operator"))).status, 200);
    });
  }

  test("docker/nginx.conf serves this machine without a flag, and a visitor cannot claim to be local", async (t) => {
    const nginx = await sites["docker/nginx.conf"](t, open);
    const statusWith = async (headers) => (await call(nginx, "GET", "/streams", { headers })).status;

    assert.equal(await statusWith({}), 200);
    assert.equal(await statusWith({ ...visitor, host: "localhost", "x-forwarded-for": "127.0.0.1" }), 403);
  });

  test("doctor names both remedies", async (t) => {
    const { code, stdout } = await runToEnd(["doctor", (await plainNginx(t, open)).base]);

    assert.equal(code, 1);
    assert.match(stdout, /--tokens.*--insecure-open/s);
  });
});
