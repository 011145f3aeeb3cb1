// Choices by a seeded generator (support/random.mjs).

import { generator } from "../support/random.mjs";

/** A generator of its own, whose numbers do not depend on when others draw theirs. */
export const fork = (random) => generator(random.between(0, 2 ** 32 - 1));

export const pick = (random, items) => items[random.between(0, items.length - 1)];

/** Each item as often as its `share` says, to pick from. */
export const byShare = (items) => items.flatMap((item) => Array(item.share).fill(item));

export function shuffled(random, items) {
  const left = [...items];
  return items.map(() => left.splice(random.between(0, left.length - 1), 1)[0]);
}
