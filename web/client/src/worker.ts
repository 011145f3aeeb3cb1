// The SharedWorker that holds the connections of all tabs of an origin. A tab speaks to it through shared_link.ts, as to a
// gateway. No tab leads the others, because a browser may freeze or close any tab. The gateway serves this script, so it
// must also work with pages that have bundled an earlier client.

import { Pool } from "./worker/pool.js";
import { Tab } from "./worker/tab.js";

const pool = new Pool({ ...JSON.parse(self.name), url: new URL("..", location.href) });
addEventListener("connect", (event) => {
  for (const port of (event as MessageEvent).ports) new Tab(port, pool);
});
