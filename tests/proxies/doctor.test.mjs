// engines: sqlite
// builds: release
// extended: sqlite
// tools: proxies traefik
// load: light
//
// `streamld doctor` through an nginx with a fault names the cause and prints the line that mends it: with the line in its place,
// the next visit finds nothing.

import assert from "node:assert/strict";
import { join } from "node:path";
import { describe, test } from "node:test";
import { runToEnd, sharedGateway, startGateway } from "../support/gateway.mjs";
import { needsProxy, startSite } from "../support/manual_site.mjs";
import { labelledTraefik, plainNginx, runApache, runPastedBlock, shippedNginx, startServer, websocketLines } from "../support/proxies.mjs";
import { needsRight } from "../support/tools.mjs";

// What is in force around the location, for all sites of a server.
const sound = `${websocketLines} proxy_set_header Host $http_host; client_max_body_size 16m;`;
// It holds back only what comes over HTTP/1.0, which it speaks unless it was told of WebSocket.
const old = sound.replace(websocketLines, "");
const kinds = {
  "holds back events": { server: "proxy_ignore_headers X-Accel-Buffering;", location: old, faults: ["buffering", "websocket"] },
  "compresses event streams": { server: "gzip_types text/event-stream;", location: sound, faults: ["compression"] },
  "cuts off idle streams": { server: "proxy_read_timeout 2s;", location: sound, faults: ["idle-streams"] },
  "knows nothing but proxy_pass": { server: "", location: "", faults: ["websocket", "origin", "body-limit"] },
  "closes a WebSocket after its handshake": {
    server: "keepalive_timeout 0; if ($http_upgrade) { return 101; }",
    location: sound,
    faults: [],
  },
  "is sound": { server: "", location: sound, faults: [] },
};

describe("doctor, through an nginx that", { concurrency: true }, () => {
  // A stream is watched for as long as a gateway may be silent.
  const gateway = sharedGateway({ args: ["--heartbeat", "3s", "--insecure-open"] });

  for (const [name, { server, location, faults }] of Object.entries(kinds)) {
    test(name, async (t) => {
      const nginx = await plainNginx(t, gateway, { server, location });

      const first = await runToEnd(["doctor", nginx.base, "--json"]);
      const report = JSON.parse(first.stdout);
      const found = report.findings.filter(({ verdict }) => verdict === "fault");
      assert.deepEqual(
        found.map(({ check }) => check),
        faults,
        first.stdout,
      );
      assert.equal(report.proxy, "nginx");
      assert.equal(first.code, faults.length > 0 ? 1 : 0);
      if (faults.length === 0) return;

      const lines = found.flatMap(({ cures }) => cures.map((cure) => cure.lines)).join("\n");
      const mended = await plainNginx(t, gateway, { server, location: `${location}\n${lines}` });
      const second = await runToEnd(["doctor", mended.base]);

      assert.equal(second.code, 0, `with\n${lines}\n${second.stdout}${second.stderr}`);
      assert.match(second.stdout, /^ok {6}events arrive without delay$/m);
    });
  }
});

const middleware = "traefik.http.middlewares.site";
const ofTraefik = {
  "holds back events": { labels: [`${middleware}.buffering.maxresponsebodybytes=1000000`], fault: "buffering" },
  "compresses event streams": { labels: [`${middleware}.compress.minresponsebodybytes=10`], fault: "compression" },
  "cuts off idle streams": { flags: ["--entryPoints.site.transport.respondingTimeouts.writeTimeout=2s"], fault: "idle-streams" },
  "keeps Upgrade to itself": { labels: [`${middleware}.headers.customrequestheaders.Upgrade=`], fault: "websocket" },
  "keeps Last-Event-ID to itself": { labels: [`${middleware}.headers.customrequestheaders.Last-Event-ID=`], fault: "headers" },
  "rejects encoded slashes": { flags: ["--entryPoints.site.http.encodedCharacters.allowEncodedSlash=false"], fault: "stream-names" },
  "sends another Host": { labels: ["traefik.http.services.site.loadbalancer.passhostheader=false"], fault: "origin" },
  "takes small bodies only": { labels: [`${middleware}.buffering.maxrequestbodybytes=1000`], fault: "body-limit" },
};

/** With what the doctor prints for Traefik: each line is added, in place of one for the same, or removed. */
function treat({ labels = [], flags = [] }, cures) {
  const fixed = { labels, flags };
  for (const { program, place, lines } of cures) {
    if (program !== "Traefik") continue;
    for (const line of lines.replaceAll("NAME", "site").split("\n")) {
      const isSame = (one) => one.startsWith(line.split("=")[0]);
      const kind = line.startsWith("--") ? "flags" : "labels";
      assert.ok(place !== "remove" || labels.some(isSame), `${line} is there`);
      fixed[kind] = fixed[kind].filter((one) => !isSame(one));
      if (place !== "remove") fixed[kind].push(line);
    }
  }
  return fixed;
}

// Debian has no Traefik; conda-forge has.
describe("doctor, through a Traefik that", { concurrency: 2, skip: needsRight("traefik", "version") }, () => {
  const gateway = sharedGateway({ args: ["--heartbeat", "3s"] });

  const visit = async (t, settings) => {
    const traefik = await labelledTraefik(t, gateway, settings);
    const { findings, proxy } = JSON.parse((await runToEnd(["doctor", traefik.base, "--json"])).stdout);
    assert.equal(proxy, "Traefik");
    return findings.filter(({ verdict }) => verdict === "fault");
  };

  for (const [name, { fault, ...settings }] of Object.entries(ofTraefik)) {
    test(name, async (t) => {
      const found = await visit(t, settings);
      assert.ok(
        found.some(({ check }) => check === fault),
        JSON.stringify(found),
      );

      const fixed = treat(
        settings,
        found.flatMap(({ cures = [] }) => cures),
      );

      assert.deepEqual(await visit(t, fixed), [], JSON.stringify(fixed));
    });
  }
});

const examine = async (...args) => JSON.parse((await runToEnd(["doctor", ...args, "--json"])).stdout);
const faultsIn = ({ findings }) => findings.filter(({ verdict }) => verdict === "fault");
const outageIn = ({ findings }) => findings.find(({ check }) => check === "outage");

test("doctor recognizes Apache, and its fixes work", async (t) => {
  const gateway = await startGateway(t, { args: ["--heartbeat", "3s"] });
  const visit = async (cures) => {
    const linesFor = (part) => cures.filter(({ place }) => place.includes(part)).map(({ lines }) => lines);
    const site = [
      "ProxyTimeout 2\nSetOutputFilter DEFLATE",
      `ProxyPass / ${gateway.base}/ ${linesFor("ProxyPass").join(" ")}`,
      ...linesFor("VirtualHost"),
    ];
    return examine((await startServer(t, {}, (proxy) => runApache(proxy, site.join("\n")))).base);
  };

  const faults = faultsIn(await visit([]));
  assert.deepEqual(
    faults.map(({ check }) => check),
    ["idle-streams", "compression", "websocket", "origin", "stream-names"],
  );
  const cures = faults.flatMap((fault) => fault.cures);
  for (const { program } of cures) assert.equal(program, "Apache");
  assert.deepEqual(faultsIn(await visit(cures)), []);
});

describe("doctor, on outages", { concurrency: 2 }, () => {
  for (const program of Object.keys(runPastedBlock)) {
    test(`accepts the manual's ${program} with and without a gateway`, { skip: needsProxy(program) }, async (t) => {
      const { base, gateway, proxy } = await startSite(t, program, "path", "HTTP/1.1", ["--heartbeat", "1s"]);
      const visit = () => examine(base.href, "--ca", join(proxy.folder, "server.pem"));
      assert.deepEqual(faultsIn(await visit()), []);
      await gateway.stop();
      assert.equal(outageIn(await visit()).verdict, "ok");
    });
  }

  test("reports an error status, and a response without CORS headers", async (t) => {
    const gateway = await startGateway(t, { args: ["--heartbeat", "1s", "--insecure-open"] });
    const plain = await plainNginx(t, gateway);
    const withoutCors = await shippedNginx(t, [gateway], { changes: [["add_header Access-Control", "#"]] });
    assert.match(outageIn(await examine(plain.base)).text, /while the gateway is stopped/);
    await gateway.stop();
    const report = await examine(plain.base);
    assert.equal(outageIn(report).verdict, "fault");
    assert.match(faultsIn(report)[0].text, /cannot reach a gateway .* if you have stopped the gateway, this is expected/);
    assert.match(outageIn(await examine(withoutCors.base)).text, /no CORS headers/);
  });
});
