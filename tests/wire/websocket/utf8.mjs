// Text is UTF-8 as RFC 3629 has it, wherever frames and packets cut it.

import { hex } from "../../support/raw.mjs";
import { asking, beforeRef, closed, echo, first, fragments, joined, last, middle, ping, pong, text } from "../support/frames.mjs";
import { bytewise } from "../support/tables.mjs";

const valid = {
  "the ends of one and two bytes": "\x7f\x80\u07ff",
  "the ends of three bytes": "\u0800\u0fff\u1000\uffff",
  "the neighbours of the surrogates": "\ud7ff\ue000",
  "the ends of four bytes": "\u{10000}\u{3ffff}\u{40000}\u{fffff}\u{100000}\u{10ffff}",
  "a byte-order mark and the replacement character": "\ufeff\ufffd",
  noncharacters: "\ufdd0\ufffe\u{1fffe}\u{10fffe}",
};

// Behind the last byte before the bar, nothing can make it valid.
const invalid = {
  "a continuation of nothing": ["80|", "bf|", "c3a980|", "f09f988080|"],
  "a character that breaks off": ["c220|", "c2c2|80", "e120|", "e18020|", "f1808020|", "f180c0|80"],
  "a form that is too long": ["c0|80", "c1|bf", "e080|af", "e09f|bf", "f080|80af", "f08f|bfbf"],
  "a surrogate": ["eda0|80", "edbf|bf", "eda0|bdedb880"],
  "beyond U+10FFFF": ["f490|8080", "f5|808080", "f7|bfbfbf", "f8|88808080", "fc|8480808080"],
  "no byte of UTF-8": ["fe|", "ff|"],
};
const faults = Object.entries(invalid).flatMap(([what, all]) =>
  all.map((one) => ({ what, whole: one.replace("|", ""), telling: one.split("|")[0] })),
);
const mixed = "a\xe9\u20ac\u{1f600}z";

export const demands = [
  ...Object.entries(valid).map(([what, ref]) => [
    "6455 5.6",
    `${what} arrive, in one frame and in fragments of 1, 2 and 3 bytes`,
    [100, 1, 2, 3].flatMap((size) => fragments(asking(ref), size)),
    Array(4).fill(echo(ref)),
  ]),
  ["6455 5.6", "a packet may end inside a character", bytewise(text(asking(mixed))), [echo(mixed)]],
  [
    "6455 5.6",
    "a ping and an empty fragment may stand inside a character",
    [first(joined(beforeRef, hex("e2"))), ping(hex("ff")), middle(""), last(joined(hex("82ac"), '"}'))],
    [pong(hex("ff")), echo("\u20ac")],
  ],
  ...faults.map(({ what, whole }) => ["6455 8.1", `${whole} fails: ${what}`, text(asking(hex(whole))), [closed(1007)]]),
  ...["c3", "e2", "e282", "f0", "f09f", "f09f98"].map((bytes) => [
    "6455 8.1",
    `a message that ends in ${bytes} fails`,
    text(hex(bytes)),
    [closed(1007)],
  ]),
  ["6455 8.1", "also before an empty last fragment", [first(hex("c3")), last("")], [closed(1007)]],
  ["6455 8.1", "a character does not go on in the next message", [text(hex("c3")), text(hex("a9"))], [closed(1007)]],
  ...[8, 9, 10, 11, 12, 13, 14, 15, 70_000].map((count) => [
    "6455 8.1",
    `a fault behind ${count} bytes of ASCII is found`,
    text(joined(" ".repeat(count), hex("80"), asking("a"))),
    [closed(1007)],
  ]),
];

// None of these messages comes to its end.
export const choices = faults.flatMap(({ telling }) => [
  ["6455 8.1", `${telling} fails at once in fragments of one byte`, fragments(hex(`${telling}00`), 1).slice(0, -1), [closed(1007)]],
  ["6455 8.1", `${telling} fails at once inside a frame`, text(hex(`${telling}00`)).subarray(0, -1), [closed(1007)]],
]);
