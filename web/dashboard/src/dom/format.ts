// Numbers and times as people read them.

const whole = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });
const tenths = new Intl.NumberFormat("en", { maximumFractionDigits: 1 });
const clock = new Intl.DateTimeFormat("en-GB", { timeStyle: "medium" });
const shortDay = new Intl.DateTimeFormat("en-GB", { day: "numeric", month: "short" });
const day = new Intl.DateTimeFormat("en-GB", { dateStyle: "medium" });

export const count = (value: number): string => whole.format(value);

/** A name with spaces at an end, or of nothing else, in quotes: one sees where it ends. */
export const named = (name: string): string => (name.trim() === name ? name : `"${name}"`);

export const plural = (value: number, one: string, many = `${one}s`): string =>
  `${count(value)} ${value === 1 ? one : many}`;

/** Per second: `12`, `0.4`, and `<0.1` for what is rare but not nothing. */
export function rate(perSecond: number): string {
  if (perSecond > 0 && perSecond < 0.1) return "<0.1";
  return perSecond < 10 ? tenths.format(perSecond) : whole.format(perSecond);
}

/** `0.4 ms`, `12 ms`, `1.5 s`. */
export function duration(seconds: number): string {
  const milliseconds = seconds * 1000;
  if (milliseconds < 1000) return `${rate(milliseconds)} ms`;
  return `${tenths.format(seconds)} s`;
}

export function bytes(value: number): string {
  const units = ["B", "KiB", "MiB", "GiB", "TiB"];
  let power = 0;
  for (let rest = value; rest >= 1024 && power < units.length - 1; rest /= 1024) power += 1;
  const scaled = value / 1024 ** power;
  return `${scaled < 10 ? tenths.format(scaled) : whole.format(scaled)} ${units[power]}`;
}

export const time = (unixSeconds: number): string => clock.format(unixSeconds * 1000);

/** The time of today, or the day and the time. It has the year if that day might be taken for a coming one. */
export function moment(unixSeconds: number): string {
  const isToday = new Date(unixSeconds * 1000).toDateString() === new Date().toDateString();
  if (isToday) return time(unixSeconds);
  const isRecent = Date.now() / 1000 - unixSeconds < 300 * 86_400;
  const date = isRecent ? dayAndMonth(unixSeconds) : day.format(unixSeconds * 1000);
  return `${date} ${hourAndMinute(unixSeconds)}`;
}

export const dayAndMonth = (unixSeconds: number): string => shortDay.format(unixSeconds * 1000);

export const hourAndMinute = (unixSeconds: number): string => time(unixSeconds).slice(0, 5);

export const dateAndTime = (unixSeconds: number): string =>
  `${day.format(unixSeconds * 1000)}, ${clock.format(unixSeconds * 1000)}`;

/** `just now`, `12 s ago`, `5 min ago`, `3 h ago`, then the day. */
export function ago(unixSeconds: number, now = Date.now()): string {
  const seconds = Math.round(now / 1000 - unixSeconds);
  if (seconds < 2) return "just now";
  if (seconds < 60) return `${seconds} s ago`;
  if (seconds < 3600) return `${Math.floor(seconds / 60)} min ago`;
  if (seconds < 86_400) return `${Math.floor(seconds / 3600)} h ago`;
  return day.format(unixSeconds * 1000);
}

/** How long something will take: `40 s`, `5 min`, `3 h`, `12 days`. */
export function span(seconds: number): string {
  if (seconds < 60) return `${Math.max(1, Math.round(seconds))} s`;
  if (seconds < 3600) return `${Math.round(seconds / 60)} min`;
  if (seconds < 172_800) return `${Math.round(seconds / 3600)} h`;
  return `${count(seconds / 86_400)} days`;
}
