// A captured table that a test can make stale, in a way that no gateway repairs.

import { captureTools } from "./capture.mjs";
import { at, call } from "./http.mjs";
import { until } from "./wait.mjs";

/** Captures a table with the row `{id: 1, price: 1}`. Each operation waits until the gateway shows its result. */
export async function capturedTable(gateway, name) {
  const { sql, capture, drained } = captureTools(gateway);
  const shows = (stale) =>
    until(async () => {
      const { json } = await call(gateway, "GET", at(name));
      return json.capture && json.stale === stale;
    }, `${name} has stale: ${stale}`);

  async function repair(price) {
    await sql(`CREATE TABLE ${name} (id integer PRIMARY KEY, price bigint, secret text); INSERT INTO ${name} VALUES (1, ${price}, 'x')`);
    await capture(name, "--columns", "id,price");
    await drained(name);
    await shows(undefined);
  }

  async function drop() {
    await sql(`DROP TABLE ${name}`);
    await shows(true);
  }

  await repair(1);
  return { drop, repair, remove: () => capture(name, "--remove") };
}
