// The wait for readers to get all that is acknowledged by now.

import { setTimeout as pause } from "node:timers/promises";
import { lookEveryMs, usualPatienceMs } from "./patience.mjs";

/** Fails when none of those that are behind has arrived for `patienceMs`. */
export async function catchUp(readers, patienceMs = usualPatienceMs) {
  const heads = new Map(readers.flatMap(({ ledgers }) => ledgers.map((ledger) => [ledger, ledger.acknowledged])));
  const isOwed = (account) => !account.hasReached(heads.get(account.ledger));
  let behind = readers;
  for (let waitedMs = 0; ; waitedMs += lookEveryMs) {
    const left = behind.filter((reader) => !reader.hasFailed && reader.accounts.some(isOwed));
    if (left.length === 0) return;
    if (left.length < behind.length) waitedMs = 0;
    behind = left;
    if (waitedMs >= patienceMs) break;
    await pause(lookEveryMs);
  }
  const { ledger, cursor } = behind[0].accounts.find(isOwed);
  throw new Error(`${behind.length} readers stay behind, such as ${behind[0].name} at ${cursor} of ${heads.get(ledger)} in ${ledger.name}`);
}
