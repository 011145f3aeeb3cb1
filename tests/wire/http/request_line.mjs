// Method, target and version, and what may stand before them.

import { preface } from "../support/http2_frames.mjs";
import { answered, events, get, head, hello, host, post, refused, stored, thenClosed } from "../support/requests.mjs";
import { bytewise } from "../support/tables.mjs";

const line = (text) => hello(text, host);
const target = (text) => line(`POST ${text} HTTP/1.1`);
const version = (text) => line(`POST ${events} ${text}`);
const notAllowed = answered({ status: 405, fields: { allow: /\bPOST\b/ } });

export const demands = [
  ["9112 2.1", "a plain request is served", bytewise(post("hello"), 10), stored("hello")],
  ["9112 2.1", "its line may be cut anywhere", bytewise(head("GET / HTTP/1.0")), thenClosed(answered(200))],
  ["9112 2.2", "an empty line before it is ignored", `\r\n${post("hello")}`, stored("hello")],
  ["9112 2.2", "so is one behind a body", `${post("a")}\r\n${post("b")}`, stored("a", "b")],
  ["9112 2.2", "a byte-order mark before it is refused", `\xef\xbb\xbf${post("hello")}`, refused()],
  ["9112 2.2", "the start of a TLS handshake is refused", "\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03\r\n\r\n", refused()],
  ["9112 2.2", "a bare CR does not end the line", hello(`POST ${events} HTTP/1.1\r${host}`), refused()],
  ["9112 3", "a method alone is refused", head("GET"), refused()],
  ["9112 3", "a line without a method is refused", line(`${events} HTTP/1.1`), refused()],
  ["9112 3", "a line without a target is refused", line("POST HTTP/1.1"), refused()],
  ["9112 3", "a line without a version is refused", head("GET /streams"), refused()],
  ["9112 3", "a fourth word is refused", version("HTTP/1.1 more"), refused()],
  ["9112 3", "a line of 8,000 bytes is served", target(`${events}?_=${"a".repeat(8000)}`), stored("hello")],
  ["9112 3", "a target that is too long is 414", target(`${events}?_=${"a".repeat(20_000)}`), refused(414)],
  ["9112 3", "so is one that does not end", `GET /${"a".repeat(70_000)}`, refused(414)],
  ...["PO(ST", "PO:ST", "PO\0ST", "P\xd6ST"].map((method) => [
    "9112 3.1",
    `the method ${JSON.stringify(method)} is refused`,
    line(`${method} ${events} HTTP/1.1`),
    refused(),
  ]),
  ["9112 3.1", "post is not POST", line(`post ${events} HTTP/1.1`), notAllowed],
  ["9110 15.5.6", "a 405 lists the methods", head(`TRACE ${events} HTTP/1.1`, host), notAllowed],
  ...["http/1.1", "HTTP/1", "HTTP/1.", "HTTP/.1", "HTTP/01.1", "HTTP/1.10", "HTTP/1,1", "HTTP/ 1.1", "HTTP1.1", "HTTPS/1.1", "HTTP/a.b"].map(
    (text) => ["9112 2.3", `the version ${text} is refused`, version(text), refused()],
  ),
  ...["20", "09", "00", "0d", "1b", "7f"].map((byte) => [
    "9112 3.2",
    `the byte ${byte} in a target is refused`,
    target(`${events}?_=a${Buffer.from(byte, "hex")}b`),
    refused(),
  ]),
  ["9112 3.2.1", "a path without its first slash is refused", target(events.slice(1)), refused()],
  ["9112 3.2.1", "a query alone is refused", target("?a=b"), refused()],
  ["9112 3.2.1", "a query may be empty", target(`${events}?`), stored("hello")],
  ["9112 3.2.1", "a URL in a query is not the target", target(`${events}?_=http://other.example/?`), stored("hello")],
  ["9112 3.2.1", "two slashes do not begin a host", target(`//localhost${events}`), answered(404)],
  ["9112 3.2.2", "an absolute target is served", target(`http://localhost:8080${events}?_=1`), stored("hello")],
  ["9110 4.2.3", "its scheme and host may have any case", target(`HTTP://LocalHost${events}`), stored("hello")],
  ["9110 4.2.3", "its empty path is the root", get("http://localhost"), answered(200)],
  ["9112 3.2.3", "host and port are no target of a POST", target("localhost:80"), refused()],
  ["9112 3.2.4", "the asterisk is a target of OPTIONS", head("OPTIONS * HTTP/1.1", host), answered(204)],
  ["9112 3.2.4", "and of no other method", get("*"), refused()],
  [
    "9112 11.1",
    "an encoded line break does not reach the answer's head",
    get("/a%0d%0aX-Split:%20yes"),
    answered({ status: 404, fields: { "x-split": null } }),
  ],
];

export const choices = [
  ["9112 2.2", "any CR and LF before a request are ignored", `\r\n\n\r\r\n${post("hello")}`, stored("hello")],
  ["9112 2.2", "lines that end in LF alone are refused", post("hello").replaceAll("\r", ""), refused()],
  ["9112 3", "a space before the method is refused", ` ${post("hello")}`, refused()],
  ["9112 3", "two spaces before the target are refused", target(` ${events}`), refused()],
  ["9112 3", "two spaces before the version are refused", version(" HTTP/1.1"), refused()],
  ["9112 3", "a space behind the version is refused", version("HTTP/1.1 "), refused()],
  ["9112 3", "tabs between the words are refused", line(`POST\t${events}\tHTTP/1.1`), refused()],
  ["9112 3", "bytes above 127 in a target are taken as if encoded", target(`${events}?_=\xc3\xa9`), stored("hello")],
  ["9112 3", "a fragment is part of the path", target(`${events}#part`), answered(404)],
  ["9112 3", "a broken percent-encoding is a 400 that keeps the connection", target(`${events}?key=%zz`), answered(400)],
  ["9110 9.1", "an unknown method is 405, not 501", line(`BREW ${events} HTTP/1.1`), notAllowed],
  ["9110 9.3.6", "CONNECT is refused", head("CONNECT localhost:80 HTTP/1.1", host), refused()],
  ["9110 7.4", "an https target in the clear is taken to come from a proxy", target(`https://localhost${events}`), stored("hello")],
  ["9110 7.4", "another scheme is refused", target(`ftp://localhost${events}`), refused()],
  ...["0.9", "1.2", "2.0", "9.9"].map((number) => ["9110 6.2", `HTTP/${number} is 400`, version(`HTTP/${number}`), refused()]),
  ["9113 3.4", "the HTTP/2 preface after a request is 400", get("/healthz") + preface, thenClosed(answered(200, 400))],
];
