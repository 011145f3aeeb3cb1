// An HTTP relay between a mirror and its upstream that counts, alters, withholds and cuts answers.

import http from "node:http";
import { buffer } from "node:stream/consumers";

export class MirrorLink {
  /** Questions whose answers were passed on, and the bytes of those answers. */
  answered = [];
  bytes = 0;
  /** A longer answer is cut after this many bytes. */
  answerBytesMax = Number.POSITIVE_INFINITY;
  /** Questions for which this is true are never answered. */
  withholds = () => false;
  withheld = 0;

  static async open(t, upstream, options = {}) {
    const link = Object.assign(new MirrorLink(), options);
    const server = http.createServer((request, response) => link.#relay(upstream, request, response).catch(() => response.destroy()));
    await new Promise((resolve) => server.listen(0, "127.0.0.1", resolve));
    t.after(() => {
      server.close();
      server.closeAllConnections();
    });
    link.base = `http://127.0.0.1:${server.address().port}`;
    return link;
  }

  async #relay(upstream, request, response) {
    const question = JSON.parse(await buffer(request));
    if (this.withholds(question)) {
      this.withheld += 1;
      return;
    }
    const body = JSON.stringify(question);
    const answer = Buffer.from(await (await fetch(upstream.base + request.url, { method: "POST", body })).arrayBuffer());
    const sent = answer.subarray(0, Math.min(answer.length, this.answerBytesMax));
    this.answered.push(question);
    this.bytes += sent.length;
    response.writeHead(200, { "content-length": answer.length });
    if (sent.length === answer.length) response.end(sent);
    else response.write(sent, () => response.socket?.end());
  }
}
