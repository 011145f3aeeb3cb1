// Whether streamld does what the project wants of it. A goal is {atLeast, of}, a ratio to another program, or {atMost},
// a value. It is about the entries' figure unless it names another `member`. The median of the rounds decides.
// A goal that names a `variant` applies only to that variant.

import { baseline, labelled, ours, ratiosOf, valuesOf } from "./rounds.mjs";

export const noWorse = { atLeast: 0.95, of: baseline };

const units = { p50: "us (p50)", p99: "us (p99)", reads: "reads of the store" };

function verdict(work, rounds, label, { member = "figure", atLeast, of, atMost }) {
  if (of) {
    const measured = ratiosOf(work, rounds, label, member, of);
    const goal = `at least ${atLeast} of ${of}${member === "cpu" ? ", by CPU" : ""}`;
    return { goal, measured, isMet: measured && measured.median >= atLeast };
  }
  const measured = valuesOf(rounds, label, member);
  const goal = `at most ${atMost.toLocaleString("en-US")} ${units[member] ?? work.unit}`;
  return { goal, measured, isMet: measured && measured.median <= atMost };
}

/** A verdict for each goal and variant; `isMet` is null where a program that it needs has not run. */
export function judge(work, rounds) {
  const entries = labelled(rounds).filter(({ program }) => program === ours);
  const goals = [work.headline ?? [], work.goals ?? []].flat();
  return (entries.length > 0 ? entries : [{ label: ours }]).flatMap(({ label, variant }) =>
    goals
      .filter((goal) => !variant || (goal.variant ?? variant) === variant)
      .map((goal) => ({ work: variant ? `${work.name}, ${variant}` : work.name, ...verdict(work, rounds, label, goal) })),
  );
}
