/**
 * Returns a deep copy of a parsed payload, so that a page can change a row without affecting other views. Unlike
 * `structuredClone`, it shares the strings, and is faster than parsing.
 */
export function copyPayload<Payload>(payload: Payload): Payload {
  if (typeof payload !== "object" || payload === null) return payload;
  if (Array.isArray(payload)) return payload.map(copyPayload) as Payload;
  // A client of the application's own making can deliver instances, such as dates.
  if (Object.getPrototypeOf(payload) !== Object.prototype) return payload;
  const copy = { ...payload };
  for (const name in copy) if (typeof copy[name] === "object") copy[name] = copyPayload(copy[name]);
  return copy;
}
