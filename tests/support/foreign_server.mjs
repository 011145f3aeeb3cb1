// Servers that a client can reach in place of the gateway.

import { once } from "node:events";
import { createServer } from "node:http";

async function startServer(t, respond) {
  const server = createServer((request, response) => respond(request.resume(), response));
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close().closeAllConnections());
  return { base: `http://127.0.0.1:${server.address().port}` };
}

/** Successful responses that are not the gateway's, as a status, a content type and a body. */
export const foreignResponses = {
  "a login page": [200, "text/html", "<h1>Log in</h1>"],
  "an empty 200": [200, "application/json", ""],
  "an empty 204": [204, "text/plain", ""],
  "another service's JSON": [200, "application/json", '{"ok":true,"head":1,"offset":1,"results":[]}'],
};

/** Gives one of `foreignResponses` to every request. */
export const startForeignServer = (t, [status, type, body]) =>
  startServer(t, (_, response) => response.writeHead(status, { "Content-Type": type }).end(body));

/** Redirects every request to the same path of the gateway. */
export const startRedirector = (t, gateway, status) =>
  startServer(t, ({ url }, response) => response.writeHead(status, { Location: gateway.base + url }).end());
