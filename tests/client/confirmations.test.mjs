// engines: sqlite
// builds: broad release
//
// A write resolves only with the gateway's confirmation.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { connect } from "../support/client.mjs";
import { foreignResponses, startForeignServer, startRedirector } from "../support/foreign_server.mjs";
import { sharedGateway } from "../support/gateway.mjs";
import { readAll } from "../support/http.mjs";
import { within } from "../support/wait.mjs";

const posts = {
  publish: (client, stream) => client.publish(stream, 2),
  publishMany: (client, stream) => client.publishMany([{ stream, payload: 3 }]),
  deleteKey: (client, stream) => client.deleteKey(stream, "key"),
  closeStream: (client, stream) => client.closeStream(stream),
};
const writes = {
  ...posts,
  saveOffset: (client, stream) => client.saveOffset(stream, "worker", 1),
  savePosition: (client, stream) => client.savePosition(`${stream}*`, "worker", "0"),
  setRetention: (client, stream) => client.setRetention(stream, { count: 7 }),
  setPrefixRetention: (client, prefix) => client.setRetention({ prefix }, { count: 7 }),
  removeRetention: (client, stream) => client.removeRetention(stream),
  deleteStream: (client, stream) => client.deleteStream(stream, { guardConsumers: false }),
};
const publishEach = (client, stream) => client.publishEach(stream, [1]);

describe("a write", () => {
  const gateway = sharedGateway();

  for (const [name, response] of Object.entries(foreignResponses))
    it(`fails with ${name}`, async (t) => {
      const server = await startForeignServer(t, response);
      for (const [method, write] of Object.entries({ ...writes, publishEach }))
        await assert.rejects(within(write(connect(t, server), "s"), method), { code: `http-${response[0]}` }, method);
    });

  // After 301 and 302, fetch replaces only a POST with a GET.
  for (const [status, affected] of Object.entries({ 301: posts, 302: posts, 303: writes }))
    it(`fails if status ${status} turns it into a GET, and names the target`, async (t) => {
      const stream = `redirect-${status}`;
      const direct = connect(t, gateway);
      await direct.publish(stream, 1);
      await direct.setRetention(stream, { count: 5 });
      await direct.saveOffset(stream, "worker", 0);
      const server = await startRedirector(t, gateway, Number(status));

      for (const [method, write] of Object.entries(affected))
        await assert.rejects(within(write(connect(t, server), stream), method), new RegExp(`redirected to ${gateway.base}/`), method);
      await assert.rejects(publishEach(connect(t, server), stream), /redirects/);

      assert.equal((await readAll(gateway, stream)).length, 1);
    });

  for (const status of [307, 308])
    it(`follows status ${status}`, async (t) => {
      const client = connect(t, await startRedirector(t, gateway, status));
      for (const [method, write] of Object.entries(writes)) await within(write(client, `redirect-${status}`), method);
    });
});
