// Chunked bodies, with their extensions and trailers.

import { answered, chunked, get, helloChunks, refused, stored, thenClosedUnannounced } from "../support/requests.mjs";
import { bytewise } from "../support/tables.mjs";

const sizeLine = (line) => chunked(`${line}\r\nhello\r\n0\r\n\r\n`);
const trailers = (...lines) => chunked(`5\r\nhello\r\n0\r\n${lines.join("\r\n")}\r\n\r\n`);
const everyPart = '02;a="b\\""\r\nhe\r\n3 ;c\r\nllo\r\n0;d=e\r\nX: y\r\n\r\n';
const everyByte = String.fromCharCode(...Array(256).keys());

export const demands = [
  ["9112 7.1", "one chunk is a body", chunked(helloChunks), stored("hello")],
  ["9112 7.1", "chunks, extensions and trailers may be cut anywhere", bytewise(chunked(everyPart), everyPart.length), stored("hello")],
  ["9112 7.1", "20,000 chunks of one byte are a body", chunked(`${"01\r\na\r\n".repeat(20_000)}0\r\n\r\n`), stored("a".repeat(20_000))],
  ["9112 7.1", "the last chunk may be the only one", `${get("/healthz", "Transfer-Encoding: chunked")}0\r\n\r\n`, answered(200)],
  ["9112 7.1", "sizes are hexadecimal in any case", chunked("a\r\n0123456789\r\nA\r\n0123456789\r\n0\r\n\r\n"), stored("0123456789".repeat(2))],
  ["9112 7.1", "a chunk may hold every byte", chunked(`100\r\n${everyByte}\r\n0\r\n\r\n`), stored(everyByte)],
  ["9112 7.1", "also those of a last chunk", chunked("7\r\n\r\n0\r\n\r\n\r\n0\r\n\r\n"), stored("\r\n0\r\n\r\n")],
  ...[4, 16, 40].map((width) => ["9112 7.1", `a size may be filled up to ${width} digits`, sizeLine("5".padStart(width, "0")), stored("hello")]),
  ["9112 7.1", "the last chunk may have several zeros", chunked("5\r\nhello\r\n000\r\n\r\n"), stored("hello")],
  ...["", "g", "+5", "-5", "0x5", "0_5", "5.0", " 5", "0 5", "5h", "5\0", ";a"].map((size) => [
    "9112 7.1",
    `the size ${JSON.stringify(size)} is refused`,
    sizeLine(size),
    refused(),
  ]),
  ["9112 7.1", "the size 2^32 + 5 is not 5", sizeLine("100000005"), refused(413)],
  ["9112 7.1", "the size 2^64 - 1 is not negative", sizeLine("ffffffffffffffff"), refused()],
  ["9112 7.1", "the size 2^64 + 5 is not 5", sizeLine("10000000000000005"), refused()],
  ["9112 7.1", "more data than the size says is refused", sizeLine("3"), refused()],
  ["9112 7.1", "less is refused", sizeLine("6"), refused()],
  ...["\n", "\r", "\r\r\n", ""].flatMap((end) => [
    ["9112 7.1", `${JSON.stringify(end)} does not end a size`, chunked(`5${end}hello\r\n0\r\n\r\n`), refused()],
    ["9112 7.1", `${JSON.stringify(end)} does not end the data`, chunked(`5\r\nhello${end}0\r\n\r\n`), refused()],
  ]),
  ["9112 7.1", "nor do any two bytes", chunked("5\r\nhelloXX0\r\n\r\n"), refused()],
  ["9112 7.1", "an empty line between chunks is refused", chunked("5\r\nhello\r\n\r\n0\r\n\r\n"), refused()],
  ...[";a", ";a=b", ";a=b;c;d=e", ';a=""', ';a="b; c=\\"d\\\\"', " ;\ta = b"].map((extension) => [
    "9112 7.1.1",
    `the extension ${JSON.stringify(extension)} is ignored`,
    sizeLine(`5${extension}`),
    stored("hello"),
  ]),
  ...[";a\nb", ";a\rb", ";a=\0", ';a="\n"', ';a="b', ';a="b\\"', ';a="b\\'].map((extension) => [
    "9112 7.1.1",
    `the extension ${JSON.stringify(extension)} is refused`,
    sizeLine(`5${extension}`),
    refused(),
  ]),
  ["9112 7.1.2", "trailers are no part of the body", trailers("X: a", "Y:"), stored("hello")],
  ...["Content-Length: 50", "Transfer-Encoding: chunked", "Host: other.example", "Content-Type: application/json", "Connection: close"].map(
    (line) => ["9112 7.1.2", `the trailer ${line} does not count as a header`, trailers(line), stored("hello")],
  ),
  ...["Word", ": a", "X : a", "X: a\0", "X: a\rb"].map((line) => [
    "9112 7.1.2",
    `the trailer ${JSON.stringify(line)} is refused`,
    trailers(line),
    refused(),
  ]),
  ["9112 7.1.2", "a request is no trailer", chunked(`5\r\nhello\r\n0\r\n${get("/healthz")}`), refused()],
];

export const choices = [
  ["9112 2.2", "spaces behind a size are read over", sizeLine("5 \t"), stored("hello")],
  ["9112 2.2", "so are extensions without a name", sizeLine("5;;=b"), stored("hello")],
  ["9112 2.2", "LF alone does not end a trailer", trailers("X: a\nY: b"), refused()],
  ["9112 2.2", "nor the body", chunked("5\r\nhello\r\n0\r\n\n"), refused()],
  ["9112 5.2", "a folded trailer is refused", trailers("X: a", " b"), refused()],
  ["9110 2.3", "a size of more than 64 digits is refused", sizeLine("5".padStart(65, "0")), refused()],
  ["9112 7.1.1", "more than 16 KiB of extensions in all are refused", chunked(`${`1;${"e".repeat(1000)}\r\na\r\n`.repeat(17)}0\r\n\r\n`), refused()],
  ["9110 5.4", "more than 16 KiB of trailers are refused", trailers(`X: ${"a".repeat(17_000)}`), refused()],
  [
    "9112 9.3",
    "a request that needs no body is answered before its broken chunks end the connection",
    `${get("/healthz", "Transfer-Encoding: chunked")}g`,
    thenClosedUnannounced(answered(200)),
  ],
];
