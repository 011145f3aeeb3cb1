// The wait for readers to get all that is acknowledged by now.

import { setTimeout as pause } from "node:timers/promises";
import { lookEveryMs, usualPatienceMs } from "./patience.mjs";

/** Fails when none of those that are behind has arrived for `patienceMs`. */
export async function catchUp(readers, patienceMs = usualPatienceMs) {
  const heads = new Map(readers.flatMap(({ ledgers }) => ledgers.map((ledger) => [ledger, ledger.acknowledged])));
  const isOwed = (account) => !account.hasReached(heads.get(account.ledger));
  const visitsBefore = new Map(readers.map((reader) => [reader, reader.visits]));
  let behind = readers;
  for (let waitedMs = 0; ; waitedMs += lookEveryMs) {
    const left = behind.filter((reader) => !reader.hasFailed && reader.accounts.some(isOwed));
    if (left.length === 0) return;
    if (left.length < behind.length) waitedMs = 0;
    behind = left;
    if (waitedMs >= patienceMs) break;
    await pause(lookEveryMs);
  }
  const [reader] = behind;
  const { ledger, cursor, excused } = reader.accounts.find(isOwed);
  throw new Error(
    `${behind.length} readers stay behind, such as ${reader.name} at ${cursor} of ${heads.get(ledger)} in ${ledger.name}; ` +
      `it has asked ${reader.visits - visitsBefore.get(reader)} times meanwhile, its gaps reach ${excused}, and the head is ${ledger.acknowledged} by now`,
  );
}
