// engines: sqlite postgres
// builds: broad asan
//
// Settings and entries of --revocations that cannot do what their author meant.

import assert from "node:assert/strict";
import { test } from "node:test";
import { as, dateIn } from "../../support/credentials.mjs";
import { startGateway } from "../../support/gateway.mjs";
import { at, call, publish } from "../../support/http.mjs";
import { metric } from "../../support/metrics.mjs";
import { logs, ready } from "../../support/mirrors.mjs";
import { ruleOf, setRule } from "../../support/retention.mjs";
import { accepts, asUser, loginArgs, rejects, revoke, startRevokingGateway, statusOf } from "../../support/revocations.mjs";
import { until } from "../../support/wait.mjs";

const problemsOf = async (gateway) => JSON.stringify((await call(gateway, "GET", "/streamld/status")).json.problems);
const lists = (gateway, pattern) => until(async () => pattern.test(await problemsOf(gateway)), `the problems ${pattern}`);
const none = /^\[\]$/;

test("a new installation has only a warning in its log, and an invalid entry is listed until it is corrected", async (t) => {
  const gateway = await startRevokingGateway(t);
  await ready(gateway);
  await logs(gateway, /the stream 'revocations' does not exist/);
  await lists(gateway, none);
  assert.equal(await metric(gateway, "streamld_revocations_up"), 1);

  for (const [entry, cause] of [
    [{ issuedBefore: Date.now() }, "in milliseconds"],
    [{ issuedBefore: "100" }, "not a JSON number"],
    [{ issued_before: 100 }, "misspelled"],
  ]) {
    const sequence = await revoke(gateway, "user-7", entry);
    await lists(gateway, new RegExp(`revocation-invalid.*event ${sequence} .*${cause}.*Unix seconds`));
    assert.doesNotMatch(await problemsOf(gateway), /user-7/);
    assert.equal(await statusOf(gateway, asUser("user-7", dateIn(0))), 401);
  }
  await revoke(gateway, "user-7", {});
  await lists(gateway, none);

  const keyless = await publish(gateway, "revocations", { sub: "user-8" });
  await lists(gateway, /has no key.*--keep-latest/);
  await call(gateway, "DELETE", at("revocations", `/events?through=${keyless}&keep-latest=true`));
  await lists(gateway, none);
  assert.equal(await statusOf(gateway, asUser("user-7")), 401);

  await publish(gateway, "revocations", {}, { query: "?key=user-9&close=true" });
  await lists(gateway, /revocations-misconfigured.*is closed/);
});

test("an entry rejects tokens whose `iat` is in milliseconds or in the distant future", async (t) => {
  const gateway = await startRevokingGateway(t);
  const tokens = [Date.now(), Date.now() * 1000, dateIn(365 * 86_400)].map((iat) => asUser("user-7", iat));
  for (const token of tokens) await accepts(gateway, token);

  await revoke(gateway, "user-7", { issuedBefore: dateIn(1) });

  for (const token of tokens) await rejects(gateway, token);
  assert.equal(await statusOf(gateway, asUser("user-7", dateIn(1) * 1000)), 200);
});

test("a setting that rejects nobody is listed, and the gateway starts", async (t) => {
  const empty = await startGateway(t, { shell: "export STREAMLD_REVOCATIONS=;", args: loginArgs(t) });
  await lists(Object.assign(empty, { headers: as("operator") }), /"warning".*STREAMLD_REVOCATIONS is empty/);
  await lists(await startGateway(t, { args: ["--revocations", "revocations"] }), /"warning".*rejects nobody/);
});

test("a configured rule replaces the default, and a rule without its intended effect is listed", async (t) => {
  const gateway = await startRevokingGateway(t);
  const has = (check) => until(async () => check(await ruleOf(gateway, "revocations")), `the rule ${check}`);
  await has(({ age }) => age === 86_400);
  await gateway.stop();

  await gateway.start("--retention", "revocations?count=5");
  await has(({ age, count }) => !age && count === 5);
  await lists(gateway, none);

  await setRule(gateway, "revocations", { count: 9 });
  await lists(gateway, /overrides the --retention/);
  await setRule(gateway, "revocations", { expireAfter: 3600 });
  await lists(gateway, /cannot delete or close their stream/);
});
