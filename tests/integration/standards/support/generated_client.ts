// What a user writes with openapi-typescript and openapi-fetch. `openapi.d.ts` is generated beside it from a gateway's /openapi.json.

import createClient from "openapi-fetch";
import type { components, paths } from "./openapi.js";

declare const process: { argv: string[] }; // All that it needs of Node's types.

// Each path answers in the forms that these name.
const client = createClient<paths, "application/json" | "application/problem+json">({ baseUrl: process.argv[2] ?? "" });
const stream = { path: { stream: "orders/new" } };

const stored = await client.POST("/streams/{stream}/events", {
  params: { ...stream, query: { key: "order-7" }, header: { "Idempotency-Key": "once" } },
  body: { id: 7 },
});
const read = await client.GET("/streams/{stream}/events", { params: { ...stream, query: { after: 0, limit: 10, key: "order-7" } } });
const refused = await client.GET("/streams/{stream}", { params: { path: { stream: "never" } } });

const events: components["schemas"]["Event"][] = read.data?.events ?? [];
const numbers: number[] = events.map((event) => event.sequence);
const problem: string | undefined = refused.error?.type;
console.log(JSON.stringify({ stored: stored.data, numbers, payload: events[0]?.payload, problem }));
