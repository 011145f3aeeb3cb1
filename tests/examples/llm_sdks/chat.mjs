// Two route handlers that let `useChat({ id, resume: true })` continue a response after a reload. They need version 7 of
// `ai`, and a provider such as `@ai-sdk/openai`. See docs/guides/llm-streaming.md.
//
// In production, check that the chat belongs to the user, and keep `inProgress` and the finished messages in your
// database. Pass those messages to `useChat` as `messages`, because the stream has only the current response.
// On a serverless platform, pass the publish's promise to `waitUntil` or its equivalent.
//
// client.mjs is a copy of the gateway's /streamld/client.js.

import { openai } from "@ai-sdk/openai";
import { convertToModelMessages, generateId, streamText, toUIMessageStream, UI_MESSAGE_STREAM_HEADERS } from "ai";
import { createClient } from "./client.mjs";

const gateway = "http://127.0.0.1:8080";
const client = createClient({ url: gateway });
const inProgress = new Map(); // From chat ID to stream name.

async function respond(name, signal) {
  const response = await fetch(`${gateway}/streams/${name}/events?format=raw`, { signal });
  if (!response.ok) return new Response("The response is not available.", { status: 502 });
  return new Response(response.body, { headers: UI_MESSAGE_STREAM_HEADERS });
}

// POST /api/chat
export async function POST(request) {
  const { id, messages } = await request.json();
  const result = streamText({ model: openai.chat("gpt-4o"), messages: await convertToModelMessages(messages) });
  const name = `response.${generateId()}`;
  const failure = new AbortController();
  inProgress.set(id, name);
  // Not awaited: generation continues if the browser disconnects.
  client
    .publishEach(name, toUIMessageStream({ stream: result.stream }), { close: true })
    .catch((error) => failure.abort(error))
    .finally(() => inProgress.get(id) === name && inProgress.delete(id));
  return respond(name, failure.signal);
}

// GET /api/chat/[id]/stream
export async function GET(_request, { params }) {
  const name = inProgress.get((await params).id);
  return name ? respond(name) : new Response(null, { status: 204 });
}
