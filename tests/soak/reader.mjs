// One subscriber: it reads from the beginning, comes back whenever its connection ends, and has an account for each stream.

import { Connection } from "../support/connection.mjs";
import { Account } from "./account.mjs";
import { patiently } from "./patience.mjs";
import { Routine } from "./routine.mjs";

export const emptyTally = () => ({ readers: 0, requests: 0, events: 0, gaps: 0 });

export class Reader {
  /** Its place where that is no number: a pattern's position, or an offset of Durable Streams. */
  bookmark;
  hasFailed = false;
  visits = 0;
  #hurries = false;
  #routine = null;
  #startsOver = false;

  /** `ledgers`: of its stream, or of all that fit `match`. `restMs()`: the time between two visits. */
  constructor({ name, kind, port, http2, ledgers, match, key, restMs, findings, tally }) {
    Object.assign(this, { name, kind, ledgers, match, key, restMs, tally });
    this.report = (finding, text) => findings.add(finding, `${name}: ${text}`);
    this.connection = new Connection({ port, http2 }, { isDedicated: true, tally });
    tally.readers += 1;
    this.#openAccounts();
  }

  /** What it asks for now. */
  get subscription() {
    const { match, key } = this;
    return match ? { match, after: this.bookmark ?? 0, key } : { stream: this.ledgers[0].name, after: this.accounts[0].cursor, key };
  }

  accountOf(stream) {
    const account = this.accounts.find(({ ledger }) => ledger.name === stream);
    if (!account) throw new Error(`it got something of the stream ${stream}`);
    return account;
  }

  join() {
    const fail = (error) => {
      this.hasFailed = true;
      this.report("failure", error.message);
      this.connection.close();
    };
    const restMs = () => (this.#hurries ? 0 : this.restMs());
    this.#routine = new Routine(() => this.#visit(), restMs, fail);
  }

  /** It keeps its place, and stays away until join(). */
  leave() {
    const ended = this.#routine?.stop();
    this.connection.close();
    return patiently(ended, `the end of ${this.name}`);
  }

  /** It goes, and returns as a newcomer if nothing is owed to it then. */
  startOver() {
    this.#startsOver = true;
    this.connection.close();
  }

  /** Behind a gap it does not rest: a rule would move the horizon meanwhile, and it might never get an event. */
  async #visit() {
    if (this.#startsOver && this.accounts.every((account) => account.hasReached(account.ledger.offered))) this.#openAccounts();
    this.#startsOver = false;
    const before = this.accounts.map(({ excused }) => excused);
    this.visits += 1;
    await this.kind.visit(this);
    this.#hurries = this.accounts.some(({ excused }, i) => excused > before[i]);
  }

  #openAccounts() {
    const { key, report, tally } = this;
    this.accounts = this.ledgers.map((ledger) => new Account(ledger, { key, report, tally }));
    this.bookmark = undefined;
  }
}
