// When a stream was busy: the last hour, day or week, as the store has it.

import { element, setText } from "../dom/element.js";
import { hourAndMinute, moment, plural } from "../dom/format.js";
import { repeat } from "../dom/schedule.js";
import { GatewayError, readJson, streamPath } from "../gateway/rest.js";
import { linkToStream } from "../route.js";

/** `counts[i]` events fell into step i; they are numbered on from `after`. */
export interface Activity {
  readonly from: number;
  readonly until: number;
  readonly after: number;
  readonly counts: readonly number[];
  readonly oldestAvailable?: number;
}

interface Span {
  readonly label: string;
  readonly step: number; // Milliseconds.
  readonly steps: number;
}

const minute = 60_000;
const spans: readonly Span[] = [
  { label: "Last hour", step: minute, steps: 60 },
  { label: "Last day", step: 15 * minute, steps: 96 },
  { label: "Last week", step: 120 * minute, steps: 84 },
];
let isOpen = false; // As it was left, from one stream to the next.

export function pastActivity(stream: string, signal: AbortSignal): HTMLElement {
  const options = spans.map(({ label }, value) => element("option", "", { value }, label));
  const choice = element("select", "field__input", { "aria-label": "Time range" }, ...options);
  const words = element("p", "past__words", { role: "status" });
  const bars = element("div", "past__bars", { "aria-hidden": "true" });
  const ends = element("div", "past__ends", { "aria-hidden": "true" });
  const summary = element("summary", "past__title", {}, "Events over time");
  const chosen = element("div", "past__choice", {}, choice, words);
  const frame = element("details", "past", {}, summary, chosen, bars, ends);
  frame.open = isOpen;

  const show = (activity: Activity, label: string) => {
    setText(words, describe(activity, label));
    bars.replaceChildren(...barsOf(stream, activity));
    const times = [activity.from, activity.until].map((at) => when(at / 1000));
    ends.replaceChildren(...times.map((text) => element("span", "", {}, text)));
  };
  const look = async () => {
    const span = spans[Number(choice.value)];
    if (!frame.open || !span) return;
    const activity = await readActivity(stream, span, signal);
    if (span !== spans[Number(choice.value)]) return; // Another was chosen meanwhile.
    if (activity) show(activity, span.label.toLowerCase());
    else {
      setText(words, "No events have been published yet.");
      for (const part of [bars, ends]) part.replaceChildren();
    }
  };
  const lookNow = () => void look().catch(() => undefined);
  choice.addEventListener("change", lookNow);
  frame.addEventListener("toggle", () => {
    isOpen = frame.open;
    lookNow();
  });
  void repeat(look, () => 10_000, signal);
  return frame;
}

/** Steps begin at whole minutes or hours, so that an event stays in its bar as time goes on. */
async function readActivity(
  stream: string,
  { step, steps }: Span,
  signal: AbortSignal,
): Promise<Activity | undefined> {
  const until = (Math.floor(Date.now() / step) + 1) * step;
  const query = `?from=${until - steps * step}&until=${until}&steps=${steps}`;
  try {
    return await readJson<Activity>(streamPath(stream, `/activity${query}`), signal);
  } catch (error) {
    if (error instanceof GatewayError && error.code === "unknown-stream") return undefined;
    throw error;
  }
}

/** What the bars show, in words. */
export function describe(activity: Activity, label: string): string {
  const { counts, from, after, oldestAvailable = 0 } = activity;
  const total = counts.reduce((sum, one) => sum + one, 0);
  const most = Math.max(...counts);
  const busiest = (from + stepOf(activity) * counts.indexOf(most)) / 1000;
  const end = hourAndMinute(busiest + stepOf(activity) / 1000);
  const isCut = oldestAvailable > 1 && after + 1 === oldestAvailable;
  const peak =
    total > most
      ? ` The peak was ${plural(most, "event")} between ${when(busiest)} and ${end}.`
      : "";
  const trimmed = isCut ? " Trimmed events are not counted." : "";
  return `${plural(total, "event")} in the ${label}.${peak}${trimmed}`;
}

/** Each leads to the first event of its step; by keyboard "Go to" does. */
function barsOf(stream: string, activity: Activity): HTMLElement[] {
  const most = Math.max(...activity.counts, 1);
  let before = activity.after;
  return activity.counts.map((events, index) => {
    const begin = (activity.from + stepOf(activity) * index) / 1000;
    const end = hourAndMinute(begin + stepOf(activity) / 1000);
    const title = `${when(begin)} to ${end}: ${plural(events, "event")}`;
    const href = events > 0 ? linkToStream(stream, { at: before + 1 }) : undefined;
    before += events;
    const bar = element("a", "past__bar", { href, title, tabindex: -1 });
    bar.style.setProperty("--share", String(events / most));
    return bar;
  });
}

/** Steps begin with a minute, so seconds would say nothing. */
const when = (unixSeconds: number): string => moment(unixSeconds).replace(/^(\d+:\d+):00$/, "$1");

const stepOf = ({ from, until, counts }: Activity): number => (until - from) / counts.length;
