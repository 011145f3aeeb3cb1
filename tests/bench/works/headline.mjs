// The selection `headline`: the workloads that have a headline goal, with only the programs that this goal needs.

import { works } from "./all.mjs";

const reduced = (work) => ({
  ...work,
  limit: work.headline.of,
  goals: [],
  contenders: (gateways) =>
    work.contenders(gateways).filter(({ label }) => label === work.headline.of || gateways.some(({ name }) => name === label)),
});

export const headlineWorks = works.filter((work) => work.headline).map(reduced);
