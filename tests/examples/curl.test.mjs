// engine: sqlite
// curl.md, read as a script: each `sh` block is run as it is printed, and the block below it is what it must print.
// One marked `follow` goes on while the next ones run; `followed` is what it prints then.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { startGateway } from "../integration/support/gateway.mjs";
import { subscriptionCount } from "../integration/support/http.mjs";
import { run } from "../integration/support/process.mjs";
import { until } from "../integration/support/wait.mjs";
import { follow } from "./support/follow.mjs";

const document = await readFile(new URL("curl.md", import.meta.url), "utf8");
const blocks = [...document.matchAll(/^```(\w+) ?(\w*)\n(.*?)^```$/gms)].map(([, language, mark, text]) => ({ language, mark, text }));

/** What differs from run to run: the clock, the identity of the log, a pattern's position, the jittered time to return. */
const settled = (output) =>
  output
    .replace(/"(createdAt|createdAtMs)":\d+/g, '"$1":0')
    .replace(/"epoch":"[0-9a-f]{16}"/g, '"epoch":""')
    .replace(/"next":"[^"]+"/g, '"next":""')
    .replace(/^retry: \d+/gm, "retry: 0")
    .trim();

test("curl.md prints what it says", async (t) => {
  const gateway = await startGateway(t);
  const readers = (count) => until(async () => (await subscriptionCount(gateway, "shop")) === count, `${count} readers`);
  let following;

  async function assertPrints(text) {
    const expected = settled(text);
    await until(() => settled(following.output()).length >= expected.length, `it prints\n${text}`);
    assert.equal(settled(following.output()), expected);
    following.stop();
    await readers(0);
  }

  for (const [i, { language, mark, text }] of blocks.entries()) {
    const next = blocks[i + 1];
    const command = text.replaceAll("http://127.0.0.1:8080", gateway.base);
    if (mark === "followed") {
      await assertPrints(text);
    } else if (mark === "follow") {
      following = follow(t, command);
      if (next.language === "sh") await readers(1);
      else await assertPrints(next.text);
    } else if (language === "sh") {
      const { code, stdout, stderr } = await run("bash", ["-euo", "pipefail", "-c", command]);
      assert.equal(code, 0, `${command}\n${stderr}`);
      assert.equal(settled(stdout), settled(next.text), command);
    }
  }
  assert.ok(blocks.length > 20, "the blocks were found");
});
