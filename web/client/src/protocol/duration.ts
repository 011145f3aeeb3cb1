// Durations in the syntax of the gateway (gateway/base/units.cpp): "90s", "1.5 hours", "1h30m".

/** In descending order, with their length in milliseconds. */
const units: readonly (readonly [RegExp, number])[] = [
  [/^w(eeks?)?$/i, 604_800_000],
  [/^d(ays?)?$/i, 86_400_000],
  [/^h(rs?|ours?)?$/i, 3_600_000],
  [/^m(ins?|inutes?)?$/i, 60_000],
  [/^s(ecs?|econds?)?$/i, 1000],
  [/^m(s|sec|illiseconds?)$/i, 1],
];

/** Returns the duration in seconds, or undefined if the text is not a duration. */
export function parseDuration(text: string): number | undefined {
  let total = 0;
  let previous = Infinity;
  const separated = text.trim().replace(/([a-z]) *(?=\d)/gi, "$1\0");
  for (const part of separated.split("\0")) {
    const [, amount, name = ""] = /^(\d*\.\d+|\d+) *(\w+)$/.exec(part) ?? [];
    const length = units.find(([pattern]) => pattern.test(name))?.[1];
    // "6M" might mean six months.
    if (!length || length >= previous || name === "M") return undefined;
    previous = length;
    total += Math.round(Number(amount) * length);
  }
  return total / 1000;
}
