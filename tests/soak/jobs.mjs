// Short-lived streams, which a retention rule expires. Their commits are interleaved, so that their deletions are spread
// thinly over the journal and its indexes.

import { randomUUID } from "node:crypto";
import { Connection } from "../support/connection.mjs";
import { eventsFor, manyRequest } from "../support/publish_many.mjs";
import { retry, tryRequest } from "./retry.mjs";

const commitsPerJob = 40;

export class Jobs {
  names = [];

  constructor({ port }) {
    this.connection = new Connection({ port }, { isDedicated: true });
  }

  /** Starts a job, and publishes one event to each running job. Nobody reads the events, so a retry may duplicate them. */
  async step() {
    this.names.push(`job.${randomUUID()}`);
    const request = manyRequest(eventsFor(this.names.slice(-commitsPerJob)));
    await retry("a publish to the jobs", () => tryRequest(this.connection, request, [201]));
  }
}
