// Reads a response that relay.mjs has published. Iterate over the result with `for await`, as over the model's stream.
// For Anthropic, import from "@anthropic-ai/sdk/streaming".

import { Stream } from "openai/streaming";

export async function read(id) {
  const controller = new AbortController();
  const url = `http://127.0.0.1:8080/streams/response.${encodeURIComponent(id)}/events?format=raw`;
  const response = await fetch(url, { signal: controller.signal });
  // The parser ignores the status, and would take an error for an empty response.
  if (!response.ok) throw new Error(await response.text());
  return Stream.fromSSEResponse(response, controller);
}
