// Ping, pong and close.

import { hex, opcodes } from "../../support/raw.mjs";
import { asking, close, closed, closedWithAnyOf, echo, frame, joined, last, padded, ping, pong, text } from "../support/frames.mjs";

const codes = [1000, 1001, 1002, 1003, 1007, 1008, 1009, 1010, 1011, 3000, 3999, 4000, 4999];
const noCodes = [0, 999, 1004, 1005, 1006, 1015, 1016, 1100, 2000, 2999];
const numbers = Array.from({ length: 100 }, (_, i) => `${i}`);

export const demands = [
  ...[0, 1, 125].map((length) => ["6455 5.5.2", `a ping of ${length} bytes gets them back`, ping("p".repeat(length)), [pong("p".repeat(length))]]),
  ["6455 5.5.3", "they need not be text", ping(hex("00 ff fe c0 80")), [pong(hex("00 ff fe c0 80"))]],
  ["6455 5.5.3", "a pong that nobody asked for gets no answer", [frame(opcodes.pong, ""), frame(opcodes.pong, hex("ff")), ping("p")], [pong("p")]],
  ...["ping", "pong", "close"].flatMap((name) => [
    ["6455 5.5", `a ${name} of 126 bytes fails`, frame(opcodes[name], joined(hex("03e8"), "x".repeat(124))), [closed(1002)]],
    ["6455 5.5", `a ${name} in fragments fails`, [frame(opcodes[name], hex("03e8"), { isFinal: false }), last("x")], [closed(1002)]],
    ["6455 5.2", `a short ${name} with a long length fails`, frame(opcodes[name], hex("03e8"), { lengthBytes: 2 }), [closed(1002)]],
  ]),
  ...codes.map((code) => ["6455 5.5.1", `a close with ${code} is answered with it`, close(code), [closed(code)]]),
  ...noCodes.map((code) => ["6455 7.4", `a close with ${code} fails`, close(code), [closed(1002)]]),
  ["6455 5.5.1", "a close of one byte fails", frame(opcodes.close, hex("03")), [closed(1002)]],
  ["6455 5.5.1", "a reason may be 123 bytes of UTF-8", close(1000, "\u20ac".repeat(41)), [closed(1000)]],
  ["6455 1.4", "a message behind a close gets no answer", [close(1000), text(asking("a"))], [closed(1000)]],
  ["6455 1.4", "nor does a ping", [close(1000), ping()], [closed(1000)]],
  ["6455 1.4", "nor a second close", [close(1000), close(1001)], [closed(1000)]],
  ["6455 1.4", "nor a malformed frame", [close(1000), frame(3, "")], [closed(1000)]],
  ["6455 7.1.7", "nothing is answered behind a failure", [frame(3, ""), ping(), text(asking("a")), close(1001)], [closed(1002)]],
];

export const choices = [
  ["6455 5.5.3", "each of many pings gets its pong", numbers.map((number) => ping(number)), numbers.map(pong)],
  [
    "6455 5.5.1",
    "what came before a close is answered first",
    [text(padded("a", 100_000)), ping("p"), close(1000)],
    [echo("a"), pong("p"), closed(1000)],
  ],
  ["6455 5.5.1", "a close without a code is answered with 1000", frame(opcodes.close, ""), [closed(1000)]],
  ...[1012, 1013].map((code) => ["6455 11.7", `${code}, which was registered later, is a code`, close(code), [closed(code)]]),
  ["6455 7.4.2", "1014, which the RFC reserves, is answered with 1002 or echoed", close(1014), [closedWithAnyOf(1002, 1014)]],
  ...[5000, 65_535].map((code) => ["6455 7.4.2", `${code}, which is in no range, is echoed`, close(code), [closed(code)]]),
  ...["ff", "c3", "eda080"].map((bytes) => ["6455 8.1", `the reason ${bytes} fails with 1002, not 1007`, close(1000, hex(bytes)), [closed(1002)]]),
];
