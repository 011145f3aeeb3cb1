// A proxy and its gateway, configured as in docs/operations/proxies.md. Only host names, ports and file paths are replaced.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect } from "node:http2";
import { text as readText } from "node:stream/consumers";
import { connect as connectTls } from "node:tls";
import { makeCertificate } from "./certificate.mjs";
import { startGateway } from "./gateway.mjs";
import { freePort } from "./port.mjs";
import { run } from "./process.mjs";
import { changed, docker, manualBlock, runPastedBlock, startServer } from "./proxies.mjs";
import { needsRight } from "./tools.mjs";
import { until, within } from "./wait.mjs";

export const layouts = { host: { name: "events.example", prefix: "" }, path: { name: "app.example", prefix: "/live" } };
export const clientAddress = "127.0.0.5";
export const events = "streams/chat%2F7/events";

/** The part of each configuration that the manual replaces for HTTP/2 to the gateway. */
const upstreamParts = { caddy: /reverse_proxy 127.0.0.1:8080 \{[^}]*\}/, haproxy: /server gateway .*/ };
export const h2cPrograms = Object.keys(upstreamParts);

/** The configurations that the manual links to instead of printing them. */
const linkedFiles = { apache: "apache.conf", traefik: "traefik-routes.yml" };

const lacksTraefik = needsRight("traefik", "version");

/** The `skip` of a test. Debian has no Traefik, so ./dev installs it only if micromamba is available. */
export const needsProxy = (program) => program === "traefik" && lacksTraefik;

/** The edits that the manual describes under "... under a path". `lines` is the block of that section. */
const prefixEdits = {
  nginx: (command, block) => [
    [block, execFileSync("sh", ["-c", command.replace(" -i", "").replace(/ \S+\n$/, "")], { input: block, encoding: "utf8" })],
  ],
  caddy(lines, block) {
    const [directive] = upstreamParts.caddy.exec(block);
    return [[directive, changed(lines, [["reverse_proxy ...", directive]])]];
  },
  haproxy: (lines) => [
    ["default_backend streamld", lines],
    ["server gateway", `${manualBlock("haproxy-prefix-backend")}server gateway`],
  ],
  apache: (lines) => [["<Location />", lines]],
  traefik: (lines) => [
    ["example`)", "example`) && PathPrefix(`/live/`)"],
    ["[streamld-headers", "[streamld-prefix, streamld-headers"],
    ["\n  middlewares:\n", `\n  middlewares:\n${lines.replace(/^(?=.)/gm, "    ")}`],
  ],
};

/** The manual's configuration for the host name localhost. */
export function configuration(program, layout, upstream) {
  const host = program in linkedFiles ? readFileSync(`${docker}/${linkedFiles[program]}`, "utf8") : manualBlock(`${program}-host`);
  const edits = layout === "path" ? prefixEdits[program](manualBlock(`${program}-prefix`), host) : [];
  const block = changed(host, [...edits, [layouts.host.name, "localhost"]]);
  if (upstream !== "h2c") return block;
  return changed(block, [[upstreamParts[program].exec(block)[0], manualBlock(`${program}-h2c`)]]);
}

/** Starts the proxy and its gateway. `upstream` is "HTTP/1.1" or "h2c". `base` is the public URL, with a trailing slash. */
export async function startSite(t, program, layout, upstream, gatewayArgs = []) {
  const { name, prefix } = layouts[layout];
  const gatewayAddress = `127.0.0.1:${await freePort()}`;
  const block = changed(configuration(program, layout, upstream), [["127.0.0.1:8080", gatewayAddress]]);
  let tls;
  const proxy = await startServer(t, {}, async (server) => {
    tls = await makeCertificate(server.folder);
    return runPastedBlock[program](server, block, tls);
  });
  const config = proxy.write("streamld.conf", changed(manualBlock(`gateway-${layout}`), [[name, `localhost:${proxy.port}`]]));
  // These tests are about the proxy, so their clients send no tokens.
  const gateway = await startGateway(t, { args: ["--config", config, "--listen", gatewayAddress, "--insecure-open", ...gatewayArgs] });
  return whenReady({ proxy, gateway, ca: tls.text, base: new URL(`https://localhost:${proxy.port}${prefix}/`) });
}

/** The same for a configuration in docker/. `start` is a function such as `shippedNginx`. */
export async function startShippedSite(t, start, gatewayArgs = []) {
  const gateway = await startGateway(t, { args: ["--listen", `127.0.0.1:${await freePort()}`, ...gatewayArgs] });
  const proxy = await start(t, [gateway]);
  return whenReady({ proxy, gateway, base: new URL(`https://localhost:${proxy.tlsPort}/`) });
}

/** A proxy can listen before it has its certificate, its routes or a healthy gateway. */
async function whenReady(site) {
  await until(async () => (await run("curl", ["-fsk", new URL("healthz", site.base).href])).code === 0, "the proxy is ready");
  return site;
}

/** An HTTP/2 client that connects from `clientAddress`. */
export function openClient({ proxy, ca, base }) {
  const options = { host: "127.0.0.1", port: proxy.port, servername: "localhost", localAddress: clientAddress, ca, ALPNProtocols: ["h2"] };
  const session = connect(base.origin, { createConnection: () => connectTls(options) });
  const open = async (target, headers = {}, body = undefined) => {
    const url = new URL(target, base);
    assert.equal(url.origin, base.origin);
    const stream = session.request({ ":path": url.pathname + url.search, ":method": body ? "POST" : "GET", ...headers });
    stream.end(body);
    const [received] = await within(once(stream, "response"), `the response for ${url}`);
    return { status: received[":status"], headers: received, stream };
  };
  const request = async (...args) => {
    const response = await open(...args);
    return { ...response, text: await within(readText(response.stream), "the response body") };
  };
  const publish = (payload) => request(events, { "content-type": "application/json", origin: base.origin }, JSON.stringify(payload));
  return { open, request, publish, close: () => session.destroy() };
}
