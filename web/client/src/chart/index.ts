// Importing this module defines <streamld-chart>. It does nothing on a server, or if the element is already defined.

import { ChartElement } from "./element.js";

export type * from "./types.js";

if (globalThis.customElements && !customElements.get("streamld-chart"))
  customElements.define("streamld-chart", ChartElement);
