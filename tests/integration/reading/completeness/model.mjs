// The model of read_completeness.test.mjs: every event that was published, and what became of it. It follows the manual,
// and takes nothing from the gateway's responses.

/**
 * @typedef {object} Event
 * @property {number} id Unique, in commit order. The payload contains it.
 * @property {string} stream
 * @property {number} sequence
 * @property {string} [key]
 * @property {string} [color]
 * @property {boolean} [deleted]
 * @property {boolean} [isSnapshot]
 * @property {boolean} [wasCompacted]
 * @property {"trimmed" | "compacted" | "deleted"} [loss] Why a reader of the log can no longer get the event.
 *
 * @typedef {object} Request
 * @property {string[]} streams
 * @property {string} [match]
 * @property {string} start One of `starts`.
 * @property {string} filter A key of `filters`.
 * @property {number} count The N of `last`.
 * @property {boolean} continuesSearch
 */

/** `zero` is `after=0`. `resume`, `consumer` and `since` start at the model's bookmark. */
export const starts = ["oldest", "live", "zero", "resume", "consumer", "last", "since", "snapshot", "latest"];

const isRed = (event) => event.deleted || event.color === "red";

/** @type {Record<string, {options: object, passes: (event: Event) => boolean, keepsTable?: boolean}>} */
export const filters = {
  none: { options: {}, passes: () => true },
  key: { options: { key: "a1" }, passes: ({ key }) => key === "a1" },
  keys: { options: { key: ["a1", "b2"] }, passes: ({ key }) => key === "a1" || key === "b2" },
  prefix: { options: { keyPrefix: "a" }, passes: ({ key }) => key?.startsWith("a") },
  where: { options: { where: "/color=red" }, passes: isRed },
  removals: { options: { where: "/color=red", removals: true }, passes: isRed, keepsTable: true },
  conflate: { options: { conflate: "100ms" }, passes: () => true, keepsTable: true },
};

/** For a pattern, `after=0` is not a cursor, but asks for the oldest available events. @param {Request} request */
export const hasCursor = ({ start, match }) => ["resume", "consumer"].includes(start) || (start === "zero" && !match);

/** @param {Request} request */
export const keepsTable = ({ start, filter }) => start === "latest" || Boolean(filters[filter].keepsTable);

export class Model {
  /** @type {Event[]} */
  events = [];
  lastId = 0;
  restores = 0;

  /** @param {string[]} names */
  constructor(names) {
    this.streams = Object.fromEntries(names.map((name) => [name, { head: 0, epoch: 0, isStale: false }]));
  }

  /** @returns {Model} */
  copy() {
    return Object.assign(new Model([]), structuredClone({ ...this }));
  }

  setBookmark() {
    this.bookmark = { id: this.lastId, restores: this.restores, streams: structuredClone(this.streams) };
  }

  /** @returns {Event[]} */
  eventsOf(...streams) {
    return this.events.filter((event) => streams.includes(event.stream));
  }

  /** An event that a restore has removed counts as deleted. @returns {Event["loss"]} */
  lossOf(id) {
    return id > this.lastId ? undefined : (this.events.find((event) => event.id === id) ?? { loss: "deleted" }).loss;
  }

  /** @returns {Event} */
  publish(stream, fields) {
    this.events.push({ ...fields, stream, id: ++this.lastId, sequence: ++this.streams[stream].head });
    return this.events.at(-1);
  }

  trim(stream, through) {
    for (const event of this.eventsOf(stream)) if (event.sequence <= through && event.loss !== "deleted") event.loss = "trimmed";
  }

  compact(stream, through) {
    for (const event of this.eventsOf(stream)) {
      if (event.sequence <= through && !event.loss) Object.assign(event, { loss: "compacted", wasCompacted: true });
    }
  }

  delete(stream) {
    for (const event of this.eventsOf(stream)) event.loss = "deleted";
    this.streams[stream].epoch += 1;
  }

  /** @param {Model} backup */
  restore(backup) {
    this.events = backup.events;
    this.restores += 1;
    for (const [name, { epoch }] of Object.entries(this.streams)) this.streams[name] = { ...backup.streams[name], epoch: epoch + 1 };
  }

  /**
   * `wanted` has the events from the start of the request on, unfiltered, as if none had been lost. `possible` adds those
   * that the store cannot rule out, because it forgets the time, key and payload of a lost event.
   * @param {Request} request
   * @param {string} stream
   * @returns {{wanted: Event[], possible: Event[], snapshot?: Event}}
   */
  select(request, stream) {
    const { passes } = filters[request.filter];
    const isCurrent = (event) => event.loss !== "deleted";
    const all = this.eventsOf(stream).filter((event) => hasCursor(request) || isCurrent(event));
    const from = (id, isCertain = true) => {
      const wanted = all.filter((event) => event.id >= id);
      return { wanted, possible: isCertain ? wanted : all };
    };
    switch (request.start) {
      case "live":
        return from(Infinity);
      case "resume":
      case "consumer":
        return from(this.bookmark.id + 1);
      case "since": {
        const hasOlderEvent = all.some((event) => !event.loss && event.id <= this.bookmark.id);
        return from(this.bookmark.id + 1, hasOlderEvent);
      }
      case "last": {
        const searched = request.match ? this.events.filter(isCurrent) : all;
        const last = searched.filter(passes).slice(-request.count);
        const isCertain = (request.filter === "none" && !request.match) || last.every((event) => !event.loss);
        return from(last.length < request.count ? 0 : last[0].id, isCertain);
      }
      case "snapshot": {
        const snapshot = all.findLast((event) => event.isSnapshot && (request.filter !== "key" || passes(event)));
        return { ...from(snapshot?.id ?? 0, !snapshot?.loss), snapshot };
      }
      case "latest":
        return { wanted: all.filter((event) => event.key && event === all.findLast(({ key }) => key === event.key)), possible: all };
      default:
        return from(0);
    }
  }
}
