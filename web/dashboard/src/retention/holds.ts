// The consumers that keep a retention rule from deleting events, or that would lose events to it.

import { element } from "../dom/element.js";
import { count, plural } from "../dom/format.js";
import { repeat } from "../dom/schedule.js";
import type { LaggingConsumer, StreamPreview } from "../gateway/commands.js";
import { readJson } from "../gateway/rest.js";
import { refreshPause } from "../gateway/stream_info.js";
import { type Problem, problemList } from "../overview/problem_list.js";

const consumersShown = 5;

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
    const status = await readJson<{ problems: Problem[] }>("./streamld/status", signal);
    list.show(status.problems.filter(concernsStream));
  };
  void repeat(refresh, refreshPause, signal);
  return list.element;
}

export function describeConsumers(preview: StreamPreview): HTMLElement[] {
  const { stream, events, held, expiryHeld, consumers } = preview;
  const isHeld = held > 0 || expiryHeld;
  if (!isHeld && (events === 0 || consumers.length === 0)) return [];
  const items = consumers.slice(0, consumersShown).map((each) => {
    const pattern = each.match === undefined ? "" : ` of the pattern ${each.match}`;
    const name = `${each.consumer}${pattern} (offset ${count(each.offset)})`;
    const command = element("code", "range__command", {}, removalCommand(stream, each));
    return element("li", "", {}, name, isHeld ? command : "");
  });
  if (consumers.length > consumersShown)
    items.push(element("li", "", {}, `and ${count(consumers.length - consumersShown)} more`));
  const warning = isHeld
    ? `Consumers hold back the deletion of ${expiryHeld ? "this stream" : plural(held, "event")}. Delete those that are no longer used.`
    : `${plural(consumers.length, "consumer")} would lose unprocessed events:`;
  return [element("p", "range__warning", {}, warning), element("ul", "", {}, ...items)];
}

/** The same command as in the gateway's status. */
function removalCommand(stream: string, { consumer, match }: LaggingConsumer): string {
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
