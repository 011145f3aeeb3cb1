// Pseudo-headers, fields, body lengths, trailers and expectations.

import assert from "node:assert/strict";
import { data, END_STREAM, headers, hello, requestFields } from "../support/http2_frames.mjs";
import { answered, malformed, rejected, stored } from "../support/http2_rows.mjs";

const omit = (fields, name) => fields.filter(([other]) => other !== name);
const adding =
  (...fields) =>
  (post) =>
    hello(1, [...post, ...fields]);
const without =
  (name, ...fields) =>
  (post) =>
    hello(1, [...omit(post, name), ...fields]);
const replacing =
  (name, value, ...fields) =>
  (post) =>
    hello(1, [[name, value], ...omit(post, name), ...fields]);
const trailers =
  (fields, flags = END_STREAM) =>
  (post) => [headers(1, post), data(1, "hello"), headers(1, fields, flags)];
const bodiless = (method, path, more) => () => headers(1, requestFields(method, path, more), END_STREAM);
const withoutBody = (status) => ({ ...answered(status), check: (client) => assert.equal(client.stream(1).text, "") });
const length = (value) => ["content-length", value];
const quoted = JSON.stringify;

const pseudoHeaders = [":method", ":scheme", ":authority", ":path"];
const connectionFields = {
  connection: "close",
  "keep-alive": "timeout=5",
  "proxy-connection": "close",
  "transfer-encoding": "chunked",
  upgrade: "websocket",
  te: "gzip",
};

export const demands = [
  ["9113 8.1", "trailers end a request", trailers([["x-checksum", "1"]]), stored],
  ["9113 8.1", "trailers can be empty", trailers([]), stored],
  [
    "9110 6.5.1",
    "trailers are not merged into the headers",
    trailers([
      ["origin", "https://other.example"],
      ["if-match", '"7"'],
    ]),
    stored,
  ],
  ["9113 8.1", "trailers without END_STREAM are malformed", trailers([["x", "y"]], 0), malformed],
  ["9113 8.1", "a pseudo-header in trailers is malformed", trailers([[":path", "/"]]), malformed],
  ...["0", "4", "6", "", "-5", "+5", "5, 5", "0x5", "18446744073709551621"].map((value) => [
    "9113 8.1.1",
    `a content-length of "${value}" for 5 bytes is malformed`,
    adding(length(value)),
    malformed,
  ]),
  ["9113 8.1.1", "two different lengths are malformed", adding(length("5"), length("6")), malformed],
  ["9113 8.1.1", "a length without a body is malformed", (post) => headers(1, [...post, length("5")], END_STREAM), malformed],
  [
    "9113 8.1.1",
    "DATA after the declared length is malformed",
    (post) => [headers(1, [...post, length("5")]), data(1, "hello"), data(1, "!", END_STREAM)],
    malformed,
  ],
  ...["Upper", "a b", "a:b", "a\0", "caf\xe9", ""].map((name) => [
    "9113 8.2.1",
    `the field name ${quoted(name)} is malformed`,
    adding([name, "x"]),
    malformed,
  ]),
  ...["a\0b", "a\rb", "a\nb", " a", "a\t"].map((value) => [
    "9113 8.2.1",
    `the field value ${quoted(value)} is malformed`,
    adding(["idempotency-key", value]),
    malformed,
  ]),
  ["9113 8.2.1", "a value can be empty, or contain tabs and bytes above 127", adding(["x", ""], ["y", "a\t\xff"]), stored],
  ...Object.entries(connectionFields).map((field) => ["9113 8.2.2", `the field ${field.join(": ")} is malformed`, adding(field), malformed]),
  ["9113 8.2.2", "te: trailers is allowed", adding(["te", "trailers"]), stored],
  ["9113 8.3", "pseudo-headers can have any order", replacing(":authority", "localhost:80"), stored],
  ["9113 8.3", "a pseudo-header after a regular field is malformed", without(":scheme", [":scheme", "http"]), malformed],
  ...[":unknown", ":status", ":protocol"].map((name) => ["9113 8.3", `a request with ${name} is malformed`, replacing(name, "200"), malformed]),
  ...pseudoHeaders.flatMap((name) => [
    ["9113 8.3", `a repeated ${name} is malformed`, (post) => hello(1, [post.find(([other]) => other === name), ...post]), malformed],
    ["9113 8.3.1", `a request without ${name} is malformed`, without(name), malformed],
    ["9113 8.3.1", `an empty ${name} is malformed`, replacing(name, ""), malformed],
  ]),
  ...["healthz", "*", "http://localhost/", "/a b", "/a\r\nx: y"].map((path) => [
    "9113 8.3.1",
    `the path ${quoted(path)} is malformed`,
    replacing(":path", path),
    malformed,
  ]),
  ["9113 8.3.1", "a method with a space is malformed", replacing(":method", "POST /"), malformed],
  ["9113 8.3.1", "OPTIONS can have the path *", bodiless("OPTIONS", "*"), withoutBody(204)],
  ["9113 8.3.1", "host can replace :authority", without(":authority", ["host", "localhost"]), stored],
  ["9113 8.3.1", "host can repeat :authority", adding(["host", "localhost"]), stored],
  ["9113 8.3.1", "an authority with a user name is rejected", replacing(":authority", "user@localhost"), rejected],
  ["9113 8.5", "CONNECT with a path is malformed", replacing(":method", "CONNECT"), malformed],
  ["9110 9.3.2", "the response to HEAD has no body", bodiless("HEAD", "/healthz"), withoutBody(200)],
  ["9110 9.3.2", "a rejection of HEAD has no body", bodiless("HEAD", "/healthz", { expect: "other" }), withoutBody(417)],
  [
    "9110 9.3.2",
    "HEAD of an event stream ends at once",
    bodiless("HEAD", "/streams/silent/events", { accept: "text/event-stream" }),
    withoutBody(200),
  ],
  [
    "9110 10.1.1",
    "a body that is too large is rejected without a 100",
    (post) => headers(1, [...post, ["expect", "100-continue"], length("100000000")]),
    answered(413),
  ],
];

export const choices = [
  ["9113 8.3.1", "a host that differs from :authority is rejected", replacing(":authority", "other.example", ["host", "localhost"]), rejected],
  ["9110 7.4", "an authority that is not served gets 403", replacing(":authority", "other.example"), answered(403)],
  ["9110 7.2", "an authority with a comma is rejected", replacing(":authority", "localhost,localhost"), rejected],
  ["9113 8.3.1", "the scheme https is also served without TLS", replacing(":scheme", "https"), stored],
  ["9113 8.3.1", "a URL as the path is rejected with another scheme", bodiless("GET", "http://localhost/streams", { ":scheme": "ftp" }), rejected],
  ["9113 8.3.1", "a relative path with another scheme is rejected", bodiless("GET", "healthz", { ":scheme": "ftp" }), rejected],
  [
    "9113 8.5",
    "CONNECT gets 400",
    () =>
      headers(1, [
        [":method", "CONNECT"],
        [":authority", "localhost:80"],
      ]),
    answered(400),
  ],
  ["9110 9.1", "an unknown method gets 405", replacing(":method", "BREW"), answered(405)],
  ["9110 15.5.15", "a path above 16 KiB gets 414", bodiless("GET", `/${"a".repeat(16_384)}`), answered(414)],
  ["9113 8.6", "a WebSocket route gets 426", bodiless("GET", "/replication"), answered(426)],
  ["9110 10.1.1", "an unknown expectation gets 417", adding(["expect", "200-ok"]), answered(417)],
  ["9110 10.1.1", "a request without a body gets no 100", bodiless("GET", "/healthz", { expect: "100-continue" }), answered(200)],
];
