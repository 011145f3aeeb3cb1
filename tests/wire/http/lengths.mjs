// Where a body ends: Content-Length, Transfer-Encoding, and all that two parsers might read differently.

import { answered, events, get, head, helloChunks, host, post, postHead, refused, stored, thenClosed } from "../support/requests.mjs";

const lengths = (...values) => `${postHead(...values.map((value) => `Content-Length: ${value}`))}hello`;
const codings = (...values) => postHead(...values.map((value) => `Transfer-Encoding: ${value}`)) + helloChunks;
const framed = (...fields) => postHead(...fields) + helloChunks;
const inner = get("/healthz");
const innerLength = `Content-Length: ${inner.length}`;

export const demands = [
  ["9112 6.3", "a body that looks like a request is a body", post(inner), stored(inner)],
  ["9112 6.3", "a body that looks like chunks is a body", post(helloChunks), stored(helloChunks)],
  ["9112 6.3", "a body of 100 kB arrives whole", post("0123456789".repeat(10_000)), stored("0123456789".repeat(10_000))],
  ["9112 6.3", "without a length there is no body", head("POST /nowhere HTTP/1.1", host) + inner, answered(404, 200)],
  ["9112 6.3", "nor with the length 0", get("/healthz", "Content-Length: 0") + inner, answered(200, 200)],
  ["9112 6", "the body of a GET is no request", get("/healthz", innerLength) + inner, answered(200)],
  ["9112 6", "nor that of a HEAD", head("HEAD /healthz HTTP/1.1", host, innerLength) + inner, answered({ status: 200, isHead: true })],
  ["9112 6", "nor that of an OPTIONS", head("OPTIONS * HTTP/1.1", host, innerLength) + inner, answered(204)],
  ["9112 6", "nor the chunks of a GET", get("/healthz", "Transfer-Encoding: chunked") + helloChunks, answered(200)],
  ["9110 8.6", "a length with leading zeros is decimal", `${postHead("Content-Length: 010")}0123456789`, stored("0123456789")],
  ...["", "+5", "-5", "-0", "0x5", "5.0", "5e0", "5a", "0_5", "0 5", '"5"', "5;a", "5,", "five", "\v5", "5\xa0", "5, 6"].map((value) => [
    "9112 6.3",
    `the length ${JSON.stringify(value)} is refused`,
    lengths(value),
    refused(),
  ]),
  ["9112 6.3", "two lengths that differ are refused", lengths(5, 0), refused()],
  ["9112 6.3", "in either order", lengths(0, 5), refused()],
  ["9110 8.6", "2^32 + 5 is not 5", lengths(2n ** 32n + 5n), refused(413)],
  ["9110 8.6", "2^63 + 5 is not negative", lengths(2n ** 63n + 5n), refused(413)],
  ["9110 8.6", "2^64 + 5 is not 5", lengths(2n ** 64n + 5n), refused()],
  ["9112 7", "a coding's name may have any case", codings("\tChunKed "), stored("hello")],
  ...["", "gzip", "identity", "xchunked", "chunkedx", "chun ked", '"chunked"', "\vchunked", "chunked\xa0", "chunked, gzip", "chunked, identity"].map(
    (value) => ["9112 6.3", `the codings ${JSON.stringify(value)} do not end in chunked: 400`, codings(value), refused()],
  ),
  ["9112 6.3", "nor do these two lines", codings("chunked", "identity"), refused()],
  ["9112 6.3", "a length does not make up for that", post("hello", "Transfer-Encoding: identity"), refused()],
  ["9112 7.1", "chunked with a parameter is refused", codings("chunked;a=b"), refused()],
  ["9112 6.1", "an unknown coding inside the chunks is 501", codings("unknown, chunked"), refused(501)],
  [
    "9112 6.1",
    "chunks in HTTP/1.0 are refused",
    head(`POST ${events} HTTP/1.0`, "Connection: keep-alive", "Transfer-Encoding: chunked") + helloChunks,
    refused(),
  ],
  ["9112 5.1", "a space before the colon does not hide Transfer-Encoding", framed("Content-Length: 15", "Transfer-Encoding : chunked"), refused()],
  ["9112 5.1", "nor Content-Length", framed("Content-Length : 15", "Transfer-Encoding: chunked"), refused()],
];

export const choices = [
  ["9110 8.6", "two lengths that agree are refused", lengths(5, 5), refused()],
  ["9110 8.6", "also in one line", lengths("5, 5"), refused()],
  ["9112 6.1", "a length and then chunked is refused", framed("Content-Length: 15", "Transfer-Encoding: chunked"), refused()],
  ["9112 6.1", "chunked and then a length is refused", framed("Transfer-Encoding: chunked", "Content-Length: 3"), refused()],
  ["9112 6.1", "also if the length is 0", framed("Content-Length: 0", "Transfer-Encoding: chunked"), refused()],
  ["9112 6.1", "chunked twice is 501", codings("chunked, chunked"), refused(501)],
  ["9112 6.1", "two lines of codings are refused", codings("chunked", "chunked"), refused()],
  ["9112 7.2", "gzip is not a known coding", codings("gzip, chunked"), refused(501)],
  ["9112 5.2", "a folded coding is refused", codings("\r\n chunked"), refused()],
  ["9110 7.6.1", "a length that Connection names still counts", post(inner, "Connection: Content-Length"), stored(inner)],
  ["9112 9.3", "a small body that nobody wants is read over", head("POST /nowhere HTTP/1.1", host, innerLength) + inner, answered(404)],
  ["9112 9.3", "a large one ends the connection", head("POST /nowhere HTTP/1.1", host, "Content-Length: 100000") + inner, thenClosed(answered(404))],
];

// The RFC wants empty members of a list ignored. A proxy that does not would see these bodies end elsewhere.
export const departures = [
  ["9110 5.6.1.2", "a comma before chunked is refused", codings(", chunked"), refused(501)],
  ["9110 5.6.1.2", "a comma behind chunked is refused", codings("chunked,"), refused()],
];
