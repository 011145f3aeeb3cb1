// engines: sqlite
// builds: release
//
// Replays the conversation of docs/reference/websocket.md, whose blocks are marked `json send` and `json receive`.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import WebSocket from "ws";
import { operatorFile } from "../support/credentials.mjs";
import { startGateway } from "../support/gateway.mjs";
import { publish } from "../support/http.mjs";
import { Inbox } from "../support/wait.mjs";
import { withWs } from "../support/websocket.mjs";

const markdown = await readFile(new URL("../../docs/reference/websocket.md", import.meta.url), "utf8");
const blocks = [...markdown.matchAll(/^```(.+)\n([\s\S]*?)^```$/gm)].map(([, info, text]) => ({ info, text }));
const firstBlock = (info) => blocks.find((block) => block.info === info).text;

/** Replaces the values that differ from run to run with their types. */
function stable(message) {
  const variableFields = ["epoch", "createdAt", "createdAtMs", "detail"];
  return JSON.stringify(message, (field, value) => (variableFields.includes(field) ? typeof value : value));
}

test("the gateway replies as the page shows", async (t) => {
  const { token } = JSON.parse(firstBlock("json send"));
  const tokens = operatorFile(`${token} {"publish":["*"],"subscribe":["*"],"consumers":["billing"]}\n`, t);
  const gateway = await startGateway(t, { args: ["--tokens", tokens, "--heartbeat", "1s"] });

  await withWs(gateway, "?heartbeat=message", async (client) => {
    for (const { info, text } of blocks) {
      if (info === "json send") client.send(text);
      if (info !== "json receive") continue;
      const expected = JSON.parse(text);
      const isNext = (message) => message["@type"] !== "Heartbeat" || expected["@type"] === "Heartbeat";
      assert.equal(stable(await client.take(isNext, text)), stable(expected));
    }
  });
});

test("the JavaScript example logs the payloads of its stream", async (t) => {
  const gateway = await startGateway(t);
  await publish(gateway, "chat", { text: "hello" });
  const logged = new Inbox();

  const code = `${firstBlock("js").replace("ws://127.0.0.1:8080", gateway.ws)}return socket;`;
  const socket = new Function("WebSocket", "console", code)(WebSocket, { log: (value) => logged.push(value) });

  assert.deepEqual(await logged.next(), { text: "hello" });
  socket.terminate();
});

test("the JSON-LD example subscribes to the stream that its URL identifies", async (t) => {
  const gateway = await startGateway(t, { args: ["--public-url", "https://events.example", "--insecure-open"] });

  const reply = await withWs(gateway, "", (client) => client.ask(JSON.parse(firstBlock("json"))));

  assert.deepEqual([reply["@type"], reply.stream], ["Subscribed", "orders"]);
});
