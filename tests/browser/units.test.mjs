// engines: sqlite
// builds: release
// load: long
//
// The dashboard reads sizes and durations exactly as the gateway does.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { runToEnd, sharedGateway } from "../support/gateway.mjs";
import { call } from "../support/http.mjs";
import { load } from "./support/sources.mjs";

const { readAmount, sizes, times } = await load("retention/rule.ts");
const { parsePlace } = await load("events/place.ts");

const limits = [
  ["bytes", sizes, ["1500", "7 bytes", "2MB", "2MiB", "2M", "512k", "1.5GB", "2 mb", "1.001KB", ".5Ki", "1TB", "1.5B", "MB", "2XB"]],
  ["age", times, ["90s", "3 m", "1h30m", "1h 30m", "1.5 hours", "2W", "2000ms", "6M", "2 months", "30m1h", "1h1h", "7", "1.5s"]],
];

describe("sizes and durations in the dashboard", () => {
  const gateway = sharedGateway();

  for (const [limit, units, texts] of limits) {
    it(`give the same "${limit}" as streamld retention`, async () => {
      for (const text of texts) {
        const { code } = await runToEnd(["retention", limit, `--${limit}`, text, "--url", gateway.base]);
        const expected = code === 0 ? (await call(gateway, "GET", `/streams/${limit}/retention`)).json[limit] : undefined;

        assert.equal(readAmount(text, units), expected, text);
      }
    });
  }

  it("do not mistake months for minutes in a time", () => {
    const now = new Date(10_000_000);

    assert.deepEqual(parsePlace("1h30m ago", now), { start: 4_600_000, end: 4_600_001 });
    assert.throws(() => parsePlace("2 months ago", now), /Enter a sequence number/);
  });
});
