// engines: sqlite
// builds: broad asan
//
// When the gateway rejects a command's request, the error names the command's own options, never curl's or HTTP parameters.

import assert from "node:assert/strict";
import { before, describe, test } from "node:test";
import { program, sharedGateway } from "../../support/gateway.mjs";
import { at, call, fill } from "../../support/http.mjs";
import { run } from "../../support/process.mjs";

const httpAdvice = /curl|-H |--json|--data|Content-?Type|Idempotency-Key|If-Match|PUT|percent-encoded segment|`(after|last|since|key|from)`/;

// The arguments, the expected message, and standard input.
const errors = [
  [["publish", "s", "{id:7}"], /double quotes.*streamld publish STREAM < FILE/],
  [["publish", "s", "{'id':7}"], /double quotes.*streamld publish STREAM < FILE/],
  [["publish", "s", "<a/>"], /add --type/],
  [["publish", "s", "hello"], /add --type/],
  [["publish", "s", "%7B%7D"], /not valid JSON/],
  [["publish", "s", "{} {}"], /not valid JSON/],
  [["publish", "s", ""], /payload is empty/],
  [["publish", "s"], /--ndjson/, "{}\n{}\n"],
  [["publish", "s"], /--type application\/octet-stream/, Buffer.from('"\xe4"', "latin1")],
  [["publish", "s", "--type", "text/plain; charset=utf-8"], /--type application\/octet-stream/, Buffer.from([0xff, 0x41])],
  [["publish", "s", "--ndjson"], /line 2: /, "1\n{id:7}\n"],
  [["publish", "s", "--ndjson"], /line 1: /, "<a/>\n"],
  [["publish", "s", "--ndjson", "--key", "a\tb"], /--key must be/, "1\n"],
  [["publish", "s", "--type", "application/x-ndjson"], /use --ndjson instead/, "[\n1\n]"],
  [["publish", "s", "a", "--type", "multipart/form-data"], /--type 'multipart/],
  [["publish", "s", "a", "--type", "application/x-www-form-urlencoded"], /--type 'application/],
  [["publish", "s", "a", "--type", "text"], /--type 'text'/],
  [["publish", "s", "1", "--if-match", "99"], /head of the stream is 3, which does not match --if-match/],
  [["publish", "s", "1", "--idempotency-key", "ä"], /--idempotency-key must be/],
  [["publish", "keyed", "2", "--idempotency-key", "used"], /use a new --idempotency-key/],
  [["publish", "..", "1"], /'\.\.' is not a valid name/],
  [["read", "missing"], /'missing' does not exist; run streamld streams/],
  [["consumers", "missing", "c", "--reset", "0"], /'missing' does not exist/],
  [["read", "s", "--last", "x"], /--last must be a whole number, not 'x'/],
  [["read", "s", "--since", "noon"], /--since must be a time/],
  [["read", "s", "--limit", "0"], /--limit must be at least 1/],
  [["tail", "s", "--since", "1h", "--latest"], /only one of --after, --last/],
  [["tail", "s.*", "--match", "--last", "1", "--latest"], /applies only to a single stream/],
  [["tail", "s*", "--match", "--last", "10001"], /at most 10000/],
  [["tail", "s*", "--match", "--after", "7"], /--after must be 0 or a position/],
];

describe("a command's error", { concurrency: 2 }, () => {
  const gateway = sharedGateway();
  before(async () => {
    await fill(gateway, "s", 3);
    await call(gateway, "POST", at("keyed", "/events"), { body: "1", headers: { "Idempotency-Key": "used" } });
  });

  for (const [words, expected, input = ""] of errors) {
    test(`${words.join(" ")} ${JSON.stringify(String(input))}`, async () => {
      const { code, stderr } = await run(program, [...words, "--url", gateway.base], { input });

      assert.equal(code, 1, stderr);
      assert.match(stderr, expected);
      assert.doesNotMatch(stderr, httpAdvice);
    });
  }
});
