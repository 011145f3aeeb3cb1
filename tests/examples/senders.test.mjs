// engines: sqlite
// builds: release
// tools: jq syslog
//
// The senders of docs/guides/senders.md deliver their events with the page's own settings.

import assert from "node:assert/strict";
import { appendFile, readFile, writeFile } from "node:fs/promises";
import { test } from "node:test";
import { readAll } from "../support/http.mjs";
import { openManualPage } from "../support/manual_page.mjs";
import { needsCommand } from "../support/tools.mjs";
import { reachesHead } from "../support/upload.mjs";

const syslogNg = "/usr/sbin/syslog-ng";
const lines = Array.from({ length: 1000 }, (_, n) => (n === 50 ? "invalid user Ren\xe9" : `session ${n} opened`));
const inLatin1 = (part) => Buffer.from(`${part.join("\n")}\n`, "latin1");

async function openPage(t) {
  const page = await openManualPage(t, "docs/guides/senders.md", { replace: { "/var/log/app.log": "app.log" } });
  await page.run();
  return page;
}

test("Python's handler stores the record's name, level and message, and also works without the subclass", async (t) => {
  const page = await openPage(t);

  await page.shell("python3 shop.py");
  const record = await (await fetch(`${page.url()}/streams/app/events/1`)).json();
  assert.deepEqual(record.payload, { name: "shop", level: "ERROR", message: "no tea & no café" });

  await page.shell("sed 's/(Handler(/(logging.handlers.HTTPHandler(/' shop.py | python3");

  const { payload } = await (await fetch(`${page.url()}/streams/app/events/2`)).json();
  assert.deepEqual([payload.levelname, payload.msg, payload.args], ["ERROR", "no %s & no café", "('tea',)"]);
});

const asPlainLines = (config) => config.replace("/events", "/events?each=line").replace(/ *headers.*\n *body.*\n/, "");

for (const [format, edit, messageOf, replacement] of [
  ["JSON", (config) => config, (payload) => payload.MESSAGE, "\\xe9"],
  ["plain lines", asPlainLines, (payload) => payload, "\ufffd"],
])
  test(`syslog-ng delivers each line once as ${format}, across a restart of the gateway`, { skip: needsCommand(syslogNg, "-V") }, async (t) => {
    const page = await openPage(t);
    const gateway = { port: Number(new URL(page.url()).port) };
    const config = edit(await readFile(`${page.dir}/streamld.conf`, "utf8"));
    await writeFile(`${page.dir}/syslog-ng.conf`, `@version: 3.38\n${config}`);
    await writeFile(`${page.dir}/app.log`, inLatin1(lines.slice(0, 600)));
    await page.start("syslog-ng", `${syslogNg} -F --no-caps -f $PWD/syslog-ng.conf -R $PWD/state -p $PWD/pid -c $PWD/control`);
    await reachesHead(gateway, "logs", 600);

    await page.stop("gateway", "SIGTERM");
    await appendFile(`${page.dir}/app.log`, inLatin1(lines.slice(600)));
    await page.start("gateway", "streamld serve");

    await reachesHead(gateway, "logs", 1000);
    const messages = (await readAll(gateway, "logs")).map(({ payload }) => messageOf(payload));
    assert.deepEqual(
      messages,
      lines.map((line) => line.replace("\xe9", replacement)),
    );
  });
