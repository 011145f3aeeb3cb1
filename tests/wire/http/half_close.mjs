// The client ends its half of the connection behind these bytes.

import { answered, chunked, helloChunks, post, postHead, refused, stored } from "../support/requests.mjs";

export const demands = [
  ["9112 9.6", "whole requests are still answered", post("a") + chunked(helloChunks), stored("a", "hello")],
  ["9112 6.3", "a body that lacks a byte is not stored", post("hello").slice(0, -1), refused()],
  ["9112 6.3", "nor one that lacks all", postHead("Content-Length: 5"), refused()],
  ...Array.from(helloChunks, (_, length) => helloChunks.slice(0, length)).map((part) => [
    "9112 8",
    `the chunks ${JSON.stringify(part)} are not stored`,
    chunked(part),
    refused(),
  ]),
];

export const choices = [
  ["9112 8", "silence gets no answer", "", answered()],
  ["9112 8", "nor does half a request line", "POST /str", answered()],
  ["9112 8", "nor a head without its end", postHead("Content-Length: 0").slice(0, -1), answered()],
];
