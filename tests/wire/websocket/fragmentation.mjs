// Messages in several frames.

import { opcodes } from "../../support/raw.mjs";
import {
  asking,
  close,
  closed,
  echo,
  first,
  fragments,
  frame,
  last,
  messageBytesMax,
  middle,
  notUnderstood,
  padded,
  ping,
  pong,
  text,
} from "../support/frames.mjs";
import { bytewise } from "../support/tables.mjs";

const message = asking("a");
const [start, end] = fragments(message, 30);
const singleBytes = fragments(message, 1);

export const demands = [
  ["6455 5.4", "two fragments are one message", [start, end], [echo("a")]],
  ["6455 5.4", "a fragment may be one byte", singleBytes, [echo("a")]],
  ["6455 5.4", "any fragment may be empty", [first(""), middle(""), middle(message), middle(""), last("")], [echo("a")]],
  ["6455 5.4", "all may be", [first(""), middle(""), last("")], [notUnderstood]],
  ...[64, 1300, 65_536].map((size) => ["6455 5.4", `140 kB arrive in fragments of ${size}`, fragments(padded("a", 140_000), size), [echo("a")]]),
  ["6455 5.4", "a message leaves nothing in the next", [start, end, text(asking("b")), ...fragments(asking("c"), 7)], [..."abc"].map(echo)],
  ["6455 5.4", "a ping may stand between fragments", bytewise([start, ping("p"), end]), [pong("p"), echo("a")]],
  ["6455 5.4", "or before each", singleBytes.flatMap((one, i) => [ping(`${i}`), one]), [...singleBytes.map((_, i) => pong(`${i}`)), echo("a")]],
  ["6455 5.4", "a pong may stand between fragments", [start, frame(opcodes.pong, "p"), end], [echo("a")]],
  ["6455 5.4", "a close between fragments drops the message", [first(message), close(1000), last("")], [closed(1000)]],
  ["6455 5.4", "a last fragment of nothing fails", last(message), [closed(1002)]],
  ["6455 5.4", "a middle fragment of nothing fails", middle(""), [closed(1002)]],
  ["6455 5.4", "a whole message has no continuation", [text(message), last("")], [echo("a"), closed(1002)]],
  ["6455 5.4", "nor has a last fragment", [start, end, middle(" ")], [echo("a"), closed(1002)]],
  ["6455 5.4", "nor a ping", [ping("p"), last(message)], [pong("p"), closed(1002)]],
  ["6455 5.4", "a message inside another fails", [start, text(message), end], [closed(1002)]],
  ["6455 5.4", "so does a second start", [first(""), start], [closed(1002)]],
  ["6455 5.4", "and a binary frame", [start, frame(opcodes.binary, "x")], [closed(1002)]],
  ["6455 10.4", "the limit holds for all fragments together", fragments(padded("a", messageBytesMax + 1), 60_000), [closed(1009)]],
];
