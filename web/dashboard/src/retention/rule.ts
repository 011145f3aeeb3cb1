// The limits of a rule as people read and write them. What is shown can be typed again, and is the same number then.

import type { Retention } from "@streamld/client";
import { parseDuration } from "../../../client/src/protocol/duration.js";
import { count, dateAndTime, plural } from "../dom/format.js";

/** The largest first. */
export type Units = readonly (readonly [name: string, size: number])[];

export const pieces: Units = [["", 1]];
export const times: Units = [
  ["d", 86_400],
  ["h", 3600],
  ["min", 60],
  ["s", 1],
];
export const sizes: Units = [
  ["GiB", 2 ** 30],
  ["MiB", 2 ** 20],
  ["KiB", 2 ** 10],
  ["B", 1],
];

export function writeAmount(value: number, units: Units): string {
  const [name, size] = units.find(([, size]) => value % size === 0) ?? ["", 1];
  return `${count(value / size)} ${name}`.trim();
}

/** Accepts the gateway's units, and commas between thousands. Returns undefined for any other text. */
export function readAmount(text: string, units: Units): number | undefined {
  const plain = text.trim().replace(/^\d{1,3}(,\d{3})+/, (digits) => digits.replaceAll(",", ""));
  const parse = units === times ? parseDuration : units === sizes ? parseSize : parseCount;
  const value = parse(plain);
  return Number.isSafeInteger(value) ? value : undefined;
}

const parseCount = (text: string) => (/^\d+$/.test(text) ? Number(text) : undefined);

/** KB, MB, GB and TB are powers of 1000. KiB, Ki, K and so on are powers of 1024. */
function parseSize(text: string): number | undefined {
  const [, amount, prefix, suffix] = /^(\d*\.\d+|\d+) *([kmgt])(b|ib?)?$/i.exec(text) ?? [];
  if (!prefix) return parseCount(text.replace(/ *b(ytes?)?$/i, ""));
  const base = suffix?.toLowerCase() === "b" ? 1000 : 1024;
  const bytes = Number(amount) * base ** ("kmgt".indexOf(prefix.toLowerCase()) + 1);
  // Rounding first keeps 1.001KB from becoming 1000.999... and then 1000 bytes.
  return Math.floor(Number(bytes.toFixed(3)));
}

/** Milliseconds: the last year that has four digits. The store takes later times than a `Date` does. */
export const timeMax = Date.UTC(9999, 0);

export const defaultTombstoneAge = 86_400;

export function sentencesOf(rule: Retention, isCaptured: boolean): readonly string[] {
  const said: string[] = [];
  const say = (value: number | undefined, words: (value: number) => string) => {
    if (value !== undefined) said.push(words(value));
  };
  say(rule.count, (many) => `Keeps at most ${plural(many, "event")}.`);
  say(rule.age, (age) => `Keeps each event for ${writeAmount(age, times)}.`);
  say(rule.bytes, (size) => `Keeps at most ${writeAmount(size, sizes)} of payloads.`);
  say(
    rule.expireAfter,
    (rest) => `Deletes the stream after ${writeAmount(rest, times)} without a new event.`,
  );
  say(
    rule.closeAfter,
    (idle) =>
      `Closes the stream as abandoned after ${writeAmount(idle, times)} without a new event.`,
  );
  say(rule.expireAt, (at) => `Deletes the stream on ${dateAndTime(Math.min(at, timeMax) / 1000)}.`);
  if (said.length === 0) return ["Keeps all events."];
  if (said.length === 1 && rule.closeAfter !== undefined) return said; // It deletes nothing.
  said.push(
    rule.guardConsumers
      ? "Keeps events until all consumers have processed them."
      : "Deletes events even if a consumer has not processed them.",
  );
  const tombstones = `tombstones for ${writeAmount(rule.tombstoneAge ?? defaultTombstoneAge, times)}`;
  if (isCaptured)
    said.push(`Never deletes the current rows of the captured table, and keeps ${tombstones}.`);
  else if (rule.keepLatest) said.push(`Keeps the newest event of each key, and ${tombstones}.`);
  if (rule.keepFromSnapshot) said.push("Keeps the newest snapshot and all later events.");
  return said;
}
