// Does a figure grow? README.md says why it is asked in this way.

export const warmUpMinutes = 15;
const windowMinutes = 3;
const windowsMin = 5;

const total = (values) => values.reduce((sum, value) => sum + value, 0);
const median = (values) => [...values].sort((a, b) => a - b)[values.length >> 1];

/** The median of each whole window behind the warm-up. */
function windowsOf(points, minutes) {
  const windows = [];
  for (let from = warmUpMinutes; from + windowMinutes <= minutes; from += windowMinutes) {
    const values = points.filter(({ minute }) => minute >= from && minute < from + windowMinutes).map(({ value }) => value);
    if (values.length > 0) windows.push({ hour: from / 60, value: median(values) });
  }
  return windows;
}

/**
 * Of the points {minute, value} of a run of so many minutes: {level, perHour, noise, verdict}, or null if it was too short.
 * The slope is that of least squares, and the noise three times its standard error.
 */
export function judgeSlope(points, minutes, thresholdPerHour) {
  const windows = windowsOf(points, minutes);
  if (windows.length < windowsMin) return null;
  const middle = total(windows.map(({ hour }) => hour)) / windows.length;
  const level = total(windows.map(({ value }) => value)) / windows.length;
  const offsets = windows.map(({ hour, value }) => [hour - middle, value - level]);
  const spread = total(offsets.map(([x]) => x * x));
  const perHour = total(offsets.map(([x, y]) => x * y)) / spread;
  const noise = 3 * Math.sqrt(total(offsets.map(([x, y]) => (y - perHour * x) ** 2)) / (windows.length - 2) / spread);
  let verdict = "grows";
  if (Math.abs(perHour) <= noise) verdict = "within noise";
  else if (perHour <= thresholdPerHour) verdict = "below threshold";
  return { level, perHour, noise, verdict };
}
