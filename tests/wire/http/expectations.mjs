// Expect. A client that waits for the 100 is in http.test.mjs.

import { answered, chunked, events, head, hello, helloChunks, host, post, postHead, refused, stored, thenClosed } from "../support/requests.mjs";

const expect = "Expect: 100-continue";
/** The 100 may be left out once some of the body is there. */
const continued = { ...answered({ status: 201, mayContinue: true }), payloads: ["hello"] };

export const demands = [
  ["9110 10.1.1", "a client need not wait for the 100", post("hello", expect), continued],
  ["9110 10.1.1", "nor with chunks", chunked(helloChunks, expect), continued],
  ["9110 10.1.1", "the expectation may have any case", post("hello", "Expect: 100-CONTINUE"), continued],
  ["9110 10.1.1", "a body that is too large is refused before it comes", postHead(expect, "Content-Length: 100000000"), refused(413)],
  ["9110 10.1.1", "HTTP/1.0 gets no 100", hello(`POST ${events} HTTP/1.0`, expect), thenClosed(stored("hello"))],
  ["9110 5.6.1.2", "an empty Expect expects nothing", post("hello", "Expect:"), stored("hello")],
  ["9110 5.6.1.2", "empty members of Expect are ignored", post("hello", "Expect: , 100-continue,"), continued],
];

export const choices = [
  ["9110 10.1.1", "an unknown expectation is 417", post("hello", "Expect: 200-ok"), refused(417)],
  ["9110 10.1.1", "also beside the known one", post("hello", `${expect}, other`), refused(417)],
  ["9110 10.1.1", "also in a second line", post("hello", expect, "Expect: other"), refused(417)],
  ["9110 10.1.1", "a request without a body gets no 100", head("GET /healthz HTTP/1.1", host, expect), answered(200)],
  [
    "9110 10.1.1",
    "an answer in place of the 100 ends the connection",
    head("POST /nowhere HTTP/1.1", host, expect, "Content-Length: 1000"),
    thenClosed(answered(404)),
  ],
];
