// engines: sqlite postgres
// builds: broad asan
//
// The ETag of a page, and If-None-Match.

import assert from "node:assert/strict";
import { before, describe, test } from "node:test";
import { sharedGateway } from "../../support/gateway.mjs";
import { assertProblem, at, call, fill, publish } from "../../support/http.mjs";
import { renewEpochs } from "../../support/restore.mjs";
import { deleteStream } from "../../support/retention.mjs";
import { compact, writeKeys } from "../../support/tables.mjs";

describe("the ETag of a page", () => {
  const gateway = sharedGateway();
  const tagOf = async (path) => (await call(gateway, "GET", path)).headers.etag;
  const revalidate = (path, tag, headers = {}, method = "GET") => call(gateway, method, path, { headers: { ...headers, "if-none-match": tag } });
  const orders = "/streams/orders/events";
  before(() => fill(gateway, "orders", 120));

  async function assertInvalidates(paths, change) {
    const tags = await Promise.all(paths.map(tagOf));
    const statuses = () => Promise.all(paths.map(async (path, i) => (await revalidate(path, tags[i])).status));
    assert.deepEqual(await statuses(), Array(paths.length).fill(304));
    await change();
    assert.deepEqual(await statuses(), Array(paths.length).fill(200));
  }

  test("an unchanged page gets 304 in either encoding", async () => {
    for (const path of [orders, `${orders}?last=1`, `${orders}?format=cloudevents`, "/events?prefix=orders"]) {
      const { headers } = await call(gateway, "GET", path);
      assert.match(headers.etag, /^W\/"/);
      for (const [method, coding] of [
        ["GET", "identity"],
        ["GET", "gzip, identity;q=0"],
        ["HEAD", "gzip"],
      ]) {
        const answer = await revalidate(path, `"other", ${headers.etag}`, { "accept-encoding": coding }, method);
        assert.deepEqual([answer.status, answer.text], [304, ""], path);
        for (const name of ["etag", "vary", "cache-control"]) assert.equal(answer.headers[name], headers[name]);
        // A cache would overwrite its stored headers with these.
        for (const name of ["link", "content-encoding"]) assert.equal(answer.headers[name], undefined);
      }
    }
  });

  test("it does not match another format, filter or cursor", async () => {
    const tag = await tagOf(orders);
    for (const accept of ["application/ld+json", "application/cloudevents-batch+json"])
      assert.equal((await revalidate(orders, tag, { accept })).status, 200);
    for (const query of ["key=a", "after=1", "limit=99"]) assert.equal((await revalidate(`${orders}?${query}`, tag)).status, 200);
  });

  for (const [name, change] of Object.entries({
    publish: (stream) => publish(gateway, stream, 1),
    close: (stream) => call(gateway, "POST", at(stream, "/events?close=true")),
    trim: (stream) => call(gateway, "DELETE", at(stream, "/events?through=1")),
    deletion: (stream) => deleteStream(gateway, stream).then(() => fill(gateway, stream, 9)),
    restore: () => renewEpochs(gateway),
  })) {
    test(`a ${name} changes it`, async () => {
      await fill(gateway, name, 9);
      await assertInvalidates([at(name, "/events?after=3&limit=2&strict=false"), at(name, "/events?last=2&format=cloudevents")], () => change(name));
    });
  }

  test("a trim of kept events changes it, although the stream's bounds stay the same", async () => {
    await writeKeys(gateway, "table", ["a", "b", "c"]);
    await compact(gateway, "table", 2);
    await assertInvalidates(["/streams/table/events?from=latest"], () => call(gateway, "DELETE", "/streams/table/events?through=2"));
  });

  test("a trim and a deletion change the tag of a pattern's page", async () => {
    await fill(gateway, "room.1", 9);
    const paths = ["/events?prefix=room.&limit=2"];
    await assertInvalidates(paths, () => call(gateway, "DELETE", "/streams/room.1/events?through=1"));
    await assertInvalidates(paths, () => deleteStream(gateway, "room.1"));
  });

  test("long-polls, ranges, gaps and errors ignore If-None-Match", async () => {
    for (const [status, path, headers] of [
      [200, `${orders}?after=0&wait=60`],
      [200, orders, { accept: "application/x-ndjson" }],
      [409, `${orders}?epoch=0123456789abcdef`],
      [404, "/streams/missing/events"],
    ]) {
      const answer = await revalidate(path, "*", headers);
      assert.deepEqual([answer.status, answer.headers.etag], [status, undefined], path);
    }
  });

  test("the tags of a page and of its stream are not interchangeable", async () => {
    const [pageTag, streamTag] = [await tagOf(orders), await tagOf("/streams/orders")];
    const publishIf = (tag) => call(gateway, "POST", orders, { headers: { "if-match": tag }, body: "1" });

    assert.equal((await revalidate(orders, streamTag)).status, 200);
    for (const tag of [pageTag, pageTag.slice(2)]) assertProblem(await publishIf(tag), 412, "precondition-failed");
    assert.equal((await publishIf(streamTag)).status, 201);
  });
});
