export interface Backoff {
  readonly minimum: number;
  readonly maximum: number;
}

/**
 * Milliseconds before the next try, after so many failures in a row. The first one is soon, but not at once: all clients
 * of a gateway lose it in the same instant. `random` is in [0, 1).
 */
export function retryDelay(
  failures: number,
  { minimum, maximum }: Backoff,
  random = Math.random(),
): number {
  const most = Math.min(maximum, minimum * 2 ** failures);
  return Math.round(failures === 0 ? most * random : (most / 2) * (1 + random));
}
