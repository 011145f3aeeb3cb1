// What an admin does to streams, by plain requests. None is tried again: a second deletion could hit the stream's next life.

import type { StreamldError } from "../errors.js";
import { type Http, queryOf } from "../protocol/http.js";
import type { DeleteOptions, Retention, RetentionRule, RetentionTarget } from "../types.js";

export const streamUrl = ({ addresses }: Http, stream: string) =>
  `${addresses.base}streams/${segmentOf(stream)}`;

/** A URL would drop these, and so name something else. */
function segmentOf(stream: string): string {
  if (/^\.{0,2}$/.test(stream)) throw new TypeError(`"${stream}" is not a valid stream name`);
  return encodeURIComponent(stream);
}

export const ruleName = (target: RetentionTarget): string =>
  typeof target === "string" ? target : `${target.prefix}*`;

export const ruleUrl = (http: Http, target: RetentionTarget): string =>
  typeof target === "string"
    ? `${streamUrl(http, target)}/retention`
    : `${http.addresses.base}retention?${queryOf(target)}`;

export function setRule(http: Http, target: RetentionTarget, retention: Retention): Promise<void> {
  // A GET returns a rule in the same form. It rejects this parameter, so it fails if a redirect has replaced the PUT.
  const url = `${ruleUrl(http, target)}${typeof target === "string" ? "?" : "&"}dry-run=false`;
  return http.ask(url, undefined, {
    method: "PUT",
    headers: { "Content-Type": "application/json" },
    body: JSON.stringify(retention),
    confirms: (rule) => rule.source,
  });
}

export async function deleteStream(
  http: Http,
  stream: string,
  { head, guardConsumers, signal }: DeleteOptions,
): Promise<boolean> {
  const url = streamUrl(http, stream) + (guardConsumers ? "?guard=consumers" : "");
  const headers = head === undefined ? {} : { "If-Match": `"${head}"` };
  try {
    await http.ask(url, signal, { method: "DELETE", headers });
    return true;
  } catch (error) {
    if ((error as StreamldError).code === "unknown-stream") return false;
    throw error;
  }
}

interface Rules {
  readonly rules: readonly RetentionRule[];
  readonly next?: string;
}

export async function listRules(http: Http): Promise<RetentionRule[]> {
  const rules: RetentionRule[] = [];
  let after: string | undefined;
  do {
    const page = await http.ask<Rules>(`${http.addresses.base}retention?${queryOf({ after })}`);
    rules.push(...page.rules);
    after = page.next;
  } while (after !== undefined);
  return rules;
}
