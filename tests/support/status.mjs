// The problems that a gateway lists at /streamld/status.

import { call } from "./http.mjs";
import { until } from "./wait.mjs";

export const problemsOf = async (gateway, headers) => (await call(gateway, "GET", "/streamld/status", { headers })).json.problems;

/** Waits until a problem of this type has a matching description, and returns it. */
export async function listedProblem(gateway, type, description = /./) {
  let problems = [];
  async function find() {
    problems = await problemsOf(gateway);
    return problems.find((each) => each.type === type && description.test(each.description));
  }
  return until(find, `the problem ${type} ${description}`, 120).catch((error) => {
    throw new Error(`${error.message}; the gateway lists ${JSON.stringify(problems)}`);
  });
}

export const untilHealthy = (gateway) => until(async () => (await problemsOf(gateway)).length === 0, "no problem");
