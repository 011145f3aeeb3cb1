// Persistence, pipelining and HTTP/1.0.

import { answered, chunked, events, get, head, hello, helloChunks, post, stored, thenClosed, thenClosedUnannounced } from "../support/requests.mjs";

const old = (...fields) => hello(`POST ${events} HTTP/1.0`, ...fields);
const range = "Accept: application/x-ndjson";
const afterOne = (...answers) => ({ ...answered(201, ...answers), payloads: ["a"] });
const oneLine = (keepAlive) => ({ status: 200, fields: { "transfer-encoding": /^chunked$/, "keep-alive": keepAlive }, body: /^\{.*\}\n$/ });
const numbers = Array.from({ length: 100 }, (_, i) => `${i}`);

export const demands = [
  ["9112 9.3", "HTTP/1.1 persists", post("a") + chunked(helloChunks) + post("b"), stored("a", "hello", "b")],
  ["9112 9.3", "it persists after a range", post("a") + get(events, range) + get(events, range), afterOne(oneLine(null), oneLine(null))],
  [
    "9112 9.3",
    "the body of a range request is not read as the next request",
    `${post("a")}${get(events, range, "Transfer-Encoding: chunked")}${helloChunks}${get("/nowhere")}`,
    afterOne(oneLine(null), 404),
  ],
  ["9112 9.3", "an unknown option does not end it", post("hello", "Connection: closed"), stored("hello")],
  ...["close", "CLOSE", "keep-alive, close", ", close ,", "other\r\nConnection: close"].map((value) => [
    "9112 9.6",
    `nothing is served behind Connection: ${JSON.stringify(value)}`,
    post("hello", `Connection: ${value}`),
    thenClosed(stored("hello")),
  ]),
  [
    "9112 9.6",
    "the last answer is not lost to what the client still sends",
    post("a", "Connection: close") + post("b".repeat(30_000)),
    thenClosed(stored("a")),
  ],
  [
    "9112 9.3.2",
    "a read sees the publish before it",
    post("a") + get(events) + get("/nowhere"),
    afterOne({ status: 200, body: /"sequence":1\b/ }, 404),
  ],
  [
    "9112 9.3.2",
    "a hundred requests are answered in order",
    numbers.map((id) => get(id % 2 ? "/nowhere" : "/streams/STREAM", `X-Request-Id: ${id}`)).join(""),
    answered(...numbers.map((id) => ({ status: 404, fields: { "x-request-id": new RegExp(`^${id}$`) } }))),
  ],
  ["9112 9.3.2", "what stands before a malformed request is served", post("a") + head("nonsense") + post("b"), thenClosed(afterOne(400))],
  ["9112 9.3", "HTTP/1.0 does not persist", old(), thenClosed(stored("hello"))],
  ["9112 9.3", "close outweighs its keep-alive", head("GET /healthz HTTP/1.0", "Connection: keep-alive, close"), thenClosed(answered(200))],
  [
    "9112 6.1",
    "HTTP/1.0 gets no chunks",
    post("a") + head(`GET ${events} HTTP/1.0`, range, "Connection: keep-alive"),
    thenClosed(afterOne({ status: 200, fields: { "transfer-encoding": null }, body: /^\{.*\}\n$/ })),
  ],
];

export const choices = [
  [
    "9112 9.3",
    "a mistake in a small request does not cost its connection",
    post("a").replace(events, `${events}?kye=1`) + post("b").replace("text/plain", "nonsense"),
    answered(400, 415),
  ],
  [
    "9112 9.3",
    "keep-alive in HTTP/1.0 is honoured",
    old("Connection: Keep-Alive"),
    { ...answered({ status: 201, fields: { connection: /^keep-alive$/ } }), payloads: ["hello"] },
  ],
  [
    "9110 7.8",
    "an upgrade to HTTP/2 is ignored",
    post("hello", "Connection: Upgrade, HTTP2-Settings", "Upgrade: h2c", "HTTP2-Settings:"),
    stored("hello"),
  ],
  ...[
    ["Connection: close", get(events, range, "Connection: close")],
    ["a long unread body", get(events, range, "Content-Length: 100000")],
  ].map(([cause, request]) => [
    "9112 9.5",
    `a range that is the last response because of ${cause} says so in Keep-Alive`,
    post("a") + request,
    thenClosedUnannounced(afterOne(oneLine(/^timeout=0$/))),
  ]),
];
