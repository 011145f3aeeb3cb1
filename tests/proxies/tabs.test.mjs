// engines: sqlite
// builds: release
// tools: chromium proxies
// load: long
//
// Twenty tabs of one site in Chromium, each with an event stream of its own. Over HTTP/1.1 six would have one and the rest
// would wait for ever; docker/nginx.conf speaks HTTP/2 with browsers.

import { describe, test } from "node:test";
import { sharedBrowser } from "../support/browser.mjs";
import { startGateway } from "../support/gateway.mjs";
import { shippedNginx } from "../support/proxies.mjs";
import { checkTwentyTabs, checkWebSocket } from "../support/tabs.mjs";

describe("twenty tabs of one site", () => {
  const openPage = sharedBrowser();
  const openSite = async (t) => {
    const nginx = await shippedNginx(t, [await startGateway(t)]);
    return openPage(t, `https://localhost:${nginx.tlsPort}/healthz`, { ignoreHTTPSErrors: true });
  };

  test("all are live behind docker/nginx.conf", async (t) => checkTwentyTabs(await openSite(t)));

  test("a page behind it publishes and reads over WebSocket, as its own origin", async (t) => checkWebSocket(await openSite(t)));
});
