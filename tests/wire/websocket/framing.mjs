// One frame: its length, mask, reserved bits and opcode.

import { hex, opcodes } from "../../support/raw.mjs";
import { asking, closed, echo, first, frame, last, messageBytesMax, notUnderstood, padded, ping, pong, text } from "../support/frames.mjs";
import { bytewise } from "../support/tables.mjs";

const sound = text(asking("a"));
const headerOf = (length) => hex(`81 ff ${length.toString(16).padStart(16, "0")} 01020304`);

export const demands = [
  ["6455 5.2", "an empty message arrives", text(""), [notUnderstood]],
  ...[125, 126, 127, 128, 65_535, 65_536, 65_537].map((length) => [
    "6455 5.2",
    `a message of ${length} bytes arrives`,
    text(padded("a", length)),
    [echo("a")],
  ]),
  ["6455 5.2", "a frame may be cut anywhere", bytewise(text(padded("a", 126))), [echo("a")]],
  ["6455 5.2", "messages behind each other keep their order", [..."abcdefgh"].map((ref) => text(asking(ref))), [..."abcdefgh"].map(echo)],
  ...[
    [125, 2],
    [125, 8],
    [126, 8],
    [65_535, 8],
  ].map(([length, lengthBytes]) => [
    "6455 5.2",
    `the length ${length} in ${lengthBytes} bytes fails`,
    text(padded("a", length), { lengthBytes }),
    [closed(1002)],
  ]),
  ...[2n ** 32n, 2n ** 63n - 1n, 2n ** 63n, 2n ** 64n - 1n].map((length) => [
    "6455 10.4",
    `the length ${length} is refused without a byte of it`,
    bytewise(headerOf(length)),
    [closed(1009)],
  ]),
  ...["00000000", "ffffffff", "000000ff", "7b224074"].map((key) => [
    "6455 5.3",
    `the mask ${key} is taken off`,
    text(asking("a"), { key: hex(key) }),
    [echo("a")],
  ]),
  [
    "6455 5.3",
    "each fragment has its own mask",
    [first(asking("a").subarray(0, 13)), last(asking("a").subarray(13), { key: hex("01020304") })],
    [echo("a")],
  ],
  ["6455 5.7", "the RFC's masked Hello, as a ping", hex("89 85 37fa213d 7f9f4d5158"), [pong("Hello")]],
  ...["text", "binary", "ping", "pong", "close"].map((name) => [
    "6455 5.1",
    `an empty ${name} frame without a mask fails`,
    frame(opcodes[name], "", { mask: false }),
    [closed(1002)],
  ]),
  ["6455 5.1", "a message without a mask fails", [sound, text(asking("b"), { mask: false })], [echo("a"), closed(1002)]],
  ["6455 5.1", "a continuation without a mask fails", [first(" "), last(asking("a"), { mask: false })], [closed(1002)]],
  ...[1, 2, 3, 4, 5, 6, 7].map((rsv) => [
    "6455 5.2",
    `the reserved bits ${rsv} fail, behind what was sound`,
    [sound, text(asking("b"), { rsv }), ping()],
    [echo("a"), closed(1002)],
  ]),
  ...["binary", "ping", "pong", "close"].map((name) => [
    "6455 5.2",
    `a reserved bit of a ${name} frame fails`,
    frame(opcodes[name], "", { rsv: 2 }),
    [closed(1002)],
  ]),
  ["6455 5.2", "a reserved bit of a continuation fails", [first(" "), last(asking("a"), { rsv: 1 })], [closed(1002)]],
  ...[3, 4, 5, 6, 7, 11, 12, 13, 14, 15].map((opcode) => [
    "6455 5.2",
    `the opcode ${opcode} fails, behind what was sound`,
    [sound, frame(opcode, opcode % 2 ? "" : "x"), ping()],
    [echo("a"), closed(1002)],
  ]),
];

export const choices = [
  ...[0, 125, 65_536].map((length) => [
    "6455 7.4.1",
    `a binary message of ${length} bytes is 1003`,
    frame(opcodes.binary, Buffer.alloc(length, 0xff)),
    [closed(1003)],
  ]),
  ["6455 7.4.1", "so is one in fragments", [frame(opcodes.binary, " ", { isFinal: false }), last(asking("a"))], [closed(1003)]],
  ["6455 10.4", "the longest message arrives", text(padded("a", messageBytesMax)), [echo("a")]],
  ["6455 10.4", "one byte more is 1009", headerOf(messageBytesMax + 1), [closed(1009)]],
];
