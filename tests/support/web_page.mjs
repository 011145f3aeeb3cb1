// Assertions about what a web page from a guide displays.

import { until } from "./wait.mjs";

/** Waits until the elements that match `selector` have exactly these texts. */
export async function shows(page, selector, ...texts) {
  let actual;
  const matches = async () => {
    // Reading fails while the page reloads, so try again.
    actual = await page.locator(selector).allTextContents().then(JSON.stringify, String);
    return actual === JSON.stringify(texts.map(String));
  };
  await until(matches, selector).catch((cause) => {
    throw new Error(`${selector} shows ${actual}, not ${JSON.stringify(texts)}`, { cause });
  });
}
