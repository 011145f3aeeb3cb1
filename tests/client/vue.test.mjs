// engines: sqlite
// builds: release
// tools: chromium
//
// The manual's Vue component, and the client's objects in Vue's reactive state.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { describe, it } from "node:test";
import { fileURLToPath } from "node:url";
import { reactive, ref } from "vue";
import { compileScript, parse } from "vue/compiler-sfc";
import { createStreamCollection } from "../../web/client/dist/collection.js";
import { createStreamStore, watchStreams } from "../../web/client/dist/store.js";
import { sharedBrowser } from "../support/browser.mjs";
import { bundle } from "../support/bundle.mjs";
import { connect } from "../support/client.mjs";
import { sharedGateway } from "../support/gateway.mjs";
import { publish, subscriptionCount } from "../support/http.mjs";
import { until, within } from "../support/wait.mjs";
import { shows } from "../support/web_page.mjs";

async function bundleExample() {
  const reference = await readFile(new URL("../../docs/reference/client-views.md", import.meta.url), "utf8");
  const { descriptor } = parse(/```vue\n(.*?)```/s.exec(reference)[1]);
  const { content } = compileScript(descriptor, { id: "stock", inlineTemplate: true, genDefaultAs: "Stock" });
  const contents = `${content}
    import { createClient } from "@streamld/client";
    import { createApp, h } from "vue";
    window.app = createApp({ data: () => ({ client: createClient() }), render: ({ client }) => h(Stock, { client }) });
    app.mount(document.body);`;
  return bundle("", { entryPoints: [], stdin: { contents, resolveDir: fileURLToPath(new URL(".", import.meta.url)) } });
}

describe("in Vue", () => {
  const gateway = sharedGateway();
  const open = sharedBrowser();

  it("the manual's component shows and changes rows, and unsubscribes", async (t) => {
    await publish(gateway, "stock", { left: 3 }, { query: "?key=tea" });
    const page = await open(t, `${gateway.base}/healthz`);
    await page.addScriptTag({ content: await bundleExample() });
    await shows(page, "li", "tea: 3 Sell");

    await page.getByRole("button").click();
    await shows(page, "li", "tea: 2 Sell");
    await publish(gateway, "stock", { left: 9 }, { query: "?key=milk" });
    await shows(page, "li", "tea: 2 Sell", "milk: 9 Sell");

    await page.evaluate(() => window.app.unmount());
    await until(async () => (await subscriptionCount(gateway, "stock")) === 0, "the end of the subscription");
  });

  it("a client, its subscriptions and its views work in reactive state", async (t) => {
    const state = reactive({ client: ref(connect(t, gateway, { token: () => "token" })), calls: 0 });
    const options = reactive({ client: state.client });
    state.subscriptions = [state.client.subscribe("state", { after: 0 }), state.client.subscribeMatching("state*", { after: 0 })];
    state.views = [createStreamCollection("state", options), createStreamStore("state", options)];
    for (const [index, view] of state.views.entries()) t.after(view.subscribe((next) => (state[index] = next)));
    t.after(watchStreams("state", () => state.calls++, options));

    await state.views[0].set("tea", reactive({ left: 3 }));
    await state.client.renewToken();

    for (const subscription of state.subscriptions) {
      const { value } = await within(subscription[Symbol.asyncIterator]().next(), "the event");
      assert.equal(value.payload.left, 3);
      subscription.close();
    }
    await until(() => state[0].rows.get("tea")?.left === 3 && state[1].events.length === 1 && state.calls > 0, "the views");
    assert.equal(state.client.status.state, "open");
  });
});
