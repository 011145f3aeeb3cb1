// Deadlines that are counted in looks, not by the clock. On an overloaded machine one turn of this process's loop can take
// many seconds, which must not be held against a gateway.

export const lookEveryMs = 100;
export const usualPatienceMs = 60_000;

/** The promise's result, or an error that says what did not come. */
export function patiently(promise, what) {
  let timer;
  const late = new Promise((_, reject) => {
    let waitedMs = 0;
    timer = setInterval(() => {
      waitedMs += lookEveryMs;
      if (waitedMs >= usualPatienceMs) reject(new Error(`did not come in time: ${what}`));
    }, lookEveryMs);
  });
  return Promise.race([promise, late]).finally(() => clearInterval(timer));
}
