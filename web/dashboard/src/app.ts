// What every view may use. A view is a function that fills an element and ends with an `AbortSignal`: its listeners, polls
// and subscriptions all take that.

import type { Client } from "@streamld/client";
import type { History } from "./activity/history.js";
import type { Observable } from "./dom/observable.js";

export interface App {
  readonly client: Client;
  /** The gateway's figures since the page was opened. */
  readonly history: Observable<History>;
}
