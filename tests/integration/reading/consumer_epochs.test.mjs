// engines: sqlite postgres
// builds: broad asan
//
// Saving an offset together with the epoch in which its event arrived.

import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { sharedGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, fill, streamInfo } from "../../support/http.mjs";
import { letLook, renewEpochs } from "../../support/restore.mjs";
import { deleteStream } from "../../support/retention.mjs";
import { withWs } from "../../support/websocket.mjs";

describe("an offset with an epoch", () => {
  const gateway = sharedGateway();
  const put = (stream, body) => call(gateway, "PUT", at(stream, "/consumers/c"), { body: JSON.stringify(body) });
  const saved = async (stream) => (await call(gateway, "GET", at(stream, "/consumers/c"))).json.offset;
  const ways = {
    async HTTP(stream, body) {
      const { status, json } = await put(stream, body);
      assert.equal(status, json["@type"] === "GapSignal" ? 409 : 200);
      return json;
    },
    WebSocket: (stream, body) => withWs(gateway, "", (socket) => socket.ask({ "@type": "SaveOffset", stream, consumer: "c", ...body })),
  };

  for (const [name, save] of Object.entries(ways)) {
    test(`${name} saves it only in that epoch`, async () => {
      await fill(gateway, name, 5);
      const { epoch } = await streamInfo(gateway, name);
      assert.equal((await save(name, { offset: 3, epoch })).advanced, true);

      await renewEpochs(gateway);
      await letLook(gateway);
      const current = (await streamInfo(gateway, name)).epoch;
      for (const offset of [5, 9]) {
        const gap = await save(name, { offset, epoch });
        assert.deepEqual([gap["@type"], gap.reason, gap.epoch, gap.head], ["GapSignal", "epoch", current, 5]);
      }
      assert.equal(await saved(name), 3);
      assert.equal((await save(name, { offset: 4, epoch: current })).offset, 4);
    });

    test(`${name} reports a deleted stream as a gap`, async () => {
      const stream = `deleted-${name}`;
      await fill(gateway, stream, 2);
      const { epoch } = await streamInfo(gateway, stream);
      await deleteStream(gateway, stream);
      assert.equal((await save(stream, { offset: 2, epoch })).deleted, true);

      await fill(gateway, stream, 2);
      assert.equal((await save(stream, { offset: 2, epoch })).reason, "epoch");
      assert.equal(await saved(stream), 0);
    });
  }

  test("an invalid epoch is refused", async () => {
    await fill(gateway, "invalid", 1);
    for (const epoch of ["", "XYZ", 7, null]) assertProblem(await put("invalid", { offset: 1, epoch }), 400, "invalid-parameter");
  });
});
