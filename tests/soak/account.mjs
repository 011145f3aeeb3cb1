// What one reader has got of one stream, compared with the ledger as it arrives.

export class Account {
  #seen = 0;
  #excused = 0;

  /** `key`: the reader's filter, if it has one. `report(kind, text)` takes findings; `tally` counts events and gaps. */
  constructor(ledger, { key, report, tally }) {
    Object.assign(this, { ledger, key, report, tally });
  }

  /** Where the reader goes on. */
  get cursor() {
    return Math.max(this.#seen, this.#excused);
  }

  /** The highest horizon that a gap has told. */
  get excused() {
    return this.#excused;
  }

  /** Is nothing owed up to this number? */
  hasReached(sequence) {
    return this.ledger.next(this.cursor, this.key) > sequence;
  }

  event({ sequence, key, payload }) {
    if (this.payload(sequence, payload) && (key !== this.ledger.event(sequence).key || key !== (this.key ?? key)))
      this.#find("wrong", `${sequence} came with the key ${key}`);
  }

  /** An event whose key is not shown. False: its number is not a new one of this stream. */
  payload(sequence, payload) {
    this.tally.events += 1;
    if (!Number.isInteger(sequence) || sequence > this.ledger.offered) return this.#find("wrong", `${sequence} was never published`);
    if (sequence <= this.#seen) return this.#find("repeated", `${sequence} came behind ${this.#seen}`);
    this.#pass(sequence - 1);
    this.#seen = sequence;
    const wanted = this.ledger.event(sequence).payload;
    if (payload?.text !== wanted.text || payload.stream !== wanted.stream || payload.sequence !== sequence || Object.keys(payload).length !== 3)
      this.#find("wrong", `${sequence} came with the payload ${JSON.stringify(payload)}`);
    return true;
  }

  /** The gateway says that the reader is here. */
  position(cursor) {
    if (!(cursor >= this.#seen && cursor <= this.ledger.offered)) this.#find("wrong", `the position ${cursor} came behind ${this.#seen}`);
    else this.#pass(cursor);
  }

  /** Events up to the horizon need not come. They may: a page of a pattern has its gaps apart from its events. */
  gap(horizon, reason = "trimmed") {
    this.tally.gaps += 1;
    if (reason !== "trimmed" || !(horizon > this.#seen && horizon <= this.ledger.trimmable))
      this.#find("unexplained gap", `"${reason}" from ${this.#seen} to ${horizon}, and trims reach ${this.ledger.trimmable}`);
    this.#excused = Math.max(this.#excused, horizon);
  }

  /** The first event of a read that begins at the oldest one left, and has no signal for that. */
  beginAt(sequence) {
    if (sequence - 1 > this.cursor) this.gap(sequence - 1);
  }

  #pass(through) {
    if (!this.hasReached(through)) this.#find("lost", `nothing came behind ${this.cursor} up to ${through}`);
    this.#seen = through;
  }

  #find(kind, text) {
    this.report(kind, `${this.ledger.name}: ${text}`);
    return false;
  }
}
