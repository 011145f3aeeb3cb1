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
  /** Removes from questions and answers what the first version of the protocol did not have. */
  isVersion1 = false;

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
    const body = JSON.stringify(this.isVersion1 ? questionOfVersion1(question) : question);
    const whole = Buffer.from(await (await fetch(upstream.base + request.url, { method: "POST", body })).arrayBuffer());
    const answer = this.isVersion1 ? answerOfVersion1(whole) : whole;
    const sent = answer.subarray(0, Math.min(answer.length, this.answerBytesMax));
    this.answered.push(question);
    this.bytes += sent.length;
    response.writeHead(200, { "content-length": answer.length });
    if (sent.length === answer.length) response.end(sent);
    else response.write(sent, () => response.socket?.end());
  }
}

function questionOfVersion1({ match, position, cursors, list, waitMs }) {
  return { match, position, cursors, list: list && { prefix: list.prefix, after: list.after }, waitMs };
}

function answerOfVersion1(answer) {
  const end = answer.indexOf("\n");
  const { position, positionLost, listedThrough, hops, streams } = JSON.parse(answer.subarray(0, end));
  return Buffer.concat([Buffer.from(JSON.stringify({ position, positionLost, listedThrough, hops, streams })), answer.subarray(end)]);
}
