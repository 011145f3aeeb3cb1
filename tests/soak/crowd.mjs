// The streams of one engine, and who reads which of them, how, and by which route.

import { byShare, fork, pick } from "./choice.mjs";
import { keys, Ledger } from "./ledger.mjs";
import { Reader } from "./reader.mjs";
import { kinds } from "./reader_kinds.mjs";
import { eventsKept } from "./site.mjs";

const readersPerGroup = 200;
const streamsPerGroup = 4;
export const bulkTextBytes = 8192;

/** Caddy 2.6 makes half a range look whole (docs/operations/proxies.md), and a pattern's has only the position of its end. This can go with 2.6. */
const missesCuts = (kind, route) => route.hidesCuts && kind.mustSeeCuts;
const supports = (kind, route) => !missesCuts(kind, route) && !(route.http2Clients && kind.needsHttp1);
const routesFor = (kind, routes) => routes.filter((route) => supports(kind, route));

export class Crowd {
  readers = [];
  #setting;

  /** `tallies`: one for each kind. A group is the streams of one pattern. */
  constructor({ engine, count, routes, restMs, random, findings, tallies }) {
    this.#setting = { engine, random, findings, tallies, restMs: () => random.between(restMs / 4, restMs) };
    this.groups = Array.from({ length: Math.ceil(count / readersPerGroup) }, (_, group) => ({
      match: `group${group}.*`,
      ledgers: Array.from({ length: streamsPerGroup }, (_, stream) => new Ledger(`group${group}.${stream}`, fork(random), { kept: eventsKept })),
    }));
    this.ledgers = this.groups.flatMap(({ ledgers }) => ledgers);
    this.#addBulkReaders(routes);

    for (const kind of kinds) for (const route of routesFor(kind, routes)) this.#add(kind, route, this.groups[0]);
    const [kindLots, routeLots] = [byShare(kinds), byShare(routes)];
    while (this.readers.length < count) {
      const kind = pick(random, kindLots);
      this.#add(kind, pick(random, routesFor(kind, routeLots)), pick(random, this.groups));
    }
    // The others never leave by themselves, which would also heal a subscription that hangs.
    this.restless = this.readers.filter(({ ledgers }, i) => ledgers[0] !== this.bulk && i % 2 === 0);
  }

  /** The bulk stream has the large events, which fill the gateway's caches and the connections of stalled readers. */
  #addBulkReaders([steady, steadyHttp2, ...others]) {
    this.bulk = new Ledger("bulk.0", fork(this.#setting.random), { textBytes: [bulkTextBytes, bulkTextBytes] });
    const group = { match: "bulk.*", ledgers: [this.bulk] };
    const live = kinds.filter(({ polls }) => !polls);
    this.promptReaders = live.map((kind) => this.#add(kind, steady, group));
    const liveKindFor = (route) =>
      pick(
        this.#setting.random,
        live.filter((kind) => supports(kind, route)),
      );
    this.stallers = [
      ...kinds
        .filter(({ hasKey }) => !hasKey)
        .flatMap((kind) => routesFor(kind, [steady, steadyHttp2]).map((route) => this.#add(kind, route, group))),
      ...others.map((route) => this.#add(liveKindFor(route), route, group)),
    ];
  }

  #add(kind, route, group) {
    const { engine, random, findings, tallies, restMs } = this.#setting;
    const reader = new Reader({
      name: `${engine} reader ${this.readers.length} (${kind.name}; by ${route.name})`,
      kind,
      port: route.port,
      http2: route.http2Clients && pick(random, route.http2Clients),
      ...(kind.hasPattern ? group : { ledgers: [pick(random, group.ledgers)] }),
      key: kind.hasKey ? pick(random, keys) : undefined,
      restMs,
      findings,
      tally: tallies.get(kind),
    });
    this.readers.push(reader);
    return reader;
  }
}
