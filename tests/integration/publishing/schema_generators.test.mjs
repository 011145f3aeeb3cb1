// engines: sqlite
// builds: broad asan
//
// Schemas as Zod, Pydantic, TypeBox, OpenAPI 3.0 and bundlers write them, and the warnings about what is not checked.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { operatorFile } from "../../support/credentials.mjs";
import { Description } from "../../support/description.mjs";
import { program, runToEnd, sharedGateway } from "../../support/gateway.mjs";
import { at, call } from "../../support/http.mjs";
import { run } from "../../support/process.mjs";
import { post, putSchema, setSchema } from "../../support/schemas.mjs";

describe("a generated schema", () => {
  const gateway = sharedGateway();

  /** The payloads are JSON texts. */
  async function assertValidates(schema, valid, invalid) {
    await setSchema(gateway, "s", schema);
    const expect = (status) => async (payload) => {
      const answer = await post(gateway, "s", payload);
      assert.equal(answer.status, status, `${JSON.stringify(schema)} with ${payload.slice(0, 80)}: ${answer.text}`);
      assert.doesNotMatch(answer.text, /too much work/);
    };
    await Promise.all([...valid.map(expect(201)), ...invalid.map(expect(422))]);
  }

  test("compares 64-bit integers exactly", async () => {
    await assertValidates('{"const":1234567890123456789}', ["1234567890123456789", "1.234567890123456789e18"], ["1234567890123456788"]);
    await assertValidates('{"enum":[18446744073709551615]}', ["18446744073709551615.0"], ["18446744073709551614", "18446744073709551616"]);
    await assertValidates(
      '{"minimum":-9223372036854775808,"maximum":9223372036854775807}',
      ["9223372036854775807", "-9223372036854775808", "-9223372036854775808.0"],
      ["9223372036854775808", "-9223372036854775809"],
    );
    await assertValidates('{"exclusiveMaximum":18446744073709551616}', ["18446744073709551615"], ["18446744073709551616"]);
    await assertValidates('{"exclusiveMinimum":9999999999999998}', ["9999999999999999.0", "1e16"], ["9999999999999998"]);
    await assertValidates('{"multipleOf":10}', ["18446744073709551610", "1e30"], ["18446744073709551611"]);
    await assertValidates('{"uniqueItems":true}', ["[18446744073709551615,18446744073709551614]"], ["[1e19,10000000000000000000]"]);
    await assertValidates('{"const":0.3}', ["0.30", "3e-1"], ["0.30000000000000004"]);
  });

  test("matches patterns as JavaScript does", async () => {
    for (const [regex, ...texts] of [
      [/^P(?:(\d+W)|(?!.*W)(?=\d|T\d)(\d+D)?(T(?=\d)(\d+H)?)?)$/u, "P2W", "P1DT2H", "P", "P1DT", "P2W\n"],
      [/^(?!^[-+.]*$)[+-]?0*(?:\d{0,4}|(?=[\d.]{1,7}0*$)\d{0,4}\.\d{0,2}0*$)$/u, "19.99", "-", "1.234"],
      [/(?<![-.])b(?<=^ab|cb)/u, "ab", "-b", "xb", "xcb"],
      [/^(?<quote>["']).*\k<quote>(.)\2$/u, "'a'bb", "'a\"bb", "'a'bc"],
      [/^[\p{Extended_Pictographic}\p{Emoji_Component}]+$/u, "😀👍🏽", "a"],
      [/^\p{Uppercase_Letter}\p{Script=Greek}\P{gc=Number}$/u, "Éλx", "éλx", "Élx", "Éλ1"],
      [/^\uD83D\uDE00[\uD83D\uDE00-\uD83D\uDE4F]\u{1F600}\cJ[\b]$/u, "😀🙏😀\n\b", "😀a😀\n\b"],
      [/^(?:(?=.)[\w-.]\s[\s\S][^\S\n])$/, "-\u00a0é ", ", a ", "a a\n"],
      [/^(?:(?=.)[^\W\s]\n?)$/u, "a\n", "😀", "-"],
      [/^\p{L}{2,3000}$/u, "é".repeat(3000), "é".repeat(3001), "é"],
      [/^(?:[a-z]{2},){1,3000}$/u, "ab,".repeat(3000), "ab,".repeat(3001)],
      [/^a{2,70000}$/u, "aa", "a".repeat(65_536), "a".repeat(70_000), "a".repeat(70_001), "a"],
      [/^a{1,2147483647}$/u, "aaa", ""],
    ]) {
      const matching = (isWanted) => texts.filter((text) => regex.test(text) === isWanted).map((text) => JSON.stringify(text));
      await assertValidates({ pattern: regex.source }, matching(true), matching(false));
    }
  });

  test("may have many patterns with Unicode classes", async () => {
    const prefixItems = Array.from({ length: 8 }, (_, n) => ({ pattern: `^\\p{L}{1,${50 + n}}$` }));
    const names = (last) => JSON.stringify([...Array(7).fill("Zoë"), last]);
    await assertValidates({ prefixItems }, [names("é".repeat(57))], [names("é".repeat(58))]);
  });

  test("counts only matching branches as evaluated", async () => {
    const has = (name) => ({ properties: { [name]: { const: 1 } }, required: [name] });
    const closed = (schema) => ({ unevaluatedProperties: false, ...schema });
    await assertValidates(closed({ anyOf: [has("a"), has("b")] }), ['{"a":1,"b":1}', "[1]"], ['{"a":1,"b":2}']);
    await assertValidates(closed({ if: has("a"), else: { $ref: "#/$defs/b" }, $defs: { b: has("b") } }), ['{"a":1}', '{"b":1}'], ['{"a":2,"b":1}']);
    await assertValidates({ allOf: [has("a"), closed({})] }, [], ['{"a":1}']);
    await assertValidates(closed({ properties: { a: has("b") } }), ['{"a":{"b":1,"c":1}}'], ['{"b":1,"a":{"b":1}}']);
    await assertValidates({ allOf: [{ prefixItems: [true] }], contains: { const: 2 }, unevaluatedItems: false }, ["[1,2,2]"], ["[1,2,3]"]);
  });

  test("may come from OpenAPI 3.0", async () => {
    await assertValidates({ type: "string", enum: ["a"], nullable: true }, ["null", '"a"'], ['"b"']);
    await assertValidates({ type: "string", nullable: false }, ['"a"'], ["null"]);
    await assertValidates(
      { nullable: true, allOf: [{ $ref: "#/components/schemas/A" }], components: { schemas: { A: { type: "object" } } } },
      ["null", "{}"],
      ["1"],
    );
    await assertValidates({ minimum: 0, exclusiveMinimum: true, maximum: 1, exclusiveMaximum: false }, ["0.5", "1"], ["0", "2"]);
  });

  test("finds the parts of a bundle", async () => {
    const integer = { type: "integer" };
    const draft4 = "http://json-schema.org/draft-04/schema#";
    for (const schema of [
      {
        $id: "https://h.test/a/b/root.json",
        $ref: "../c/./part.json#n",
        $defs: { p: { $id: "/a/c/part.json", $defs: { n: { $anchor: "n", ...integer } } } },
      },
      { $id: "https://h.test", $ref: "part", components: { schemas: { p: { $id: "https://h.test/part", ...integer } } } },
      { $id: "urn:example:root", $ref: "urn:example:root#/$defs/n", $defs: { n: integer } },
      { $ref: "A", examples: [{ $id: "B" }], $defs: { A: { $id: "A", $ref: "B" }, B: { $id: "B", ...integer } } },
      // A pointer from the root inside a part that has kept its $id.
      { $ref: "#/$defs/a", $defs: { a: { $id: "a.json", $ref: "#/$defs/n" }, n: integer } },
      // `id` changes the meaning of "#" only in draft 4.
      { $schema: draft4, $ref: "a.json", n: true, definitions: { a: { id: "a.json", $ref: "#/n", n: integer } } },
      { $ref: "a.json", n: integer, definitions: { a: { id: "a.json", $ref: "#/n", n: true } } },
    ])
      await assertValidates(schema, ["1"], ['"1"']);
  });

  test("is answered with warnings about what is not checked", async () => {
    const warningsOf = async (schema) => (await putSchema(gateway, "w", schema)).json.warnings;
    for (const schema of [true, {}, { title: "a", "x-owner": "b", format: "uuid", $defs: { unused: { format: "ipv6" } } }])
      assert.equal(await warningsOf(schema), undefined);
    for (const schema of [{ title: "a" }, { properties: { a: { description: "b" } } }, { name: "a package" }])
      assert.match((await warningsOf(schema))[0], /checks nothing/);
    assert.match((await warningsOf({ openapi: "3.1.0", components: { schemas: { A: false } } }))[0], /"\$ref": "#\/components\/schemas\/A"/);

    const expected = ['#: the keyword "requierd" is not checked', '#/anyOf/1/format: the format "ipv6" is not checked'];
    assert.deepEqual(await warningsOf({ requierd: [], anyOf: [{ format: "ipv4" }, { format: "ipv6" }, { format: "ipv6" }] }), expected);
    const shown = await call(gateway, "GET", at("w", "/schema"));
    assert.deepEqual(shown.json.warnings, expected);
    new Description((await call(gateway, "GET", "/openapi.json")).json).assertDescribes("GET", "/streams/{stream}/schema", shown);
  });

  test("has its warnings printed by the commands", async (t) => {
    const file = operatorFile('{"type":"string","format":"ipv6"}', t);
    const set = await run(program, ["schema", "w", file, "--url", `http://127.0.0.1:${gateway.port}`]);
    assert.equal(set.stderr, 'streamld: warning: w: #/format: the format "ipv6" is not checked\n');
    assert.match((await runToEnd(["check", "--schema", `*?file=${file}`])).stderr, /"ipv6" is not checked/);
  });
});
