// The public types of <streamld-chart>. docs/reference/chart.md describes the element.

import type { Client, ClientOptions } from "../types.js";

/** The client methods that a chart uses. */
export type ChartClient = Pick<Client, "subscribe" | "subscribeMatching">;

/** An attribute that takes several values accepts them as a JSON array. */
export interface ChartAttributes {
  stream?: string | undefined;
  /** A pattern of stream names, as an alternative to `stream`. */
  match?: string | undefined;
  /** JSON Pointers, separated by spaces. */
  field?: string | undefined;
  /** Counts events instead of drawing fields. */
  count?: string | boolean | undefined;
  /** What names a series: `key`, `stream` or JSON Pointers, separated by spaces, or `none`. */
  by?: string | undefined;
  /** A JSON Pointer, or `stored`. */
  time?: string | undefined;
  /** Draws one value for each bucket instead of its extremes: `mean`, `sum`, `min` or `max`. */
  aggregate?: string | undefined;
  /** The width of a bucket, such as `1h`. */
  step?: string | undefined;
  /** The title of the plot, instead of the field's name. */
  label?: string | undefined;
  /** The text after each value, such as `ms`. */
  unit?: string | undefined;
  /** The number of digits after the decimal point. */
  decimals?: string | number | undefined;
  /** An age such as `-24h`, a time, or `all`. */
  since?: string | undefined;
  until?: string | undefined;
  /** The period that the user has selected: two times, separated by a slash. */
  zoom?: string | undefined;
  /** The series that the user has hidden. */
  hide?: string | undefined;
  key?: string | undefined;
  /** Another name for `key`, which React and Vue reserve. */
  keys?: string | undefined;
  "key-prefix"?: string | undefined;
  where?: string | undefined;
  url?: string | undefined;
}

/** What a chart draws after it has applied its defaults, and the alternatives that recent events offer. */
export interface ChartChoices {
  /** Empty if the chart counts events. */
  readonly fields: readonly string[];
  readonly by: readonly string[];
  readonly time: string;
  readonly since: string;
  readonly available: Readonly<Record<"fields" | "by" | "time", readonly string[]>>;
}

export interface StreamldChartElement extends HTMLElement {
  /** Takes precedence over the attribute `token`. */
  token: ClientOptions["token"];
  /** Carries the live events. The chart still loads its period with `url` and `token`. */
  client: ChartClient | undefined;
  /** Undefined until the first `choices` event. */
  readonly choices: ChartChoices | undefined;
}

interface ChartProps extends Omit<ChartAttributes, "key"> {
  token?: ClientOptions["token"];
  client?: ChartClient | undefined;
  /** The common props, such as `ref` and `style`. Naming their types would require those of React. */
  [name: string]: unknown;
}

declare global {
  interface HTMLElementTagNameMap {
    "streamld-chart": StreamldChartElement;
  }
  namespace React.JSX {
    interface IntrinsicElements {
      "streamld-chart": ChartProps;
    }
  }
}
