// Expresses the chart of an address as attributes of <streamld-chart>, and as HTML for another page.

import { formatList, selectorSeparator } from "../../../client/src/chart/settings.js";
import type { ChartChoices } from "../../../client/src/chart/types.js";
import { parseDuration } from "../../../client/src/protocol/duration.js";
import { type ChartRoute, isPattern } from "../route.js";

export function attributesOf(route: ChartRoute) {
  const { stream, fields, by, period = "" } = route;
  const age = parseDuration(period) ? `-${period}` : undefined;
  return {
    [isPattern(stream) ? "match" : "stream"]: stream,
    field: formatList(fields, selectorSeparator),
    count: fields?.length === 0 ? "" : undefined,
    by: by && (formatList(by, selectorSeparator) ?? "none"),
    time: route.time,
    aggregate: fields?.length === 0 ? undefined : route.aggregate,
    step: route.step,
    since: period === "all" ? period : age,
    zoom: route.zoom,
    key: formatList(route.key ? [route.key] : []),
    "key-prefix": route.keyPrefix || undefined,
    where: formatList(route.where),
    hide: formatList(route.hide),
  };
}

/** The snippet states the defaults, so that later events do not change the chart. */
export function snippetOf(
  route: ChartRoute,
  choices: ChartChoices | undefined,
  script: string,
): string {
  const { zoom, ...attributes } = attributesOf({ ...route, ...choices });
  const [since = choices?.since ?? attributes.since, until] = zoom?.split("/") ?? [];
  const text = Object.entries({ ...attributes, since, until })
    .flatMap(([name, value]) => (value === undefined ? [] : `${name}=${quote(value)}`))
    .join(" ");
  return `<script type="module" src=${quote(script)}></script>\n<streamld-chart ${text}></streamld-chart>`;
}

function quote(value: string): string {
  const text = value.replaceAll("&", "&amp;").replaceAll("<", "&lt;");
  return text.includes('"') ? `'${text.replaceAll("'", "&#39;")}'` : `"${text}"`;
}
