// What the rounds of a work say together. A round is a list of entries, each with its `program`, its `variant` if it is
// one of several, and a `label` made of both.

/** The programs that are builds of streamld: this one, and that of --against. */
export const ours = "streamld";
export const baseline = "baseline";

export function spread(values) {
  const each = values.filter((value) => Number.isFinite(value));
  if (each.length === 0) return null;
  const sorted = [...each].sort((a, b) => a - b);
  const middle = sorted.length / 2;
  const median = (sorted[Math.ceil(middle) - 1] + sorted[Math.floor(middle)]) / 2;
  return { median, min: sorted[0], max: sorted.at(-1), each };
}

const entryOf = (round, label) => round.find((entry) => entry.label === label);

/** The last entry of each label. */
export const labelled = (rounds) => [...new Map(rounds.flat().map((entry) => [entry.label, entry])).values()];

export const valuesOf = (rounds, label, member) => spread(rounds.map((round) => entryOf(round, label)?.[member]));

/** Taken within a round, where both saw the same machine; above 1 when `label` does better than `program`. */
export const ratiosOf = (work, rounds, label, member, program) =>
  spread(
    rounds.map((round) => {
      const own = entryOf(round, label);
      const other = round.find((entry) => entry.program === program && (!entry.variant || entry.variant === own?.variant));
      const ratio = own?.[member] / other?.[member];
      return work.isBetterLow || member !== "figure" ? 1 / ratio : ratio;
    }),
  );

export const summarise = (work, rounds) =>
  labelled(rounds).map(({ label, program, note }) => {
    const of = (member) => valuesOf(rounds, label, member);
    const compared = (member, other) => (member === "cpu" && work.isBetterLow ? null : ratiosOf(work, rounds, label, member, other));
    return {
      work: work.name,
      title: work.title,
      unit: work.unit,
      label,
      program,
      isLimit: program === work.limit,
      figure: of("figure"),
      ratio: compared("figure", work.limit),
      cpu: of("cpu"),
      cpuRatio: compared("cpu", work.limit),
      baselineRatio: compared("figure", baseline),
      baselineCpuRatio: compared("cpu", baseline),
      p50: of("p50"),
      p99: of("p99"),
      stolen: of("stolen"),
      loadCores: spread(rounds.map((round) => entryOf(round, label)?.report?.load_cores)),
      note,
    };
  });
