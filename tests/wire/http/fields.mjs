// The syntax of field lines.

import { answered, events, get, hello, host, post, postHead, refused, stored } from "../support/requests.mjs";

const field = (...lines) => post("hello", ...lines);
const many = (count) => Array.from({ length: count }, (_, i) => `X-${i}: value`);

export const demands = [
  ["9110 5.1", "names may have any case", `${postHead("cONTENT-lENGTH: 5").replace("Host", "hOST")}hello`, stored("hello")],
  ["9110 5.1", "a name may have every character of a token", field("!#$%&'*+-.^_`|~09azAZ: a"), stored("hello")],
  ["9110 5.1", "an underscore is no hyphen", field("Content_Length: 1", "Transfer_Encoding: chunked"), stored("hello")],
  ["9110 5.1", "an empty name is refused", field(": a"), refused()],
  ...[...' "(),/;<=>?@[\\]{}\0\v\x7f\xe9'].map((mark) => [
    "9110 5.1",
    `the byte ${mark.charCodeAt(0).toString(16)} in a name is refused`,
    field(`X${mark}Y: a`),
    refused(),
  ]),
  ["9112 5", "a line without a colon is refused", field("Word"), refused()],
  ["9112 5.1", "a space before the colon is refused", field("X : a"), refused()],
  ["9112 5.1", "a tab before the colon is refused", field("X\t: a"), refused()],
  ["9112 5.1", "no space is needed behind the colon", `${postHead("Content-Length:5")}hello`, stored("hello")],
  ["9112 5.1", "spaces and tabs around a value are not part of it", `${postHead("Content-Length: \t 5\t ")}hello`, stored("hello")],
  ["9110 5.5", "a value may be empty", field("X:", "Y:  "), stored("hello")],
  ["9110 5.5", "a value may hold tabs, colons and bytes above 127", field("X: a\tb:c\x80\xff"), stored("hello")],
  ["9112 2.2", "the line breaks of Unicode end no line", field("X: \xc2\x85Content-Length: 1\xe2\x80\xa8Content-Length: 2"), stored("hello")],
  [
    "9110 5.3",
    "lines of one name are one list",
    get("/streams", "Accept: image/png", "Accept: application/json", "Accept: image/gif"),
    answered(200),
  ],
  ["9110 5.4", "a value that is too long is refused", field(`X: ${"a".repeat(70_000)}`), refused(431)],
  ["9110 5.4", "so is such a name", field(`${"X".repeat(70_000)}: a`), refused(431)],
  ["9110 5.4", "and too many lines", field(...many(6000)), refused(431)],
];

export const choices = [
  ["9110 5.4", "a thousand lines are served", field(...many(1000)), stored("hello")],
  ["9112 2.2", "a space before the first field is refused", hello(`POST ${events} HTTP/1.1`, " X: a", host), refused()],
  ["9112 2.2", "an empty line of LF alone is refused", field().replace("\r\n\r\n", "\r\n\n"), refused()],
  ["9112 5.2", "a line folded with a space is refused", field("X: a", " b"), refused()],
  ["9112 5.2", "a line folded with a tab is refused", field("X: a", "\tb"), refused()],
  ["9112 5.2", "a line of one space is refused", field(" ", "X: a"), refused()],
  ...[..."\0\r\n\x01\f\x7f"].map((mark) => [
    "9110 5.5",
    `the byte ${mark.charCodeAt(0).toString(16)} in a value is refused`,
    field(`X: a${mark}Y: b`),
    refused(),
  ]),
];
