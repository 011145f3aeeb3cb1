// engine: sqlite
// The recipes of docs/guides/curl.md print what the page shows.

import { test } from "node:test";
import { subscriptionCount } from "../integration/support/http.mjs";
import { until } from "../integration/support/wait.mjs";
import { openManualPage } from "./support/manual_page.mjs";

test("the curl recipes print what the page shows", async (t) => {
  const page = await openManualPage(t, "docs/guides/curl.md");
  const gateway = { port: new URL(page.url()).port };
  await page.run({ until: "Delete old events" });
  // The dry run counts open subscriptions, so the gateway must have noticed that the SSE subscriber has left.
  await until(async () => (await subscriptionCount(gateway, "shop")) === 0, "no subscribers");
  await page.run();
});
