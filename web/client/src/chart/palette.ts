// Remembers the style of each series, so that its color survives a change of the period or of the other series.

import { groupsMax } from "./table.js";

export class Palette {
  /** The index is the style. */
  readonly #ids: string[] = [];

  /** Returns the styles of up to `groupsMax` series. If necessary, they replace series that are absent. */
  assign(ids: readonly string[]): number[] {
    return ids.map((id) => {
      if (!this.#ids.includes(id)) {
        const isFull = this.#ids.length >= groupsMax;
        this.#ids[isFull ? this.#ids.findIndex((one) => !ids.includes(one)) : this.#ids.length] =
          id;
      }
      return this.#ids.indexOf(id);
    });
  }
}
