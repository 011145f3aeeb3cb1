// The opening handshake.

import { createHash } from "node:crypto";
import { text } from "../support/frames.mjs";
import { handshake, sampleKey, upgraded } from "../support/handshakes.mjs";
import { answered, refused, thenClosed } from "../support/requests.mjs";
import { bytewise } from "../support/tables.mjs";

const key = (value) => handshake({ "Sec-WebSocket-Key": value });
const protocols = (value) => handshake({ "Sec-WebSocket-Protocol": value });
const acceptOf = (value) => createHash("sha1").update(`${value}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`).digest("base64");

const invalid = answered({ status: 400, problem: "invalid-request", fields: { "sec-websocket-accept": null } });
const required = answered({
  status: 426,
  problem: "upgrade-required",
  fields: { upgrade: /^websocket$/, connection: /\bupgrade\b/i, "sec-websocket-version": /^13$/ },
});

export const demands = [
  ["6455 4.2.2", "the key of the RFC's example gets its answer", bytewise(handshake(), 4), upgraded()],
  ...["AAAAAAAAAAAAAAAAAAAAAA==", "+/+/+/+/+/+/+/+/+/+/+w=="].map((value) => [
    "6455 4.2.2",
    `the key ${value} gets its own`,
    key(value),
    upgraded({ accept: acceptOf(value) }),
  ]),
  ["6455 4.2.2", "spaces are no part of the key", key(` ${sampleKey}\t `), upgraded()],
  ["6455 4.2.1", "names may have any case", handshake().replace(/^[\w-]+:/gm, (name) => name.toUpperCase()), upgraded()],
  ["6455 4.2.1", "unknown fields are ignored", handshake({ Cookie: "a=b", "Sec-WebSocket-Other": "c" }), upgraded()],
  ["6455 4.2.1", "the target may be absolute", handshake({}, "GET http://localhost/replication HTTP/1.1"), upgraded()],
  ...["upgrade", "keep-alive, Upgrade", "Upgrade, HTTP2-Settings", " keep-alive ,\tUPGRADE ", ["keep-alive", "Upgrade"]].map((value) => [
    "6455 4.2.1",
    `Connection ${JSON.stringify(value)} asks for it`,
    handshake({ Connection: value }),
    upgraded(),
  ]),
  ...["WebSocket", "h2c, websocket"].map((value) => ["6455 4.2.1", `Upgrade "${value}" asks for it`, handshake({ Upgrade: value }), upgraded()]),
  ...[[], "keep-alive", "upgraded"].map((value) => [
    "6455 4.2.1",
    `Connection ${JSON.stringify(value)} does not`,
    handshake({ Connection: value }),
    required,
  ]),
  ...[[], "h2c", "websockets"].map((value) => ["6455 4.2.1", `Upgrade ${JSON.stringify(value)} does not`, handshake({ Upgrade: value }), required]),
  ["6455 4.2.1", "a POST is no handshake", handshake({}, "POST /replication HTTP/1.1"), answered(405)],
  ["6455 4.2.1", "nor is a HEAD", handshake({}, "HEAD /replication HTTP/1.1"), answered({ status: 400, isHead: true })],
  ["6455 4.2.1", "nor HTTP/1.0", handshake({}, "GET /replication HTTP/1.0"), thenClosed(required)],
  ["6455 4.2.1", "nor a request without Host", handshake({ Host: [] }), refused()],
  ...[[], "", "short", btoa("a".repeat(15)), btoa("a".repeat(17)), sampleKey.slice(0, -2), `${"-_".repeat(11)}==`, [sampleKey, sampleKey]].map(
    (value) => ["6455 4.2.1", `the key ${JSON.stringify(value)} is refused`, key(value), invalid],
  ),
  ...[[], "", "8", "12", "14", "013", "13.0", "13, 8", ["13", "13"]].map((value) => [
    "6455 4.4",
    `the version ${JSON.stringify(value)} is told the right one`,
    handshake({ "Sec-WebSocket-Version": value }),
    required,
  ]),
  ["6455 4.2.1", "a frame behind a refused handshake is no frame", key("short") + text("{}").toString("latin1"), thenClosed(answered(400, 400))],
  ["6455 4.2.2", "an unknown path is 404", handshake({}, "GET /nowhere HTTP/1.1"), answered(404)],
  ["6455 4.2.2", "an origin that is not served is 403", handshake({ Origin: "http://other.example" }), answered(403)],
  ["6455 4.2.2", "its own origin is served", handshake({ Origin: "http://localhost" }), upgraded()],
  ...["streamld", "other, streamld", "other,,streamld", ["other", "streamld"]].map((value) => [
    "6455 4.2.2",
    `the known subprotocol of ${JSON.stringify(value)} is chosen`,
    protocols(value),
    upgraded({ protocol: "streamld" }),
  ]),
  ...["other", "STREAMLD", "streamld2"].map((value) => ["6455 4.2.2", `the subprotocol ${value} is answered by none`, protocols(value), upgraded()]),
  ["9110 7.8", "an expected 100 comes before the 101", handshake({ Expect: "100-continue" }), upgraded({ continues: true })],
];

export const choices = [
  ...["streamld.ld+json, streamld", "streamld,streamld.ld+json"].map((value) => [
    "6455 4.2.2",
    `the first of ${value} is chosen`,
    protocols(value),
    upgraded({ protocol: value.split(",")[0] }),
  ]),
  ["6455 4.2.1", "a handshake with a body is refused", `${handshake({ "Content-Length": 5 })}hello`, invalid],
  ["6455 4.2.1", "the length 0 is no body", handshake({ "Content-Length": 0 }), upgraded()],
  ["9110 7.8", "a path without WebSocket answers as if none were asked for", handshake({}, "GET /streams HTTP/1.1"), answered(200)],
];

export const departures = [
  ...["a b", '"streamld"'].map((value) => ["6455 4.2.1", `the malformed subprotocol ${value} is unknown`, protocols(value), upgraded()]),
  ["6455 4.2.1", "a known one beside it is chosen", protocols("streamld, a/b"), upgraded({ protocol: "streamld" })],
  ["6455 4.3", "an empty list of subprotocols is none", protocols(""), upgraded()],
  ["6455 4.3", "an empty list of extensions is none", handshake({ "Sec-WebSocket-Extensions": "" }), upgraded()],
];
