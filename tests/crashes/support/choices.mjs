// How much is tried, and what chance picks. The defaults are those of CI; `run` sets the variables.

import { env } from "node:process";

export const amounts = {
  kills: Number(env.CRASH_KILLS ?? 6),
  powerCuts: Number(env.CRASH_POWER_CUTS ?? 6),
  serverKills: Number(env.CRASH_SERVER_KILLS ?? 1),
  pointsOfKind: env.CRASH_POINTS === "all" ? Infinity : Number(env.CRASH_POINTS ?? 1),
  pointsOfLife: env.CRASH_POINTS ? Infinity : 5,
};

export const oneOf = (chance, list) => list[chance.between(0, list.length - 1)];

/** At most `count` of a list: one from each of so many equal parts. */
export function spread(chance, list, count) {
  if (list.length <= count) return list;
  const start = (part) => Math.floor((part * list.length) / count);
  return Array.from({ length: count }, (_, part) => oneOf(chance, list.slice(start(part), start(part + 1))));
}

/** For Disk.cutPower: the restore marker gets as far ahead of the store as it can. */
export const onlyMarkerSurvives = (name) => name === "marker";

/** For Disk.cutPower: of what was not synced nothing survives, half, nearly all, or only the restore marker. */
export function someSurvive(chance) {
  if (chance.chance(0.25)) return onlyMarkerSurvives;
  const share = oneOf(chance, [0, 0.5, 0.97]);
  return () => chance.chance(share);
}
