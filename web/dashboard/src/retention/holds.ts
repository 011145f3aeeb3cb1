// The consumers that keep a retention rule from deleting events.

import { repeat } from "../dom/schedule.js";
import type { LaggingConsumer } from "../gateway/commands.js";
import { readJson } from "../gateway/rest.js";
import { statusPath } from "../gateway/session.js";
import { refreshPause } from "../gateway/stream_info.js";
import { type Problem, problemList } from "../overview/problem_list.js";

/** The status names only one stream for the consumer of a pattern, so every matching stream whose rule waits shows it. */
export function currentHolds(
  stream: string,
  isGuarded: () => boolean,
  signal: AbortSignal,
): HTMLElement {
  const list = problemList();
  const concernsStream = ({ type, match, stream: held }: Problem) =>
    type === "retention-held" &&
    (held === stream || (!!match && isGuarded() && covers(match, stream)));
  const refresh = async () => {
    const status = await readJson<{ problems: Problem[] }>(statusPath, signal);
    list.show(status.problems.filter(concernsStream));
  };
  void repeat(refresh, refreshPause, signal);
  return list.element;
}

/** The same command as in the gateway's status. */
export function removalCommand(stream: string, { consumer, match }: LaggingConsumer): string {
  const names = [match ?? stream, consumer];
  const operands = names.map(shellArgument).join(" ");
  const resemblesOption = names.some((name) => name.startsWith("-"));
  const rest = resemblesOption ? `--delete -- ${operands}` : `${operands} --delete`;
  return `streamld consumers ${match === undefined ? "" : "--match "}${rest}`;
}

const shellArgument = (text: string): string =>
  /^[\w.,:/@=-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;

/** A regular expression could take very long for a pattern with many stars. */
export function covers(pattern: string, name: string): boolean {
  const [prefix = "", ...parts] = pattern.split("*");
  const suffix = parts.pop();
  if (suffix === undefined) return pattern === name;
  let end = prefix.length;
  for (const part of parts) {
    const start = name.indexOf(part, end);
    if (start < 0) return false;
    end = start + part.length;
  }
  return name.startsWith(prefix) && name.slice(end).endsWith(suffix);
}
