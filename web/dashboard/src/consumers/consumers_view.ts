// Who reads a stream under a name, how far each is, and whether it moves.

import { element, setText } from "../dom/element.js";
import { plural } from "../dom/format.js";
import { Observable } from "../dom/observable.js";
import { repeat } from "../dom/schedule.js";
import { SidePane } from "../dom/side_pane.js";
import { VirtualGrid } from "../dom/virtual_grid.js";
import { commandLine } from "../events/first_steps.js";
import { curl } from "../gateway/curl.js";
import { advance } from "../gateway/pace.js";
import { complaintOf, GatewayError, readJson, streamPath } from "../gateway/rest.js";
import { refreshPause, type StreamFacts, trimmedThrough } from "../gateway/stream_info.js";
import { type Consumer, consumerColumns, consumerLine, type Line } from "./consumer_line.js";
import { consumerPane } from "./consumer_pane.js";
import { consumerVisibility } from "./visibility.js";

export function showConsumers(
  outlet: HTMLElement,
  stream: string,
  facts: Observable<StreamFacts | undefined>,
  signal: AbortSignal,
): void {
  const total = element("span", "bar__status", { role: "status" });
  const none = element("div", "split__empty", { hidden: true });
  const selected = new Observable<Line | undefined>(undefined);
  let opened: string | undefined;
  let lines: ReadonlyMap<string, Line> = new Map();

  const look = async () => {
    const consumers = await readConsumers(stream, signal);
    const now = performance.now();
    const oldest = trimmedThrough(facts.value?.info) + 1;
    lines = new Map(consumers.map((one) => [one.consumer, lineOf(one, lines, oldest, now)]));
    grid.setRows([...lines.values()]);
    if (opened !== undefined) selected.set(lines.get(opened));
    setText(total, `${plural(lines.size, "consumer")} visible`);
    none.hidden = lines.size > 0 || side.isOpen;
    grid.element.hidden = !none.hidden;
    if (!none.hidden && !none.hasChildNodes()) none.append(noConsumers(stream));
  };
  const open = (line: Line) => {
    opened = line.consumer;
    selected.set(line);
    side.open(`Consumer ${line.consumer}`, (close, until) =>
      consumerPane(stream, line.consumer, selected, { close, refresh: look }, until),
    );
  };
  const grid = new VirtualGrid<Line>(
    {
      name: "consumers",
      label: `Consumers of ${stream}`,
      columns: consumerColumns,
      makeRow: consumerLine,
      keyOf: (line) => line.consumer,
      open,
      activate: (line) => side.isOpen && open(line),
    },
    signal,
  );
  const side = new SidePane(() => grid.element, signal);
  const split = element("div", "split", {}, none, grid.element, side.element);
  const patterns = element("a", "", { href: "#/consumers" }, "Look up a pattern");
  outlet.append(element("div", "bar", {}, total, patterns), split);

  const complain = (error: unknown) => {
    const complaint = complaintOf(error);
    if (complaint) setText(total, complaint);
  };
  void repeat(() => look().catch(complain), refreshPause, signal);
}

async function readConsumers(stream: string, signal: AbortSignal): Promise<readonly Consumer[]> {
  try {
    const path = streamPath(stream, "/consumers");
    return (await readJson<{ readonly consumers: readonly Consumer[] }>(path, signal)).consumers;
  } catch (error) {
    if (error instanceof GatewayError && error.code === "unknown-stream") return [];
    throw error;
  }
}

function lineOf(
  consumer: Consumer,
  known: ReadonlyMap<string, Line>,
  oldest: number,
  now: number,
): Line {
  const before = known.get(consumer.consumer);
  const pace = advance(before?.pace, consumer.offset, now);
  const headPace = advance(before?.headPace, consumer.offset + consumer.lag, now);
  return { ...consumer, pace, headPace, oldest };
}

function noConsumers(stream: string): HTMLElement {
  const command = curl(`-X PUT -d '{"offset":1}'`, streamPath(stream, "/consumers/my-worker"));
  return element(
    "section",
    "first",
    {},
    element("h2", "first__title", {}, "No visible consumers"),
    element("p", "", {}, consumerVisibility),
    element(
      "p",
      "",
      {},
      "A consumer is a name under which a client saves its offset. To create one, save an offset:",
    ),
    commandLine(command),
  );
}
