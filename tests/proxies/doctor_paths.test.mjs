// engines: sqlite
// builds: release
// tools: proxies
// load: light
//
// `streamld doctor` finds proxies that break links or stream names, and the fixes that it prints work.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { runToEnd, sharedGateway, startGateway } from "../support/gateway.mjs";
import { startServer } from "../support/proxies.mjs";

// Each proxy forwards to port 8080, as the printed fixes do. A configuration is a list of parts, like the fixes.
const configurations = {
  nginx: (proxy, parts, prefix) => [
    `daemon off; master_process off; pid ${proxy.folder}/pid; events {}
    http { access_log off; ${["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((name) => `${name}_temp_path ${proxy.folder};`).join(" ")}
      ${parts.slice(0, -1).join("\n")}
      server { listen 127.0.0.1:${proxy.port}; root ${proxy.folder};
        location ${prefix}/ { ${parts.at(-1)} proxy_set_header Host $http_host; } } }`,
    ["nginx", "-e", "stderr", "-c"],
  ],
  HAProxy: (proxy, parts, prefix) => [
    `defaults\n mode http\n timeout client 1m\n timeout server 1m\n timeout connect 1m
    listen all\n bind 127.0.0.1:${proxy.port}\n http-request deny deny_status 404 unless { path_beg ${prefix}/ }
    ${parts.join("\n")}\n server gateway 127.0.0.1:8080\n`,
    ["haproxy", "-db", "-f"],
  ],
  Caddy: (proxy, parts) => [
    `{\n admin off\n}\nhttp://:${proxy.port} {\n bind 127.0.0.1\n ${parts.join("\n")}\n}\n`,
    ["caddy", "run", "--adapter", "caddyfile", "--config"],
  ],
};

async function startProxy(t, gateway, program, prefix, parts) {
  const { base } = await startServer(t, {}, (proxy) => {
    const [text, command] = configurations[program](proxy, parts, prefix);
    return proxy.run(...command, proxy.write("configuration", text.replaceAll("127.0.0.1:8080", `127.0.0.1:${gateway.port}`)));
  });
  return base + prefix;
}

async function examine(url, check) {
  const { stdout } = await runToEnd(["doctor", url, "--json"]);
  const finding = JSON.parse(stdout).findings.find((each) => each.check === check);
  assert.ok(finding, stdout);
  return finding;
}

// The idle check takes longer than a heartbeat.
const args = ["--heartbeat", "1s", "--insecure-open"];
const caddyRewrite = (pattern) => `@gateway path_regexp rest ${pattern}\nrewrite @gateway {re.rest.1}\nreverse_proxy 127.0.0.1:8080`;

// The program, the path prefix, a broken configuration, and the finding. If the fix removes a line, what remains.
const brokenProxies = [
  ["nginx", "/live", "proxy_pass http://127.0.0.1:8080/;", /decodes %2F to a slash/],
  ["nginx", "", "proxy_pass http://127.0.0.1:8080/;", /decodes %2F to a slash/],
  ["nginx", "/a/b", "rewrite ^ $request_uri?; rewrite ^/a/b(/[^?]*) $1 break; proxy_pass http://127.0.0.1:8080;", /encodes paths a second time/],
  ["HAProxy", "/live", "http-request set-path %[path,url_dec,regsub(^/live,)]", /decodes %2F to a slash/],
  ["HAProxy", "/live", "http-request set-path %[path,regsub(^/live,),regsub(%2F%2F,%2F,g)]", /merges slashes/],
  ["HAProxy", "/live", "http-request set-path %[path,regsub(^/live,),regsub(%25,%,g)]", /decoded twice/],
  ["HAProxy", "", "http-request set-path %[path,url_dec]", /decodes %2F to a slash/, ""],
  ["Caddy", "/live", caddyRewrite("^/live(/.*)"), /decodes %2F to a slash/],
  ["Caddy", "", caddyRewrite("^(/.*)"), /the proxy (decodes|changes)/, "reverse_proxy 127.0.0.1:8080"],
];

describe("doctor, on stream names through", { concurrency: 3 }, () => {
  const gateway = sharedGateway({ args });

  for (const [program, prefix, broken, text, remainder] of brokenProxies) {
    test(`${program} at ${prefix}/ with ${JSON.stringify(broken)}`, async (t) => {
      const finding = await examine(await startProxy(t, gateway, program, prefix, [broken]), "stream-names");
      assert.equal(finding.verdict, "fault");
      assert.match(finding.text, text);

      const fixes = finding.cures.filter((cure) => cure.program === program).map(({ place, lines }) => (place === "remove" ? remainder : lines));
      const url = await startProxy(t, gateway, program, prefix, fixes);

      assert.equal((await examine(url, "stream-names")).verdict, "ok");
      const stream = "chat//7%2F?";
      const published = await fetch(`${url}/streams/${encodeURIComponent(stream)}/events?key=a%2Fb`, { method: "POST", body: "1" });
      assert.equal(published.status, 201);
      const { events } = await (await fetch(`${url}/streams/${encodeURIComponent(stream)}/events?last=1`)).json();
      assert.deepEqual([events[0].streamId, events[0].key], [stream, "a/b"]);
    });
  }
});

describe("doctor, on links", { concurrency: 3 }, () => {
  const stripPrefix = "http-request replace-path ^/live(/.*) \\1";

  test("under a path prefix, names the --public-url that fixes them", async (t) => {
    const gateway = await startGateway(t, { args });
    const url = await startProxy(t, gateway, "HAProxy", "/live", [stripPrefix]);

    const { verdict, cures } = await examine(url, "links");
    assert.deepEqual([verdict, cures[0].lines], ["fault", `--public-url ${url}`]);

    await gateway.stop();
    await gateway.start("--listen", `127.0.0.1:${gateway.port}`, ...cures[0].lines.split(" "));
    assert.equal((await examine(url, "links")).verdict, "ok");
    assert.equal((await examine(gateway.base, "links")).verdict, "note");
  });

  test("accepts X-Forwarded-Prefix from a trusted proxy, and a gateway at the root", async (t) => {
    const gateway = await startGateway(t, { args: [...args, "--trusted-proxy", "127.0.0.1"] });
    const url = await startProxy(t, gateway, "HAProxy", "/live", [stripPrefix, "http-request set-header X-Forwarded-Prefix /live"]);

    for (const { verdict, text } of await Promise.all([examine(url, "links"), examine(gateway.base, "links")])) assert.equal(verdict, "ok", text);
  });

  test("is not misled by a web application that answers every other path with 200", async (t) => {
    const gateway = await startGateway(t, { args });
    const url = await startProxy(t, gateway, "Caddy", "/live", [
      'handle_path /live/* {\nreverse_proxy 127.0.0.1:8080\n}\nhandle {\nrespond "app" 200\n}',
    ]);

    assert.equal((await examine(url, "links")).verdict, "fault");
  });
});
