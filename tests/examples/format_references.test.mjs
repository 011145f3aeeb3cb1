// engine: sqlite
// Runs the reference pages for JSON-LD, Durable Streams and CloudEvents.

import { test } from "node:test";
import { openManualPage } from "./support/manual_page.mjs";

for (const name of ["json-ld", "durable-streams", "cloudevents"]) {
  test(`the examples in ${name}.md print what the page shows`, async (t) => {
    const page = await openManualPage(t, `docs/reference/${name}.md`);
    await page.run();
  });
}
