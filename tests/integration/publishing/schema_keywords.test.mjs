// engines: sqlite
// builds: broad asan
// tools: schemas
//
// What schemas mean: by the official suite, as generators write them, and at the limits.

import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { describe, test } from "node:test";
import { sharedGateway } from "../../support/gateway.mjs";
import { assertProblem } from "../../support/http.mjs";
import { pointersOf, post, putSchema, setSchema } from "../../support/schemas.mjs";
import { needsCommand } from "../../support/tools.mjs";

const suite = "/usr/share/json-schema-test-suite/tests";

/** `count` definitions, each made of a reference to the next. */
const chain = (count, make) => ({
  $ref: "#/$defs/0",
  $defs: { ...Array.from({ length: count }, (_, n) => make({ $ref: `#/$defs/${n + 1}` })), [count]: false },
});

describe("keywords", () => {
  const gateway = sharedGateway();
  const judge = async (schema, text) => {
    await setSchema(gateway, "s", schema);
    return post(gateway, "s", text);
  };

  for (const draft of ["draft4", "draft6", "draft7"])
    test(`are judged as the official suite for ${draft} says`, { skip: needsCommand("test", "-d", suite) }, async (t) => {
      let cases = 0;
      const judgeFile = async (file) => {
        for (const { description, schema, tests } of JSON.parse(readFileSync(`${suite}/${draft}/${file}`))) {
          if (description === "ref overrides any sibling keywords") continue; // Not since 2019-09.
          const set = await putSchema(gateway, file, schema);
          if (JSON.stringify(schema).includes('"$ref":"http://json-schema.org/')) continue; // Nothing is fetched.
          assert.equal(set.status, 200, set.text);
          for (const { data, valid } of tests)
            assert.equal((await post(gateway, file, JSON.stringify(data))).status, valid ? 201 : 422, JSON.stringify({ schema, data }));
          cases += tests.length;
        }
      };
      await Promise.all(
        readdirSync(`${suite}/${draft}`)
          .filter((name) => name.endsWith(".json") && name !== "refRemote.json")
          .map(judgeFile),
      );
      t.diagnostic(`${cases} cases`);
      assert.ok(cases > 250, `${cases}`);
    });

  test("point at what is wrong", async () => {
    const kind = (name) => ({ properties: { kind: { const: name } }, required: [name] });
    for (const [schema, text, pointers] of [
      [
        { properties: { "a/~": { items: { type: "integer" } } }, additionalProperties: false },
        '{"a/~":[1.0,1.5,1e30,"1"],"":1}',
        ["/a~1~0/1", "/a~1~0/3", "/"],
      ],
      [
        {
          $schema: "https://json-schema.org/draft/2020-12/schema",
          $defs: { A: kind("a") },
          items: { anyOf: [{ $ref: "#/$defs/A", type: "object" }, { type: "null" }] },
        },
        "[null,{},1]",
        ["/1/a", "/2"],
      ],
      [{ oneOf: [kind("a"), kind("b")], discriminator: { propertyName: "kind" } }, '{"kind":"b"}', ["/b"]],
      [{ $id: "T0", type: "array", items: { $ref: "T0" } }, "[[],[[1]]]", ["/1/0/0"]],
      [{ prefixItems: [{ type: "string" }, true], items: false }, "[1,2,3]", ["/0", "/2"]],
      [{ dependentRequired: { a: ["b"] }, dependentSchemas: { a: { required: ["c"] } } }, '{"a":1}', ["/a", "/c"]],
      [{ items: { contains: { const: 1 }, minContains: 2, maxContains: 2 } }, "[[1],[1,1],[1,1,1]]", ["/0", "/2"]],
      [{ items: { pattern: "^(?!\\.)(?!.*\\.\\.)(?<user>[a-z.\\u00e9]*)@[^]$" } }, '["é.b@x",".a@x","a..b@x"]', ["/1", "/2"]],
      [{ items: { multipleOf: 0.01, minimum: 0 } }, '[19.99,1234567.89,0.001,"-0.001",18446744073709551615]', ["/2"]],
      [{ items: { format: "date-time" } }, '["2024-02-29T12:00:00Z","2023-02-29T12:00:00Z",{}]', ["/1"]],
      [{ allOf: [{ properties: { a: { type: "string" } } }], unevaluatedProperties: false }, '{"a":1,"b":1}', ["/a", "/b"]],
      [{ oneOf: [kind("a"), kind("b")], unevaluatedProperties: false }, '{"kind":"b"}', ["/b"]],
      [{ enum: ["a"], maxLength: 2 }, '"a\\u0000b"', ["", ""]],
    ])
      assert.deepEqual(pointersOf(await judge(schema, text)), pointers, JSON.stringify(schema));
  });

  test("that cannot be kept are refused with their place", async () => {
    for (const [schema, words] of [
      [{ allOf: [{ $dynamicRef: "#a" }] }, "#/allOf/0/$dynamicRef"],
      [{ $ref: `http://127.0.0.1:${gateway.port}/openapi.json` }, "external schemas are not fetched"],
      [{ $ref: "#/$defs/none" }, "not in this schema"],
      [{ not: { $ref: "#" } }, "cycle"],
      [{ pattern: "(a" }, "#/pattern: is not a supported regular expression: missing closing parenthesis"],
      [{ pattern: "a(?R)?" }, "#/pattern"],
      [{ pattern: "(((ab){2000}){2000}){2000}" }, "too large"],
      [{ multipleOf: 0 }, "#/multipleOf"],
      [{ required: true }, "#/required"],
      [{ schema: {}, mode: "count" }, "the schema itself"],
    ]) {
      const answer = await putSchema(gateway, "s", schema);
      assertProblem(answer, 400, "invalid-payload");
      assert.ok(answer.json.detail.includes(words), answer.text);
    }
  });

  test("have work enough for long enums and for classes of Unicode", async () => {
    for (const [items, value] of [
      [{ enum: Array.from({ length: 5000 }, (_, n) => `c${n}`) }, "c4999"],
      [{ pattern: "^[\\p{L}\\s]{1,30}$" }, "Zoë Ångström"],
      [{ pattern: "^[\\s\\S]{1,1000}$" }, "a".repeat(200)],
      [{ pattern: "^[^\\u0000-\\u001f]{1,500}$" }, "a".repeat(100)],
    ])
      assert.deepEqual(pointersOf(await judge({ items }, JSON.stringify([...Array(1000).fill(value), ""]))), ["/1000"]);
  });

  test("take bounded work", async () => {
    for (const schema of [chain(60, (next) => ({ anyOf: [next, next] })), chain(1000, (next) => ({ allOf: [next] }))])
      assert.match((await judge(schema, "1")).json.detail, /too much work/);
    const many = JSON.stringify([...Array(20_000).keys(), 7]);
    assert.deepEqual(pointersOf(await judge({ uniqueItems: true }, many)), ["/20000"]);
    assert.equal(pointersOf(await judge({ items: false }, many)).length, 20);
    assert.match((await judge({ pattern: "^(a+)+$" }, `"${"a".repeat(200_000)}!"`)).json.detail, /does not satisfy pattern/);
    for (const [pattern, text] of [
      ["^(?:(?=a)a+)+$", `${"a".repeat(100)}!`],
      ["(?=a*b)", "a".repeat(20_000)],
      ["a{15000}(?=b)", `${"a".repeat(14_999)} `.repeat(2)],
    ])
      assert.match((await judge({ not: { pattern } }, `"${text}"`)).json.detail, /too much work/, pattern);
    assert.equal((await judge({ items: { anyOf: [{ $ref: "#" }] } }, "[".repeat(64) + "]".repeat(64))).status, 201);
  });
});
