// Prepares docs/guides/live-chart.md with a day of samples, for its test and its benchmark.

import { openManualPage } from "./manual_page.mjs";

export const samples = 86_400;

export async function openChartGuide(t, replace = {}) {
  const guide = await openManualPage(t, "docs/guides/live-chart.md", { replace });
  await guide.run({ until: "Receive events in your own code" });
  await guide.shell(`curl -f --oauth2-bearer "$VIEWER" '${guide.url()}/streams/load/events?after=0&wait=60' | grep '"load":[0-9]'`);
  await guide.stop("sampler");
  const lines = `seq ${samples} | awk '{ printf "{\\"load\\":%.2f}\\n", 4 * rand() }'`;
  await guide.shell(`${lines} | streamld publish load --ndjson --token-file sampler.token`);
  await guide.listening(3000);
  return guide;
}
