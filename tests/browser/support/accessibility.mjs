// Checks a page with axe. The page must be opened with `bypassCSP: true`.

import assert from "node:assert/strict";
import { createRequire } from "node:module";

const axe = createRequire(import.meta.url).resolve("axe-core/axe.min.js");

/** `rules`: all by default. */
export async function assertAccessible(page, view, rules) {
  if (!(await page.evaluate(() => "axe" in window))) await page.addScriptTag({ path: axe });
  const look = (runOnly) => window.axe.run(runOnly ? { runOnly } : {});
  const { violations, passes } = await page.evaluate(look, rules);
  assert.ok(passes.length >= (rules?.length ?? 20), `${view}: axe has looked`);
  const faults = violations.map(({ id, nodes }) => `${id}: ${nodes.map(({ html }) => html).join(" ")}`);
  assert.deepEqual(faults, [], view);
}
