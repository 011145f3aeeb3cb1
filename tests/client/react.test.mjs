// engines: sqlite
// builds: release
// tools: chromium
//
// React's hook, in a page with React itself.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { describe, it } from "node:test";
import { fileURLToPath } from "node:url";
import { sharedBrowser } from "../support/browser.mjs";
import { bundle } from "../support/bundle.mjs";
import { startGateway } from "../support/gateway.mjs";
import { fill, publish, subscriptionCount } from "../support/http.mjs";
import { until } from "../support/wait.mjs";

const program = await bundle("widgets.jsx");

/** The numbers from `first` to `last`, as a widget shows them. */
const range = (first, last) => Array.from({ length: last - first + 1 }, (_, i) => first + i).join(" ");

describe("React's hook", () => {
  const open = sharedBrowser();

  async function begin(t, gateway, html = "") {
    const page = await open(t, `${gateway.base}/healthz`);
    await load(page, html);
    return page;
  }

  async function load(page, html = "") {
    await page.setContent(`<main>${html}</main>`);
    await page.addScriptTag({ content: program });
  }

  const show = (page, list, isOwn) => page.evaluate(([...given]) => window.page.show(...given), [list, isOwn]);
  const shows = (page, stream, text) =>
    page.waitForFunction(
      ([name, wanted]) => {
        const all = [...document.querySelectorAll(`[data-stream="${name}"] p`)];
        return all.length > 0 && all.every((one) => one.textContent === wanted);
      },
      [stream, text],
    );
  const isReadBy = (count, gateway, stream) =>
    until(async () => (await subscriptionCount(gateway, stream)) === count, `${count} subscriptions to ${stream}`);

  it("gives many widgets what they ask for over one socket, in strict mode, too", async (t) => {
    const gateway = await startGateway(t);
    for (const stream of ["a", "b", "c"]) await fill(gateway, stream, 150);
    const page = await begin(t, gateway);
    const sockets = [];
    page.on("websocket", (socket) => sockets.push(socket.url()));

    await show(
      page,
      ["a", "a", "a", "b", "b", "c"].map((stream, id) => ({ id, stream })),
    );
    for (const stream of ["a", "b", "c"]) await shows(page, stream, range(51, 150));
    await publish(gateway, "b", { n: 151 });
    await shows(page, "b", range(51, 151));

    assert.equal(sockets.length, 1, `${sockets}`);
    for (const stream of ["a", "b", "c"]) await isReadBy(1, gateway, stream);
  });

  it("shows a long stream from its start with after: 0 or max: Infinity", async (t) => {
    const gateway = await startGateway(t);
    for (const stream of ["whole", "unlimited"]) await fill(gateway, stream, 1200);
    const page = await begin(t, gateway);

    await show(page, [
      { id: 1, stream: "whole", options: { after: 0 } },
      { id: 2, stream: "unlimited", options: { after: 1, max: Infinity } },
    ]);

    await shows(page, "whole", range(1, 1200));
    await shows(page, "unlimited", range(2, 1200));
  });

  it("follows the name that it is given, and ends with its component", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "first", 3);
    await fill(gateway, "second", 5);
    const page = await begin(t, gateway);

    await show(page, [{ id: 1, stream: "first" }]);
    await shows(page, "first", "1 2 3");
    await show(page, [{ id: 1, stream: "second", options: { last: 2 } }]);
    await shows(page, "second", "4 5");
    await isReadBy(0, gateway, "first");
    await show(page, []);
    await isReadBy(0, gateway, "second");
  });

  it("publishes, and shows older events when asked", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "s", 120);
    const page = await begin(t, gateway);
    await show(page, [{ id: 1, stream: "s", options: { last: 10 } }]);
    await shows(page, "s", range(111, 120));

    await page.getByText("Publish").click();
    await shows(page, "s", range(111, 121));
    await page.getByText("Older").click();
    await shows(page, "s", range(11, 121));
    await page.getByText("Older").click();
    await shows(page, "s", range(1, 121));

    assert.equal(await page.getByText("Older").count(), 0);
  });

  it("uses a separate default client in each tab", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "s", 3);
    const first = await begin(t, gateway);
    const second = await first.context().newPage();
    await second.goto(`${gateway.base}/healthz`);
    await load(second);

    for (const tab of [first, second]) await show(tab, [{ id: 1, stream: "s" }], false);
    for (const tab of [first, second]) await shows(tab, "s", "1 2 3");
    await publish(gateway, "s", { n: 4 });
    for (const tab of [first, second]) await shows(tab, "s", "1 2 3 4");

    await isReadBy(2, gateway, "s");
  });

  it("does what the client reference shows", async (t) => {
    const gateway = await startGateway(t);
    for (const id of ["one", "two"]) await publish(gateway, "orders", { id });
    const page = await open(t, `${gateway.base}/healthz`);
    await page.setContent("<main></main>");

    await page.addScriptTag({ content: await bundleReferenceExample() });

    await page.waitForFunction(() => document.querySelector("main").innerHTML === "<ul><li>one</li><li>two</li></ul>");
  });

  it("renders an empty list on a server, which the page takes over", async (t) => {
    const gateway = await startGateway(t);
    await fill(gateway, "s", 3);
    const rendered = await renderOnServer([{ id: 1, stream: "s" }]);
    assert.match(rendered, /data-state="connecting"><p><\/p>/);

    const page = await begin(t, gateway, rendered);
    await show(page, [{ id: 1, stream: "s" }]);
    await shows(page, "s", "1 2 3");

    assert.deepEqual(await page.evaluate(() => window.page.faults), []);
  });
});

async function bundleReferenceExample() {
  const reference = await readFile(new URL("../../docs/reference/client-views.md", import.meta.url), "utf8");
  const [, component] = /```jsx\n(.*?)```/s.exec(reference);
  const contents = `import { createRoot } from "react-dom/client"; ${component} createRoot(document.querySelector("main")).render(<Orders />);`;
  return bundle("widgets.jsx", { entryPoints: [], stdin: { contents, loader: "jsx", resolveDir: fileURLToPath(new URL(".", import.meta.url)) } });
}

/** Where there is no `window`, no address and no connection. */
async function renderOnServer(list) {
  const text = await bundle("server.jsx", { format: "esm", platform: "node", banner: { js: requireForReact } });
  const { render } = await import(`data:text/javascript;base64,${Buffer.from(text).toString("base64")}`);
  return render(list);
}

/** React's server is written for require(), which a module has to make. */
const requireForReact = 'import { createRequire } from "node:module"; const require = createRequire("file:///");';
