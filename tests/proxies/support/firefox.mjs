// Drives a stock Firefox over WebDriver BiDi, because Playwright needs its own patched build.

import assert from "node:assert/strict";
import { once } from "node:events";
import { after, before } from "node:test";
import WebSocket from "ws";
import { startServer } from "../../support/proxies.mjs";
import { Inbox, until } from "../../support/wait.mjs";

const preferences = {
  "app.normandy.enabled": false,
  "app.update.enabled": false,
  "datareporting.healthreport.uploadEnabled": false,
  "datareporting.policy.dataSubmissionEnabled": false,
  "devtools.jsonview.enabled": false,
  "extensions.update.enabled": false,
  "network.captive-portal-service.enabled": false,
  "network.connectivity-service.enabled": false,
  "network.dns.disabled": true, // Stops all other background traffic. Firefox resolves localhost without DNS.
  "toolkit.telemetry.enabled": false,
};

/** Like `sharedBrowser`, but its pages have only the method `evaluate`, and it accepts every certificate. */
export function sharedFirefox(program) {
  const messages = new Inbox();
  let socket;
  let stop;
  let lastId = 0;

  async function send(method, params) {
    const id = ++lastId;
    socket.send(JSON.stringify({ id, method, params }));
    const response = await messages.take((message) => message.id === id, method);
    assert.equal(response.type, "success", response.message);
    return response.result;
  }

  before(async () => {
    const firefox = await startServer({ after: (cleanup) => (stop = cleanup) }, {}, (server) => {
      const lines = Object.entries(preferences).map(([name, value]) => `user_pref("${name}", ${value});`);
      server.write("user.js", lines.join("\n"));
      server.env = { HOME: server.folder };
      return server.run(program, "--headless", "--profile", server.folder, "--remote-debugging-port", server.port);
    });
    await until(() => firefox.log.includes("WebDriver BiDi listening"), "the start of Firefox");
    socket = new WebSocket(`${firefox.ws}/session`).on("message", (text) => messages.push(JSON.parse(text)));
    await once(socket, "open");
    await send("session.new", { capabilities: { alwaysMatch: { acceptInsecureCerts: true } } });
  });
  after(() => stop?.());

  return async function open(t, url) {
    const { context } = await send("browsingContext.create", { type: "tab", background: true });
    t.after(() => send("browsingContext.close", { context }));
    await send("browsingContext.navigate", { context, url, wait: "complete" });
    return {
      async evaluate(action, argument) {
        const expression = `JSON.stringify((${action})(${JSON.stringify(argument)}) ?? null)`;
        const { result, exceptionDetails } = await send("script.evaluate", { expression, target: { context }, awaitPromise: false });
        assert.ok(result, exceptionDetails?.text);
        return JSON.parse(result.value);
      },
    };
  };
}
