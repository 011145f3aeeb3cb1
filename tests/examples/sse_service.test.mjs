// engines: sqlite postgres
// builds: release
// extended: postgres
// tools: proxies
// load: light
//
// docs/guides/sse-service.md, with its service behind nginx. The library's reconnection delays take real time.

import assert from "node:assert/strict";
import { copyFile } from "node:fs/promises";
import { describe, test } from "node:test";
import { fileURLToPath } from "node:url";
import { program } from "../support/gateway.mjs";
import { openManualPage } from "../support/manual_page.mjs";
import { assertExcerpts, namedBlock } from "../support/named_block.mjs";
import { usesPostgres } from "../support/postgres.mjs";
import { preparedDatabase } from "../support/prepared_database.mjs";
import { plainNginx, shippedNginx } from "../support/proxies.mjs";
import { until } from "../support/wait.mjs";

const path = "docs/guides/sse-service.md";
const modules = fileURLToPath(new URL("../node_modules", import.meta.url));
const range = (first, last) => Array.from({ length: last - first + 1 }, (_, index) => first + index);

/** Runs the guide, which leaves the service running behind a proxy, with events 1 and 2 handled. */
async function runGuide(t, startProxy = (gateway) => shippedNginx(t, [gateway])) {
  const guide = await openManualPage(t, path, { replace: { "shop.token > tokens": "shop.token admin.token > tokens" } });
  const database = usesPostgres ? await preparedDatabase(program) : undefined;
  t.after(() => database?.drop());
  const proxy = await startProxy({ port: new URL(guide.url()).port });
  await guide.shell(`
    ln -s '${modules}' node_modules
    streamld token make --admin --publish '*' --subscribe '*' > admin.token
    STREAMLD_STORE='${database?.url ?? "streamld.db"}' STREAMLD_URL=${proxy.base} STREAMLD_DRAIN=1s`);
  await copyFile(new URL("sse_service.mjs", import.meta.url), `${guide.dir}/sse_service.mjs`);
  await guide.run();

  const prints = (pattern) => until(() => pattern.exec(guide.output("service")), `the service prints ${pattern}`);
  const query = (sql) => guide.shell(`sqlite3 -cmd '.timeout 5000' totals.db "${sql}"`);
  return {
    guide,
    proxy,
    prints,
    startGateway: () => guide.start("gateway", "streamld serve --tokens tokens"),
    startService: (token = "$(cut -d ' ' -f 1 service.token)") =>
      guide.start("service", `set +e; STREAMLD_TOKEN=${token} node sse_service.mjs; echo "exit status $?"`),
    exitStatus: async () => Number((await prints(/exit status (\d+)/))[1]),
    /** Event N adds 1 to customer N, so the totals show how often each event was handled. */
    publish: (first, last) =>
      guide.shell(`seq -f '{"customer":"%g","amount":1}' ${first} ${last} | streamld publish orders --ndjson --token-file shop.token`),
    administer: (method, resource) =>
      guide.shell(`curl -f -X ${method} -H "Authorization: Bearer $(cut -d ' ' -f 1 admin.token)" "$STREAMLD_URL/streams/${resource}"`),
    async assertHandledOnce(numbers) {
      const totals = await query("SELECT customer, amount FROM total ORDER BY CAST(customer AS INTEGER)");
      assert.deepEqual(totals.trim().split("\n"), ["ada|42", ...numbers.map((n) => `${n}|1`)]);
    },
  };
}

describe("the guide to a service that consumes SSE", { concurrency: 3 }, () => {
  test("the guide has excerpts of the service's source", () => assertExcerpts(path, "tests/examples"));

  test("the service works with the guide's settings for a proxy, and its token suffices for the doctor", async (t) => {
    const { guide, proxy, prints, publish } = await runGuide(t);
    await guide.start("gateway", `streamld serve --tokens tokens --public-url ${proxy.base} --trusted-proxy 127.0.0.1`);
    await publish(3, 3);
    await prints(/handled event 3\n/);
    await guide.shell(`streamld doctor ${proxy.base} --token-file service.token`);
  });

  test("the service handles each event once, although it and the gateway are killed and restarted", async (t) => {
    const { guide, prints, publish, startGateway, startService, assertHandledOnce } = await runGuide(t);
    await publish(3, 300);
    await prints(/handled event 10\n/);
    await guide.stop("service");
    await publish(301, 310);
    await startService();
    await prints(/handled event 310\n/);

    for (const [signal, sequence] of [
      ["SIGKILL", 311],
      ["SIGTERM", 312],
    ]) {
      await guide.stop("gateway", signal);
      await startGateway();
      await publish(sequence, sequence);
      await prints(new RegExp(`handled event ${sequence}\n`));
    }

    await guide.stop("service");
    await guide.stop("gateway");
    await startService();
    await prints(/reconnecting/);
    await startGateway();
    await publish(313, 313);
    await prints(/handled event 313\n/);
    await assertHandledOnce(range(3, 313));
  });

  test("a trim stops the service with status 3, and the guide's steps let it continue", async (t) => {
    const { guide, prints, publish, administer, startService, exitStatus, assertHandledOnce } = await runGuide(t);
    await guide.stop("service");
    await publish(3, 9);
    await administer("DELETE", "orders/events?through=7");
    await startService();
    assert.equal(await exitStatus(), 3);
    await assertHandledOnce([]);

    const [, epoch] = await prints(/^409 .*"oldestAvailable":8,"head":9,"epoch":"(\w+)","reason":"trimmed"/m);
    await guide.shell(namedBlock(path, "continue").replace("56025f6640fd8636", epoch));
    await startService();
    await prints(/handled event 9\n/);
    await assertHandledOnce([8, 9]);
  });

  test("a restore stops the service with status 3, whether or not it was running", async (t) => {
    const { guide, prints, publish, startGateway, startService, exitStatus, assertHandledOnce } = await runGuide(t);
    await startService();
    await publish(3, 3);
    await prints(/handled event 3\n/);
    await guide.stop("gateway", "SIGTERM");
    await guide.shell('streamld restore "$STREAMLD_STORE"');
    await startGateway();
    await publish(4, 4);
    assert.equal(await exitStatus(), 3);
    await prints(/^409 .*"reason":"epoch"/m);

    await startService();
    assert.equal(await exitStatus(), 3);
    await assertHandledOnce([3]);
  });

  test("a gap during a response stops the service with status 3", async (t) => {
    const { prints, publish, administer, startService, exitStatus } = await runGuide(t);
    await startService();
    await publish(3, 3);
    await prints(/handled event 3\n/);
    await administer("DELETE", "orders");
    assert.equal(await exitStatus(), 3);
    await prints(/^409 .*"GapSignal"/m);
  });

  test("the service subscribes again after a proxy's 502", async (t) => {
    const { guide, prints, publish, startGateway, assertHandledOnce } = await runGuide(t, (gateway) => plainNginx(t, gateway));
    await guide.stop("gateway");
    await prints(/^502 /m);
    await startGateway();
    await publish(3, 3);
    await prints(/handled event 3\n/);
    await assertHandledOnce([3]);
  });

  test("the service exits with status 1 if its token is refused or an event fails, and skips nothing", async (t) => {
    const { guide, prints, startService, exitStatus, assertHandledOnce } = await runGuide(t);
    await startService("wrong");
    assert.equal(await exitStatus(), 1);
    await prints(/^401 /m);

    await guide.shell(`streamld publish orders --token-file shop.token '{"customer":"3","amount":null}' '{"customer":"4","amount":1}'`);
    await startService();
    assert.equal(await exitStatus(), 1);
    await prints(/NOT NULL/);
    await assertHandledOnce([]);
  });

  for (const [ending, method, resource, status] of [
    ["closed", "POST", "orders/events?close=true", 0],
    ["abandoned", "PUT", "orders/lease?ttl=1", 3],
  ]) {
    test(`the service handles all events of a stream that is ${ending}, and exits with status ${status}`, async (t) => {
      const { guide, publish, administer, startService, exitStatus, assertHandledOnce } = await runGuide(t);
      await guide.stop("service");
      await publish(3, 4);
      await administer(method, resource);
      for (let run = 1; run <= 2; run += 1) {
        await startService();
        assert.equal(await exitStatus(), status);
      }
      await assertHandledOnce([3, 4]);
    });
  }
});
