// Publishes a model's response in the provider's own format. See docs/guides/llm-streaming.md.
// For Anthropic, import from "@anthropic-ai/sdk", and call `provider.messages.create`.
// client.mjs is a copy of the gateway's /streamld/client.js.

import OpenAI from "openai";
import { createClient } from "./client.mjs";

const client = createClient({ url: "http://127.0.0.1:8080" });
const provider = new OpenAI();

export async function relay(id, request) {
  const response = await provider.chat.completions.create({ ...request, stream: true }).asResponse();
  // With this key, a second attempt fails instead of appending another response to the first.
  await client.publishEach(`response.${id}`, response, { close: true, idempotencyKey: id });
}
