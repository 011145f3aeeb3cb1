// One `new EventSource(url)`, unmodified, which notes what it gets and how often it was cut off.

import { EventSource } from "eventsource";

export class Reader {
  numbers = [];
  opened = 0;
  lost = 0;

  constructor(url) {
    this.source = new EventSource(url);
    this.source.onopen = () => (this.opened += 1);
    this.source.onerror = () => (this.lost += 1);
    this.source.onmessage = (event) => this.numbers.push(JSON.parse(event.data).cursor);
  }

  get isOpen() {
    return this.source.readyState === EventSource.OPEN;
  }
}
