// engines: sqlite
// builds: release
// tools: proxies
// load: idle
//
// Gateways in containers have names, and their addresses change when they are started anew. The proxies follow: nginx with
// nginx.container.conf, HAProxy with the environment that the Dockerfile gives it. A name server of the test's own plays
// Docker's; 127.0.0.2 and further addresses play containers.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import http from "node:http";
import { join } from "node:path";
import { describe, test } from "node:test";
import { startGateway } from "../support/gateway.mjs";
import { call } from "../support/http.mjs";
import { startNameServer } from "../support/name_server.mjs";
import { freePort } from "../support/port.mjs";
import { changed, docker, shippedHaproxy, shippedNginx } from "../support/proxies.mjs";
import { until } from "../support/wait.mjs";
import { last, parseDockerfile } from "./support/dockerfile.mjs";

/** The port must be the same at both addresses, as it is in containers. */
async function startContainers(t) {
  const first = await startGateway(t, { args: ["--listen", `127.0.0.2:${await freePort()}`] });
  const second = await startGateway(t, { args: ["--listen", `127.0.0.3:${first.port}`] });
  return [first, second];
}

const nobody = { port: 1 };

const kinds = {
  "nginx.container.conf": (t, nameServer, port) =>
    shippedNginx(t, [nobody], {
      extra: (proxy) =>
        changed(readFileSync(join(docker, "nginx.container.conf"), "utf8"), [
          ["include /tmp/resolver.conf;", `resolver 127.0.0.1:${nameServer} valid=5s ipv6=off;`],
          ["gateway:8080", `gateway:${port}`],
          ["listen 8080", `listen ${proxy.port}`],
          ["listen 8443", `listen ${proxy.tlsPort}`],
        ]),
    }),
  "haproxy.cfg": (t, nameServer, port) => {
    const stage = parseDockerfile(readFileSync(join(docker, "Dockerfile"), "utf8")).find(({ name }) => name === "haproxy");
    const { values } = last(stage, "ENV");
    return shippedHaproxy(t, [nobody], {
      changes: [["parse-resolv-conf", `nameserver docker 127.0.0.1:${nameServer}`]],
      environment: { ...values, GATEWAYS: changed(values.GATEWAYS, [["8080", `${port}`]]) },
    });
  },
};

describe("a gateway whose address has changed is found again", { concurrency: true }, () => {
  for (const [name, start] of Object.entries(kinds)) {
    test(name, async (t) => {
      const addresses = ["127.0.0.2"];
      const [first, second] = await startContainers(t);
      const proxy = await start(t, await startNameServer(t, addresses), first.port);
      const answers = async () => (await call(proxy, "GET", "/streams")).status === 200;
      await until(answers, "the first gateway answers");

      await first.stop();
      addresses[0] = "127.0.0.3";

      await until(answers, "the second gateway answers");
      assert.ok(second.isRunning);
    });
  }
});

/** Containers that answer everything with their own address. The port must be the same at all, as it is in containers. */
async function startAnswering(t, addresses) {
  const port = await freePort();
  for (const address of addresses) {
    const server = http.createServer((_, response) => response.end(address));
    await new Promise((resolve, reject) => server.once("error", reject).listen(port, address, resolve));
    t.after(() => {
      server.close();
      server.closeAllConnections();
    });
  }
  return port;
}

describe("each of four gateways gets requests", { concurrency: true }, () => {
  for (const [name, start] of Object.entries(kinds)) {
    test(name, async (t) => {
      const addresses = ["127.0.0.2", "127.0.0.3", "127.0.0.4", "127.0.0.5"];
      const port = await startAnswering(t, addresses);
      const proxy = await start(t, await startNameServer(t, addresses), port);

      const seen = new Set();
      await until(async () => {
        const { status, text } = await call(proxy, "GET", "/");
        if (status === 200) seen.add(text);
        return seen.size === addresses.length;
      }, "an answer of each gateway");

      assert.deepEqual([...seen].sort(), addresses);
    });
  }
});
