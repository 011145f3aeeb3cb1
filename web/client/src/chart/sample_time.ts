// Relates the times in a sample's payloads to their times of storage.

import { timeOf } from "./payload.js";
import { distinct, quantile, type Sample, shareOf, wordsOf } from "./sample.js";

const eventTimeName = /^(t|ts|time|timestamp|date|datetime)$/;
/** A time in whole seconds differs from the time of storage by up to one second. */
const toleranceMinMs = 1500;
/** A shipper that sends a batch every minute stays within this distance of its usual delay. */
const batchToleranceMs = 31_000;
const hourMs = 3_600_000;

/** Returns those of the time fields that may hold the time of the event. */
export function findEventTimes(sample: Sample, names: readonly string[]): string[] {
  const varying = names.filter((name) => distinct(sample.values(name)) > 1);
  const named = varying.filter((name) => eventTimeName.test(wordsOf(name)));
  // A time that rarely changes, such as that of the last boot, is not the time of the event.
  return named.length > 0
    ? named
    : varying.filter((name) => distinct(sample.values(name)) > distinct(sample.storedAt) / 2);
}

/** How far each payload time is ahead of its time of storage. Events without a valid time are omitted. */
export const offsetsOf = (sample: Sample, name: string): number[] =>
  sample
    .times(name)
    .map((time, row) => time - (sample.storedAt[row] as number))
    .filter(Number.isFinite);

/** True if the values can be times since 2000, and change in only one direction. A large counter does so too. */
export function advancesLikeTime(sample: Sample, name: string): boolean {
  const times = sample.values(name).map((value) => timeOf(value, name) ?? NaN);
  const latest = (sample.storedAt.at(-1) ?? 0) + 48 * hourMs;
  const changes = times.slice(1).map((time, row) => Math.sign(time - (times[row] as number)));
  return (
    times.every((time) => time >= Date.UTC(2000) && time < latest) &&
    distinct(changes.filter(Boolean)) === 1
  );
}

/** True if the offset from the time of storage is roughly constant, as with a wrong clock, a time zone or a delay. */
export function followsStorage(sample: Sample, name: string): boolean {
  const [times, offsets] = [sample.times(name), offsetsOf(sample, name)];
  const span = quantile(times, 0.95) - quantile(times, 0.05);
  const tolerance = Math.max(
    toleranceMinMs,
    Math.min(batchToleranceMs, span / 8),
    usualInterval([...new Set(times)]) / 4,
  );
  const usual = quantile(offsets, 0.5);
  // A local time changes its offset by an hour when daylight saving time begins or ends.
  const shifts = distinct(sample.storedAt) > 2 ? [0, hourMs] : [0];
  const follows = (offset: number) =>
    shifts.some((shift) => Math.abs(Math.abs(offset - usual) - shift) <= tolerance);
  return shareOf(offsets, follows) >= 0.9;
}

/** The median interval between these times, or 0. */
export function usualInterval(times: readonly number[]): number {
  const sorted = times.filter(Number.isFinite).sort((a, b) => a - b);
  return quantile(
    sorted.slice(1).map((time, index) => time - (sorted[index] as number)),
    0.5,
  );
}

/** The times of storage, with NaN for the events of a batch, because they say nothing about when it was measured. */
export const individualStorageTimes = ({ storedAt }: Sample): number[] =>
  storedAt.map((time, row) =>
    time === storedAt[row - 1] || time === storedAt[row + 1] ? NaN : time,
  );
