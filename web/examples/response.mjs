// The backend of docs/guides/llm-streaming.md. It serves response.html, and publishes each response to its own stream.
//
//   node response.mjs http://127.0.0.1:8080 3000
//
// The arguments are the gateway's URL and the backend's port. client.mjs is a copy of the gateway's /streamld/client.js.

import { randomUUID } from "node:crypto";
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import { text as readBody } from "node:stream/consumers";
import { setTimeout } from "node:timers/promises";
import { createClient } from "./client.mjs";

const defaultGateway = "http://127.0.0.1:8080";
const [gateway = defaultGateway, port = "3000"] = process.argv.slice(2);
const client = createClient({ url: gateway });

/**
 * A stand-in for a model. Call your model's SDK here.
 * @param {string} prompt
 */
async function* generate(prompt) {
  const text =
    `You asked: ${prompt} Reload this page while I am writing. The text so far comes back ` +
    "from the stream, and the rest follows as I produce it. No word is lost or repeated.";
  for (const word of text.split(" ")) {
    await setTimeout(200);
    yield `${word} `;
  }
}

/** @type {(id: string, payload: object, options?: object) => Promise<unknown>} */
const publish = (id, payload, options) =>
  client.publish(`response.${id}`, payload, { signal: AbortSignal.timeout(30_000), ...options });

/**
 * @param {string} id
 * @param {string} prompt
 */
async function produce(id, prompt) {
  try {
    // Waiting for each publish keeps the pieces in order.
    for await (const text of generate(prompt)) await publish(id, { type: "text", text });
    await publish(id, { type: "done" }, { close: true });
  } catch (error) {
    if (error.code === "stream-closed") return; // The response was stopped.
    console.error(`response ${id}: ${error.message}`);
    // If this fails too, the --close-after rule closes the stream later.
    await publish(id, { type: "failed" }, { close: true }).catch(() => {});
  }
}

createServer(async (request, response) => {
  try {
    if (request.method === "POST" && request.url === "/ask") {
      const prompt = await readBody(request);
      const id = randomUUID();
      await publish(id, { type: "start", prompt });
      produce(id, prompt); // Not awaited: generation continues after this request ends.
      response.end(id);
    } else {
      const page = await readFile(new URL("response.html", import.meta.url), "utf8");
      response.writeHead(200, { "Content-Type": "text/html" });
      response.end(page.replaceAll(defaultGateway, gateway));
    }
  } catch (error) {
    console.error(error);
    response.writeHead(500).end();
  }
}).listen(Number(port), "127.0.0.1", () => console.log(`Open http://127.0.0.1:${port}`));
