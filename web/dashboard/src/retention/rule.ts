// The limits of a rule as people read and write them. What is shown can be typed again, and is the same number then.

import type { Retention } from "@streamld/client";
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

/** Undefined where it is none. Nothing is guessed, since a rule removes events: `1,5 h` and `3 m` are refused. */
export function readAmount(text: string, units: Units): number | undefined {
  const [, digits, unit] =
    /^(\d+|\d{1,3}(?:,\d{3})+) *([a-z]*)$/.exec(text.trim().toLowerCase()) ?? [];
  const [, size] = units.find(([name]) => name.toLowerCase() === unit) ?? [];
  const value = Number(digits?.replaceAll(",", "")) * Number(size);
  return Number.isSafeInteger(value) ? value : undefined;
}

/** Milliseconds: the last year that has four digits. The store takes later times than a `Date` does. */
export const timeMax = Date.UTC(9999, 0);

export function sentencesOf(rule: Retention): readonly string[] {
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
  say(rule.expireAt, (at) => `Deletes the stream on ${dateAndTime(Math.min(at, timeMax) / 1000)}.`);
  if (said.length === 0) return ["Keeps all events."];
  return rule.guardConsumers
    ? [...said, "Keeps events until all consumers have processed them."]
    : said;
}
