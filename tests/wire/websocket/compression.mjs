// Messages on a connection that has agreed on permessage-deflate.

import { constants, deflateRawSync } from "node:zlib";
import { deflated, hex, opcodes } from "../../support/raw.mjs";
import {
  asking,
  beforeRef,
  closed,
  echo,
  first,
  fragments,
  frame,
  joined,
  last,
  messageBytesMax,
  notUnderstood,
  padded,
  ping,
  pong,
  text,
} from "../support/frames.mjs";
import { bytewise } from "../support/tables.mjs";

const rsv1 = { rsv: 4 };
const compressed = (...parts) => text(joined(parts), rsv1);
const flushed = (payload) => joined(deflated(payload), hex("0000ffff"));

/** It stands earlier in its message, too, so that a compressor refers back. */
const ref = "Unsubscribe";
const message = asking(ref);
const rest = message.subarray(beforeRef.length);
const referring = deflated(rest, { dictionary: Buffer.from(beforeRef) });
const [start, end] = [deflated(message).subarray(0, 20), deflated(message).subarray(20)];
const spread = (distance) => message.toString().replace(",", `,${" ".repeat(distance)}`);

export const demands = [
  ["7692 7.2.2", "a compressed message arrives", bytewise(compressed(deflated(message))), [echo(ref)]],
  [
    "7692 6",
    "compressed and plain messages may alternate",
    [compressed(deflated(asking("a"))), text(asking("b")), compressed(deflated(asking("c")))],
    [..."abc"].map(echo),
  ],
  ...[125, 126, 65_535, 65_536].map((length) => [
    "7692 6",
    `a compressed message may follow a plain one of ${length} bytes`,
    [text(padded("a", length)), compressed(deflated(message))],
    [echo("a"), echo(ref)],
  ]),
  ["7692 7.2.1", "a block may be stored", compressed(deflated(message, { level: 0 })), [echo(ref)]],
  ["7692 7.2.1", "or have the fixed codes", compressed(deflated(message, { strategy: constants.Z_FIXED })), [echo(ref)]],
  ["7692 7.2.1", "or codes of its own", compressed(deflated(spread(1000), { strategy: constants.Z_HUFFMAN_ONLY })), [echo(ref)]],
  ["7692 7.2.3.5", "a block may refer to the one before", compressed(flushed(beforeRef), referring), [echo(ref)]],
  [
    "7692 7.2.3.4",
    "a block may be final, and the next message arrives, too",
    [compressed(deflateRawSync(message), hex("00")), compressed(deflated(asking("b")))],
    [echo(ref), echo("b")],
  ],
  ["7692 7.2.1", "a block may follow a final one", compressed(deflateRawSync(beforeRef), deflated(rest)), [echo(ref)]],
  ["7692 7.2.1", "and refer to it", compressed(deflateRawSync(beforeRef), referring), [echo(ref)]],
  ["7692 7.2.1", "the empty block at the end may be final", compressed(flushed(message), hex("01")), [echo(ref)]],
  ["7692 7.2.1", "a message may be empty", compressed(hex("00")), [notUnderstood]],
  ...[9, 12, 15].map((windowBits) => [
    "7692 7.2.2",
    `a client may use a window of ${windowBits} bits`,
    compressed(deflated(spread(2 ** windowBits - 320), { windowBits })),
    [echo(ref)],
  ]),
  ...[16_383, 16_384, 16_385, 131_072].map((length) => [
    "7692 7.2.2",
    `a message may inflate to ${length} bytes`,
    compressed(deflated(padded("a", length))),
    [echo("a")],
  ]),
  ["7692 6.2", "it may come in fragments of one byte", fragments(deflated(message), 1, rsv1), [echo(ref)]],
  ["7692 6.2", "a ping between them is not compressed", [first(start, rsv1), ping("p"), last(end)], [pong("p"), echo(ref)]],
  ["7692 6.2", "the first may be empty", [first("", rsv1), last(deflated(message))], [echo(ref)]],
  ["7692 7.2.3.6", "the last may be an empty block", [first(flushed(message), rsv1), last(hex("00"))], [echo(ref)]],
  ["7692 6.1", "RSV1 on a continuation fails", [first(start, rsv1), last(end, rsv1)], [closed(1002)]],
  ["7692 6.1", "also in a plain message", [first(""), last(deflated(message), rsv1)], [closed(1002)]],
  ...["ping", "pong", "close"].map((name) => ["7692 6.1", `RSV1 on a ${name} fails`, frame(opcodes[name], "", rsv1), [closed(1002)]]),
  ...[1, 2, 5, 6].map((rsv) => ["6455 5.2", `the reserved bits ${rsv} still fail`, text(deflated(message), { rsv }), [closed(1002)]]),
  ["7692 6.1", "what is inflated must be UTF-8", compressed(deflated(asking(hex("eda080")))), [closed(1007)]],
  ["7692 6.1", "to its end", compressed(deflated(joined(message, hex("c3")))), [closed(1007)]],
  ["6455 10.4", "a message may inflate to the limit", compressed(deflated(padded("a", messageBytesMax))), [echo("a")]],
  ["6455 10.4", "and not beyond", compressed(deflated(padded("a", messageBytesMax + 1))), [closed(1009)]],
];

export const choices = [
  ["7692 7.2.2", "a block of the reserved type is 1007", compressed(hex("06 00")), [closed(1007)]],
  ["7692 7.2.2", "so is a stored block whose lengths disagree", compressed(hex("00 0100 0000 61 00")), [closed(1007)]],
  ["7692 7.2.2", "and a message that ends inside a block", compressed(deflated(message, { level: 0 }).subarray(0, 20)), [closed(1007)]],
  ["7692 7.2.2", "and one without any block", compressed(), [closed(1007)]],
  [
    "7692 7.1.1.2",
    "and one that refers to the message before",
    [compressed(deflated(message)), compressed(deflated(message, { dictionary: message }))],
    [echo(ref), closed(1007)],
  ],
  [
    "7692 7.1.1.2",
    "also if that ended in a final block",
    [compressed(deflateRawSync(message), hex("00")), compressed(deflated(message, { dictionary: message }))],
    [echo(ref), closed(1007)],
  ],
  [
    "6455 7.4.1",
    "a binary message between compressed ones is 1003, even if it would inflate",
    [compressed(deflated(message)), frame(opcodes.binary, deflated(message)), compressed(deflated(message))],
    [echo(ref), closed(1003)],
  ],
  ["6455 7.4.1", "a compressed binary message is 1003", frame(opcodes.binary, deflated(message), rsv1), [closed(1003)]],
];
