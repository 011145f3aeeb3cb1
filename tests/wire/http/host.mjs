// Host, and the host of an absolute target. This gateway publishes as localhost only; /healthz takes any name.

import { answered, events, head, hello, host, refused, stored, thenClosed } from "../support/requests.mjs";

const hosts = (...values) => hello(`POST ${events} HTTP/1.1`, ...values.map((value) => `Host: ${value}`));
const absolute = (authority, ...fields) => hello(`POST http://${authority}${events} HTTP/1.1`, ...fields);

const valid = ["a.example", "A.EXAMPLE.:80", "a_b-c~d", "a%41", "localhost:", "127.0.0.1:65535", "[::1]", "[::ffff:127.0.0.1]:80"];
const invalidNames = ["local host", "localhost, localhost", "user@localhost", "localhost/a", "localhost?a", "localhost#a", "a\\b"];
const odd = ["<a>", "a%4", "caf\xe9", "::1", "[::1", "::1]", "[]", "[localhost]", "[1:2]", "[::1]80", ":80", "localhost:http", "localhost:80:80"];

export const demands = [
  ["9112 3.2", "a request without Host is refused", hosts(), refused()],
  ["9112 3.2", "two that differ are refused", hosts("localhost", "other.example"), refused()],
  ["9112 3.2", "two that agree are refused", hosts("localhost", "localhost"), refused()],
  ["9112 3.2", "two are refused in HTTP/1.0, too", hello(`POST ${events} HTTP/1.0`, host, host), refused()],
  ["9112 3.2", "HTTP/1.0 needs none", hello(`POST ${events} HTTP/1.0`), thenClosed(stored("hello"))],
  ["9110 5.3", "it need not come first", hello(`POST ${events} HTTP/1.1`, "X: a", host), stored("hello")],
  ...valid.map((value) => ["9110 7.2", `${value} is a host`, head("GET /healthz HTTP/1.1", `Host: ${value}`), answered(200)]),
  ...invalidNames.map((value) => ["9112 3.2", `the Host ${value} is refused`, hosts(value), refused()]),
  ["9112 3.2", "an absolute target needs Host all the same", absolute("localhost"), refused()],
  ["9112 3.2.2", "a target that is served counts, whatever Host says", absolute("localhost", "Host: other.example"), stored("hello")],
  ["9112 3.2.2", "so does one that is not", absolute("other.example", host), answered(403)],
  ["9112 3.2.2", "also where there is no Host", hello(`POST http://other.example${events} HTTP/1.0`), thenClosed(answered(403))],
  ["9110 4.2.1", "a target with an empty host is refused", absolute("", "Host: other.example"), refused()],
  ...odd.map((value) => ["9110 4.2.1", `a target with the host ${value} is refused`, absolute(value, host), refused()]),
  ["9110 4.2.1", "a target whose host has a quote is refused", absolute('a"b', host), refused()],
  ["9110 4.2.4", "a target with a user is refused", absolute("user@localhost", host), refused()],
];

export const choices = [
  ["9112 3.3", "an empty Host means this server", hosts(""), stored("hello")],
  ["9112 3.2", "a comma counts as two hosts", hosts("localhost,localhost"), refused()],
  ["9110 7.4", "a host that is not served is 403, not 421", hosts("other.example"), answered(403)],
];

export const departures = [
  ...odd.map((value) => ["9112 3.2", `the Host ${value} is taken for a name`, head("GET /healthz HTTP/1.1", `Host: ${value}`), answered(200)]),
  ["9112 3.2", "such a name is not served", hosts("<a>"), answered(403)],
];
