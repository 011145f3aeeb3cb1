// What is done with many events of a stream at once.

import { element } from "../dom/element.js";
import type { Observable } from "../dom/observable.js";
import type { StreamFacts } from "../gateway/stream_info.js";
import { downloadForm } from "./download_form.js";
import { trimForm } from "./trim_form.js";

export function showRange(
  outlet: HTMLElement,
  stream: string,
  facts: Observable<StreamFacts | undefined>,
  signal: AbortSignal,
): void {
  const download = downloadForm(stream, facts, signal);
  outlet.append(element("div", "range", {}, download, trimForm(stream, signal)));
}
