// engines: sqlite
// builds: release
//
// Runs llm_sdks/, the SDK recipes of docs/guides/llm-streaming.md, with the real packages, against a mock model.

import assert from "node:assert/strict";
import { once } from "node:events";
import { readFile, symlink, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import { join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { DefaultChatTransport, readUIMessageStream } from "ai";
import { openManualPage } from "../support/manual_page.mjs";
import { Inbox, until } from "../support/wait.mjs";
import { copyExample } from "./support/guide_with_files.mjs";

const named = (data) => `event: ${data.type}\ndata: ${JSON.stringify(data)}\n\n`;
const choice = (fields) => `data: ${JSON.stringify({ choices: [{ index: 0, delta: {}, ...fields }] })}\n\n`;

const openai = {
  text: (content) => choice({ delta: { content } }),
  end: `${choice({ finish_reason: "stop" })}data: [DONE]\n`,
  error: 'data: {"error":{"message":"Overloaded"}}\n\n',
  textOf: (chunk) => chunk.choices[0].delta.content,
  adapt: (code) => code,
};
const anthropic = {
  text: (text) => named({ type: "content_block_delta", index: 0, delta: { type: "text_delta", text } }) + named({ type: "ping" }),
  end: named({ type: "message_stop" }),
  error: named({ type: "error", error: { type: "overloaded_error", message: "Overloaded" } }),
  textOf: (event) => event.delta?.text,
  adapt: (code) => code.replace('from "openai', 'from "@anthropic-ai/sdk').replace("chat.completions", "messages"),
};

/** The test writes each response of the model itself. */
async function startModel(t) {
  const responses = new Inbox();
  const server = createServer((request, response) => {
    request.resume();
    responses.push(response.writeHead(200, { "Content-Type": "text/event-stream" }));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => {
    server.close();
    server.closeAllConnections();
  });
  return { url: `http://127.0.0.1:${server.address().port}`, next: () => responses.next("a request to the model") };
}

async function collect(iterable) {
  const items = [];
  for await (const item of iterable) items.push(item);
  return items;
}

test("the SDK recipes of the guide to LLM responses", { timeout: 180_000 }, async (t) => {
  const model = await startModel(t);
  const options = JSON.stringify({ baseURL: model.url, apiKey: "mock" });
  const guide = await openManualPage(t, "docs/guides/llm-streaming.md", { replace: { "streamld serve": "streamld serve --abandon-timeout 1s" } });
  await guide.run();
  await copyExample(guide, "llm_sdks", guide.dir, {
    'import OpenAI from "openai";': `import Sdk from "openai"; const OpenAI = Sdk.bind(null, ${options});`,
    'import { openai } from "@ai-sdk/openai";': `import { createOpenAI } from "@ai-sdk/openai"; const openai = createOpenAI(${options});`,
  });
  await symlink(fileURLToPath(new URL("../node_modules", import.meta.url)), join(guide.dir, "node_modules"));
  const source = (file) => readFile(join(guide.dir, file), "utf8");
  for (const file of ["relay.mjs", "chat.mjs"]) assert.ok((await source(file)).includes(model.url), `${file} uses the mock model`);

  for (const [name, provider] of Object.entries({ openai, anthropic })) {
    const file = join(guide.dir, `${name}.mjs`);
    await writeFile(file, provider.adapt(await source("relay.mjs")) + provider.adapt(await source("read.mjs")));
    const { relay, read } = await import(file);
    const textOf = async (chunks) => (await collect(chunks)).map(provider.textOf).join("");

    /** Starts a response, and reads its first piece while the model is still writing. */
    const begin = async (id) => {
      const relayed = relay(id, { model: "mock", max_tokens: 10, messages: [] });
      const response = await model.next();
      response.write(provider.text("Half"));
      const chunks = (await read(id))[Symbol.asyncIterator]();
      assert.equal(provider.textOf((await chunks.next()).value), "Half");
      return { relayed, response, chunks };
    };

    await t.test(`${name} reads a complete response, and throws once it is deleted`, async () => {
      const { relayed, response, chunks } = await begin(name);
      response.end(provider.text(" and half") + provider.end);
      await relayed;
      assert.equal(await textOf(chunks), " and half");
      assert.equal(await textOf(await read(name)), "Half and half");
      await guide.shell(`streamld delete response.${name} --yes`);
      await assert.rejects(read(name), /GapSignal/);
    });

    await t.test(`${name} cannot append a second attempt to the first`, async () => {
      const id = `${name}.repeated`;
      const { relayed, response } = await begin(id);
      const refused = assert.rejects(relay(id, { model: "mock", max_tokens: 10, messages: [] }), { code: "idempotency-conflict" });
      (await model.next()).end(provider.text("Another") + provider.text(" text") + provider.end);
      await refused;
      response.end(provider.text(" and half") + provider.end);
      await relayed;
      assert.equal(await textOf(await read(id)), "Half and half");
    });

    await t.test(`${name} throws the model's error`, async () => {
      const { relayed, response, chunks } = await begin(`${name}.error`);
      response.end(provider.error);
      await relayed;
      await assert.rejects(collect(chunks), /Overloaded/);
    });

    await t.test(`${name} throws if the model's connection breaks`, async () => {
      const { relayed, response, chunks } = await begin(`${name}.broken`);
      response.destroy();
      await assert.rejects(relayed);
      await assert.rejects(collect(chunks), /terminated|Connection error/);
      await assert.rejects(read(`${name}.broken`).then(collect), /terminated|Connection error/);
    });
  }

  const { GET, POST } = await import(join(guide.dir, "chat.mjs"));
  const transport = new DefaultChatTransport({
    api: `${guide.url(3000)}/api/chat`,
    fetch: (url, init) => (init.method === "POST" ? POST : GET)(new Request(url, init), { params: { id: url.split("/").at(-2) } }),
  });
  const messagesOf = (stream) => collect(readUIMessageStream({ stream, terminateOnError: true }));
  const reloadDuringResponse = async (chatId) => {
    const first = await transport.sendMessages({ chatId, messages: [{ role: "user", parts: [{ type: "text", text: "Why?" }] }] });
    const response = await model.next();
    response.write(openai.text("Half"));
    for await (const chunk of first) if (chunk.type === "text-delta") break;
    return { response, resumed: await transport.reconnectToStream({ chatId }) };
  };

  await t.test("the AI SDK resumes a response after a reload", async () => {
    const { response, resumed } = await reloadDuringResponse("complete");
    response.end(openai.text(" and half") + openai.end);
    assert.equal((await messagesOf(resumed)).at(-1).parts.at(-1).text, "Half and half");
    await until(async () => (await transport.reconnectToStream({ chatId: "complete" })) === null, "no response is in progress");
  });

  await t.test("the AI SDK throws if the gateway shuts down", async () => {
    const { response, resumed } = await reloadDuringResponse("interrupted");
    await guide.stop("gateway", "SIGTERM");
    await assert.rejects(messagesOf(resumed), /terminated/);
    response.end(openai.end);
  });
});
