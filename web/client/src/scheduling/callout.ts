export interface Deferred<Value> {
  readonly promise: Promise<Value>;
  readonly resolve: (value: Value) => void;
  readonly reject: (reason: unknown) => void;
}

export function deferred<Value>(): Deferred<Value> {
  let resolve!: Deferred<Value>["resolve"];
  let reject!: Deferred<Value>["reject"];
  const promise = new Promise<Value>((onValue, onReason) => {
    resolve = onValue;
    reject = onReason;
  });
  return { promise, resolve, reject };
}

/** Calls what the user gave. Its fault is reported as any uncaught one, and does not break our own work. */
export function callOut<Value>(listener: ((value: Value) => void) | undefined, value: Value): void {
  try {
    listener?.(value);
  } catch (error) {
    queueMicrotask(() => {
      throw error;
    });
  }
}

let reported: unknown;

/** Tells the console what nobody else is told. Many subscriptions may end for one reason: once is enough. */
export function report(stream: string, error: unknown): void {
  if (error !== reported) console.error(`streamld: the subscription to "${stream}" failed:`, error);
  reported = error;
}
