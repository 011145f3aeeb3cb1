// Answers that end with their head. A byte too many would spoil the answer behind them.

import { answered, events, get, head, host, post, thenClosed } from "../support/requests.mjs";

const headOf = (target, ...fields) => head(`HEAD ${target} HTTP/1.1`, host, ...fields);
const bare = (status, fields) => ({ status, fields, isHead: true });

export const demands = [
  ["9110 9.3.2", "HEAD gets no body", headOf("/streams"), answered(bare(200))],
  ["9110 9.3.2", "nor of an error", headOf("/nowhere"), answered(bare(404))],
  ["9110 9.3.2", "nor without Host", head("HEAD /streams HTTP/1.1"), thenClosed(answered(bare(400)))],
  ["9110 9.3.2", "nor with a folded line", headOf("/streams", "X: a", " b"), thenClosed(answered(bare(400)))],
  ["9110 9.3.2", "nor with a head that is too long", headOf("/streams", `X: ${"a".repeat(70_000)}`), thenClosed(answered(bare(431)))],
  [
    "9110 9.3.2",
    "a refusal behind a HEAD has its body",
    headOf("/streams") + head("nonsense"),
    thenClosed(answered(bare(200), { status: 400, problem: "invalid-request" })),
  ],
  ...["text/event-stream", "application/x-ndjson"].map((type) => [
    "9110 8.6",
    `HEAD of ${type} gets no chunk and no false length`,
    post("a") + headOf(events, `Accept: ${type}`),
    { ...answered(201, bare(200, { "content-length": null })), payloads: ["a"] },
  ]),
  [
    "9110 8.6",
    "a 204 has neither length nor coding",
    head("OPTIONS /streams HTTP/1.1", host),
    answered({ status: 204, fields: { "content-length": null, "transfer-encoding": null } }),
  ],
  ["9112 6.3", "a 304 has no body", get("/", "If-None-Match: *"), answered(304)],
];
