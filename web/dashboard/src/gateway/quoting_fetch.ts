// The client's `fetch`. Views expect each payload as its JSON text, so a backlog that the client loads as a range needs
// the conversion that LiveSocket applies to messages.

import { quotePayload } from "./event_text.js";

export const quotingFetch: typeof fetch = async (input, options) => {
  const response = await fetch(input, options);
  const isRange = response.headers.get("Content-Type")?.startsWith("application/x-ndjson");
  if (!isRange || !response.body) return response;
  const [decoder, encoder] = [new TextDecoder(), new TextEncoder()];
  let partial = "";
  const quoting = new TransformStream<Uint8Array, Uint8Array>({
    transform(chunk, output) {
      const lines = decoder.decode(chunk, { stream: true }).split("\n");
      lines[0] = partial + lines[0];
      partial = lines.pop() ?? "";
      output.enqueue(encoder.encode(lines.map((line) => `${quotePayload(line, 1)}\n`).join("")));
    },
    flush(output) {
      if (partial) output.error(new TypeError("the range ended within an event"));
    },
  });
  return new Response(response.body.pipeThrough(quoting), response);
};
