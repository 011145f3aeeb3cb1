// engines: sqlite
// builds: release
//
// Accounts find what they are there for: by themselves, and behind each kind of reader of a real gateway.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { sharedGateway, startGateway } from "../support/gateway.mjs";
import { at, call, publish } from "../support/http.mjs";
import { Account } from "./account.mjs";
import { catchUp } from "./catch_up.mjs";
import { Findings } from "./findings.mjs";
import { Ledger } from "./ledger.mjs";
import { emptyTally, Reader } from "./reader.mjs";
import { kinds } from "./reader_kinds.mjs";

/** Six events, of which the even ones have the key "red" and the others none. */
function sixEvents(name, options) {
  const ledger = new Ledger(name, { between: (least) => least }, { textBytes: [5, 5], ...options });
  for (let sequence = 1; sequence <= 6; sequence += 1) ledger.offer({ hasKey: sequence % 2 === 0 });
  ledger.acknowledged = 6;
  return ledger;
}

async function publishAll(gateway, ledger, change = (payload) => payload) {
  for (let sequence = 1; sequence <= ledger.offered; sequence += 1) {
    const { key, payload } = ledger.event(sequence);
    await publish(gateway, ledger.name, change(payload), { query: key ? `?key=${key}` : "" });
  }
}

describe("an account", () => {
  const gap = (horizon, reason) => (account) => account.gap(horizon, reason);
  const position = (cursor) => (account) => account.position(cursor);
  const changed = (sequence, change) => (account) => account.event({ ...account.ledger.event(sequence), ...change });

  for (const [name, { key, trim = 0, kept }, steps, expected] of [
    ["takes dense events", {}, [1, 2, position(2), 3], []],
    ["takes the events of its key", { key: "red" }, [2, position(3), 4], []],
    ["takes a gap that a trim explains", { trim: 3 }, [1, gap(3), 4], []],
    ["takes a gap that a rule explains", { kept: 2 }, [gap(4), 5], []],
    ["finds a hole", {}, [1, 3], ["lost"]],
    ["finds a hole among the events of its key", { key: "red" }, [2, 6], ["lost"]],
    ["finds a trim that was not told", { trim: 3 }, [1, 4], ["lost"]],
    ["finds a hole behind a gap", { trim: 3 }, [gap(2), 4], ["lost"]],
    ["finds a position that passes an event", { key: "red" }, [position(2)], ["lost"]],
    ["finds a position that goes back", {}, [1, 2, position(1)], ["wrong"]],
    ["finds a repeat", {}, [1, 2, 2], ["repeated"]],
    ["finds a swap", {}, [2, 1], ["lost", "repeated"]],
    ["finds another payload", {}, [changed(1, { payload: null })], ["wrong"]],
    ["finds another key", {}, [changed(1, { key: "red" })], ["wrong"]],
    ["finds an event that its filter excludes", { key: "red" }, [1], ["wrong"]],
    ["finds an event that nobody published", {}, [changed(1, { sequence: 7 })], ["wrong"]],
    ["finds a gap beyond the trim", { trim: 3 }, [gap(4)], ["unexplained gap"]],
    ["finds a gap beyond the rule", { kept: 2 }, [gap(5)], ["unexplained gap"]],
    ["finds a gap where nothing was missed", { trim: 1 }, [1, gap(1)], ["unexplained gap"]],
    ["finds a gap for another reason", { trim: 3 }, [gap(3, "epoch")], ["unexplained gap"]],
  ]) {
    test(name, () => {
      const ledger = sixEvents("orders", { kept });
      ledger.allowTrim(trim);
      const found = [];
      const account = new Account(ledger, { key, report: (kind) => found.push(kind), tally: emptyTally() });
      for (const step of steps) (typeof step === "number" ? changed(step, {}) : step)(account);
      assert.deepEqual(found, expected);
    });
  }
});

describe("a reader finds a trim, a payload and a missing end that the ledger does not have", () => {
  const gateway = sharedGateway({ args: ["--durable-streams", "/ds"] });

  for (const [index, kind] of kinds.entries()) {
    test(kind.name, async (t) => {
      const ledger = sixEvents(`kind${index}.0`);
      await publishAll(gateway, ledger, (payload) => (payload.sequence === 4 ? { ...payload, text: "other" } : payload));
      assert.equal((await call(gateway, "DELETE", at(ledger.name, "/events?through=2"))).status, 200);

      const findings = new Findings();
      const filters = { match: kind.hasPattern ? `kind${index}.*` : undefined, key: kind.hasKey ? "red" : undefined };
      const reader = new Reader({
        name: "it",
        kind,
        port: gateway.port,
        ledgers: [ledger],
        ...filters,
        restMs: () => 10,
        findings,
        tally: emptyTally(),
      });
      t.after(() => reader.leave());
      reader.join();
      await catchUp([reader]);
      assert.deepEqual(findings.counts, { "unexplained gap": 1, wrong: 1 }, findings.texts.join("\n"));

      ledger.acknowledged = ledger.offer({ hasKey: true }).sequence;
      await assert.rejects(catchUp([reader], 0), /stay behind, such as it at 6 of 7/);
    });
  }
});

test("a reader returns at once behind a gap, before a rule can move the horizon again", async (t) => {
  const gateway = await startGateway(t);
  const ledger = sixEvents("orders");
  await publishAll(gateway, ledger);
  ledger.allowTrim(2);
  assert.equal((await call(gateway, "DELETE", at(ledger.name, "/events?through=2"))).status, 200);
  const kind = kinds.find(({ name }) => name === "SSE");
  const findings = new Findings();
  const reader = new Reader({ name: "it", kind, port: gateway.port, ledgers: [ledger], restMs: () => 3_600_000, findings, tally: emptyTally() });
  t.after(() => reader.leave());

  reader.join();
  await catchUp([reader]);

  assert.deepEqual({ gaps: reader.tally.gaps, events: reader.tally.events, found: findings.texts }, { gaps: 1, events: 4, found: [] });
});
