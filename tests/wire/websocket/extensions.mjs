// Offers of extensions, and the parameters of permessage-deflate.

import { handshake, upgraded } from "../support/handshakes.mjs";

const offer = (value) => handshake({ "Sec-WebSocket-Extensions": value });
const deflate = (parameters) => offer(`permessage-deflate; ${parameters}`);

const terms = "permessage-deflate; server_no_context_takeover; client_no_context_takeover";
const accepted = upgraded({ extensions: terms });
const acceptedWindow = (bits) => upgraded({ extensions: `${terms}; client_max_window_bits=${bits}` });
const declined = upgraded();

const flags = ["server_no_context_takeover", "client_no_context_takeover"];
const windows = ["server_max_window_bits", "client_max_window_bits"];
const malformed = [
  "=;,",
  "a b",
  '"a"',
  "; a",
  "a;",
  "a;; b",
  "a; b=",
  "a; =c",
  "a; b=c=d",
  'a; b="c',
  'a; b=""',
  'a; b="c\\"',
  'a; b="c, permessage-deflate"',
];

export const demands = [
  ...["x-unknown", "x-webkit-deflate-frame", "permessage-deflate2", 'a; b; c=d; e="f\\g", h', "a; permessage-deflate"].map((value) => [
    "6455 9.1",
    `the offer ${value} is answered by none`,
    offer(value),
    declined,
  ]),

  ["6455 9.1", "offers may stand in several lines", offer(["x-unknown", "permessage-deflate"]), accepted],
  ["6455 9.1", "spaces and empty members are ignored", offer(", permessage-deflate\t;client_max_window_bits = 10 ,"), acceptedWindow(10)],
  ["6455 9.1", "a value may be quoted", deflate('client_max_window_bits="10"'), acceptedWindow(10)],
  ["7692 5", "of two offers only one is accepted", offer("permessage-deflate, permessage-deflate"), accepted],
  ["7692 5", "a declined offer leaves nothing in the next", deflate("server_max_window_bits=15; unknown, permessage-deflate"), accepted],
  ...["unknown", "unknown=1", "server_max_window_bits", ...flags.map((name) => `${name}=1`)].map((parameter) => [
    "7692 7",
    `${parameter} is declined`,
    deflate(parameter),
    declined,
  ]),
  ...[...flags, ...windows.map((name) => `${name}=15`)].map((parameter) => [
    "7692 7",
    `${parameter} twice is declined`,
    deflate(`${parameter}; ${parameter}`),
    declined,
  ]),
  ...windows.flatMap((name) =>
    ["7", "16", "015", "+15", "x"].map((bits) => ["7692 7.1.2", `${name}=${bits} is declined`, deflate(`${name}=${bits}`), declined]),
  ),
  ...flags.map((name) => ["7692 7.1.1", `${name} is accepted`, deflate(name), accepted]),
  [
    "7692 7.1.2.1",
    "an accepted window of the server is confirmed",
    deflate("server_max_window_bits=15"),
    upgraded({ extensions: `${terms}; server_max_window_bits=15` }),
  ],
];

export const choices = [
  ["7692 7.1.1", "neither side takes its context over", offer("permessage-deflate"), accepted],
  ...[8, 9, 14].map((bits) => ["7692 7.1.2.1", `a server's window of ${bits} bits is declined`, deflate(`server_max_window_bits=${bits}`), declined]),
  ["7692 5", "the next offer is then accepted", deflate("server_max_window_bits=10, permessage-deflate"), accepted],
  ["7692 7.1.2.2", "client_max_window_bits is answered by no limit", deflate("client_max_window_bits"), accepted],
  ...[8, 15].map((bits) => [
    "7692 7.1.2.2",
    `a client's window of ${bits} bits is confirmed`,
    deflate(`client_max_window_bits=${bits}`),
    acceptedWindow(bits),
  ]),
];

export const departures = malformed.map((value) => ["6455 9.1", `the malformed offer ${value} is declined`, offer(value), declined]);
