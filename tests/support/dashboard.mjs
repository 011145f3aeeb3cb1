// What tests ask of the dashboard's page.

import assert from "node:assert/strict";
import { startGateway } from "./gateway.mjs";
import { publish } from "./http.mjs";

/** The address of a stream's tail. */
export const linkTo = (gateway, stream, rest = "") => `${gateway.base}/#/streams/${encodeURIComponent(stream)}${rest}`;

export const press = (page, name) => page.getByRole("button", { name }).click();

export const says = (page, words) => page.getByText(words).waitFor();

/** The numbers of the events in sight, from top to bottom. */
export const eventNumbers = (page) =>
  page
    .locator(".event__number")
    .evaluateAll((cells) => cells.map((cell) => Number(cell.textContent.replaceAll(",", ""))).filter((number) => number > 0));

/** Publishes `[key, payload]` pairs as one batch. */
export async function publishRows(gateway, stream, rows) {
  const headers = { "content-type": "application/x-ndjson; profile=envelope" };
  const body = rows.map(([key, payload]) => `${JSON.stringify({ key: String(key), payload })}\n`).join("");
  await publish(gateway, stream, body, { headers });
}

/** Stops the gateway, lets `change` use another one on the same store, and starts the first again. */
export async function duringOutage(t, gateway, page, change) {
  await gateway.kill9();
  await page.getByText("No connection", { exact: true }).first().waitFor();
  const other = await startGateway(t, { store: gateway.store });
  await change(other);
  await other.stop();
  await gateway.start("--listen", `127.0.0.1:${gateway.port}`);
}

export const phone = { viewport: { width: 375, height: 667 }, hasTouch: true, isMobile: true };

export async function assertFillsPhone(page, data) {
  const { height } = await data.boundingBox();
  assert.ok(height > 0.6 * phone.viewport.height, `the data has only ${height} pixels`);
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), phone.viewport.width);
}
