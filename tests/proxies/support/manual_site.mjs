// A proxy and its gateway, configured as in docs/operations/proxies.md. Only host names, ports and file paths are replaced.

import assert from "node:assert/strict";
import { once } from "node:events";
import { connect } from "node:http2";
import { text as readText } from "node:stream/consumers";
import { connect as connectTls } from "node:tls";
import { namedBlock } from "../../examples/support/named_block.mjs";
import { makeCertificate } from "../../integration/support/certificate.mjs";
import { startGateway } from "../../integration/support/gateway.mjs";
import { freePort } from "../../integration/support/port.mjs";
import { within } from "../../integration/support/wait.mjs";
import { changed, runPastedBlock, startServer } from "./proxies.mjs";

const page = "docs/operations/proxies.md";
export const layouts = { host: { name: "events.example", prefix: "" }, path: { name: "app.example", prefix: "/live" } };
export const clientAddress = "127.0.0.5";
export const events = "streams/chat%2F7/events";

/** The part of each configuration that the manual replaces for HTTP/2 to the gateway. */
const upstreamParts = { caddy: /reverse_proxy 127.0.0.1:8080 \{[^}]*\}/, haproxy: /server gateway .*/ };
export const h2cPrograms = Object.keys(upstreamParts);

function configuration(program, layout, upstream) {
  const block = namedBlock(page, `${program}-${layout}`);
  return upstream === "h2c" ? changed(block, [[upstreamParts[program].exec(block)[0], namedBlock(page, `${program}-h2c`)]]) : block;
}

/** Starts the proxy and its gateway. `upstream` is "HTTP/1.1" or "h2c". `base` is the public URL, with a trailing slash. */
export async function startSite(t, program, layout, upstream) {
  const { name, prefix } = layouts[layout];
  const gatewayAddress = `127.0.0.1:${await freePort()}`;
  const block = changed(configuration(program, layout, upstream), [
    [name, "localhost"],
    ["127.0.0.1:8080", gatewayAddress],
  ]).replace("127.0.0.1:3000", `127.0.0.1:${await freePort()}`);
  let tls;
  const proxy = await startServer(t, {}, async (server) => {
    tls = await makeCertificate(server.folder);
    return runPastedBlock[program](server, block, tls);
  });
  const config = proxy.write("streamld.conf", changed(namedBlock(page, `gateway-${layout}`), [[name, `localhost:${proxy.port}`]]));
  const gateway = await startGateway(t, { args: ["--config", config, "--listen", gatewayAddress] });
  return { proxy, gateway, ca: tls.text, base: new URL(`https://localhost:${proxy.port}${prefix}/`) };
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
