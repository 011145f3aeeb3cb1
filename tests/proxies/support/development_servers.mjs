// What pages are developed on: servers that have the page's own files in `folder`, and pass on what is the gateway's.

import { once } from "node:events";
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import http from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import compression from "compression";
import { createProxyMiddleware } from "http-proxy-middleware";
import { createServer } from "vite";
import { freePort } from "../../support/port.mjs";

const paths = ["/streams", "/events", "/replication", "/streamld"];

/** A folder with `pages` in examples/, which import `client`, and with the client's package as npm installs it. */
export function makeSite(t, pages, client) {
  const folder = mkdtempSync(join(tmpdir(), "streamld-site-"));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  mkdirSync(join(folder, "examples"));
  for (const [name, html] of Object.entries(pages)) writeFileSync(join(folder, "examples", name), html.replace("/streamld/client.js", client));
  const source = fileURLToPath(new URL("../../../web/client/", import.meta.url));
  for (const part of ["package.json", "dist"]) cpSync(source + part, join(folder, "node_modules/@streamld/client", part), { recursive: true });
  return folder;
}

const atPort = (port) => ({ base: `http://127.0.0.1:${port}` });

export async function viteServer(t, gateway, folder) {
  const toGateway = { target: gateway.base, ws: true };
  const server = await createServer({
    configFile: false,
    root: folder,
    cacheDir: `${folder}/.cache`,
    logLevel: "error",
    server: { host: "127.0.0.1", port: await freePort(), proxy: Object.fromEntries(paths.map((path) => [path, toGateway])) },
  });
  t.after(() => server.close());
  await server.listen();
  return atPort(server.httpServer.address().port);
}

/** The usual pair on Express, which has no part in what they do to an answer. It serves no files. */
export async function compressingServer(t, gateway) {
  const compress = compression();
  const pass = createProxyMiddleware({ target: gateway.base });
  const server = http.createServer((request, response) => compress(request, response, () => pass(request, response)));
  server.on("upgrade", pass.upgrade);
  t.after(() => {
    server.close();
    server.closeAllConnections();
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return atPort(server.address().port);
}
