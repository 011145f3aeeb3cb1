// Every view and dialog of the dashboard: its address, the steps that open it, and a text that shows it has loaded.

const press = (page, name) => page.getByRole("button", { name, exact: true }).click();
const openFirstRow = async (page) => {
  await page.locator(".grid__body .grid__row").first().waitFor();
  await page.getByRole("grid").press("ArrowDown");
  await page.getByRole("grid").press("Enter");
};
const orders = "#/streams/orders.eu";

export const shopViews = {
  overview: { hash: "#/overview", shows: "payments" },
  "overview-rankings": {
    hash: "#/overview",
    open: (page) => page.getByRole("link", { name: "push-sender" }).scrollIntoViewIfNeeded(),
    shows: "push-sender",
  },
  streams: { hash: "#/streams?order=head", shows: "inventory.changes" },
  subscribers: { hash: "#/readers", shows: "subscribers on this gateway" },
  subscriber: { hash: "#/readers", open: openFirstRow, shows: "Client address" },
  activity: { hash: "#/activity", shows: "Subscribers by transport" },
  events: { hash: orders, shows: "totalCents" },
  event: { hash: `${orders}?at=18421`, shows: "Stored at" },
  "events-not-found": { hash: "#/streams/shipments?find=refunded", shows: "No payload contains" },
  rows: { hash: `${orders}/rows`, shows: "Live" },
  "pattern-chart": { hash: "#/streams/*/chart?field=none&by=stream", shows: "· max" },
  chart: { hash: `${orders}/chart`, shows: "· max" },
  publish: { hash: orders, open: (page) => press(page, "Publish"), shows: "Payload (JSON)" },
  consumers: { hash: `${orders}/consumers`, shows: "Stalled" },
  consumer: { hash: `${orders}/consumers`, open: openFirstRow, shows: "Resume at event" },
  "consumers-empty": { hash: "#/streams/llm.responses.7f3a9c/consumers", shows: "No visible consumers" },
  "stream-subscribers": { hash: `${orders}/readers`, shows: "subscribers on this gateway" },
  schema: { hash: `${orders}/schema`, shows: "Violations" },
  "schema-empty": { hash: "#/streams/payments/schema", shows: "No schema" },
  retention: { hash: `${orders}/retention`, shows: "Inherited from" },
  "retention-preview": {
    hash: `${orders}/retention`,
    async open(page) {
      await page.getByLabel("Maximum events").fill("50,000");
      await press(page, "Preview");
      await page.getByRole("button", { name: "Save rule" }).scrollIntoViewIfNeeded();
    },
    shows: "Save rule",
  },
  download: { hash: `${orders}/range`, shows: "NDJSON" },
  "trim-preview": {
    hash: `${orders}/range`,
    async open(page) {
      await page.getByLabel("Delete through event").fill("12000");
      await press(page, "Preview");
      await page.getByRole("button", { name: "permanently" }).scrollIntoViewIfNeeded();
    },
    shows: "would lose",
  },
  // Last, because the chart stays open.
  "events-over-time": { hash: orders, open: (page) => page.getByText("Events over time").click(), shows: "in the last hour" },
};

export const emptyViews = { "overview-empty": { hash: "#/overview", shows: "No streams yet" } };

/** For a gateway that requires a token. `token` may only publish. */
export const tokenViews = (token) => ({
  "sign-in": { hash: "#/overview", shows: "This gateway requires a token" },
  "overview-forbidden": {
    hash: "#/overview",
    async open(page) {
      await page.getByLabel("Token").fill(token);
      await press(page, "Sign in");
    },
    shows: "subscribe permission",
  },
});
