// engines: sqlite
// builds: asan
//
// What a gateway sends, as RDF, fits the shapes that it serves, in the judgement of an independent SHACL engine.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import jsonld from "jsonld";
import { Parser, Store } from "n3";
import Validator from "rdf-validate-shacl";
import { sharedGateway } from "../../support/gateway.mjs";
import { at, call, fill, publish } from "../../support/http.mjs";
import { withSse } from "../../support/sse.mjs";
import { withWs } from "../../support/websocket.mjs";
import { expand, namespace } from "./support/linked_data.mjs";

const graphOf = (text) => new Store(new Parser().parse(text));

describe("shapes", () => {
  const gateway = sharedGateway();
  const get = async (path) => (await call(gateway, "GET", path, { headers: { accept: "application/ld+json" } })).json;
  const close = (stream) => call(gateway, "POST", at(stream, "/events?close=true"));

  /** The members at fault. A graph without a node of `type` would fit any shape, so it must have one. */
  async function faults(document, type, change = (shapes) => shapes) {
    const graph = graphOf(await jsonld.toRDF(await expand(gateway, document), { format: "application/n-quads" }));
    assert.ok(graph.countQuads(null, null, namespace + type, null) > 0, `no ${type} in ${JSON.stringify(document)}`);
    const shapes = await call(gateway, "GET", "/streamld/model/envelope.ttl");
    const report = await new Validator(graphOf(change(shapes.text))).validate(graph);
    return report.results.map(({ path }) => path?.value.slice(namespace.length));
  }

  const assertFits = async (document, type) => assert.deepEqual(await faults(document, type), [], JSON.stringify(document));

  async function assertLive(path, request, types) {
    const check = async (next) => {
      for (const type of types) {
        let message = await next();
        while (["Position", "Subscribed", "CaughtUp"].includes(message["@type"])) message = await next();
        await assertFits(message, type);
      }
    };
    await withSse(gateway, `${path}&format=ld%2Bjson&gap=event`, {}, (events) => check(async () => JSON.parse((await events.next()).data)));
    await withWs(
      gateway,
      "",
      (socket) => {
        socket.send({ ...request, ref: 1 });
        return check(() => socket.next());
      },
      { protocols: ["streamld.ld+json"] },
    );
  }

  const kinds = {
    object: (stream) => publish(gateway, stream, { n: 1 }),
    list: (stream) => publish(gateway, stream, [1, 2]),
    null: (stream) => publish(gateway, stream, null),
    tombstone: (stream) => call(gateway, "POST", at(stream, "/events?key=k&tombstone=true")),
  };
  for (const [stream, write] of Object.entries(kinds))
    test(`pages, frames and ends fit, of a stream and of a pattern: ${stream}`, async () => {
      await write(stream);
      await close(stream);
      const match = `${stream}*`;
      for (const [path, subject] of [
        [at(stream, "/events?after=0"), { stream }],
        [`/events?match=${match}&after=0`, { match }],
      ]) {
        await assertFits(await get(path), "EventEnvelope");
        await assertLive(path, { ...subject, after: 0 }, ["ReplicationFrame", "StreamEnded"]);
      }
    });

  for (const [stream, lose] of Object.entries({ trimmed: "/events?through=3", deleted: "" }))
    test(`gap signals fit, of a stream and of a pattern: ${stream}`, async () => {
      await publish(gateway, stream, 1);
      const match = `${stream}*`;
      const { next } = await get(`/events?match=${match}`);
      for (const n of [2, 3, 4]) await publish(gateway, stream, n);
      await call(gateway, "DELETE", at(stream, lose));
      for (const [path, request] of [
        [at(stream, "/events?after=1"), { stream, after: 1 }],
        [`/events?match=${match}&after=${next}`, { match, after: next }],
      ]) {
        // The page of one stream begins at what is left, or is a 404.
        if (request.match) await assertFits(await get(path), "GapSignal");
        await assertLive(path, request, ["GapSignal"]);
      }
    });

  test("a broken shape and a broken document are caught", async () => {
    await fill(gateway, "broken", 1);
    const page = await get(at("broken", "/events"));
    await assertFits(page, "EventEnvelope");
    assert.deepEqual(await faults(page, "EventEnvelope", (shapes) => shapes.replace("xsd:boolean", "xsd:string")), ["isSnapshot"]);
    for (const [name, wrong] of Object.entries({ sequence: 0, streamId: ["a", "b"], isSnapshot: "perhaps", payload: null }))
      assert.deepEqual(await faults({ ...page, events: [{ ...page.events[0], [name]: wrong }] }, "EventEnvelope"), [name]);
  });
});
