// Where a reader was in a stream. It is kept with the browser's history, so that the way back, and a reload, lead there.

import { replaceAddress } from "../route.js";

export interface KeptPlace {
  /** The event that was in the middle; undefined at the live end. */
  readonly middle?: number | undefined;
  /** The one that was open beside the list. */
  readonly open?: number | undefined;
}

export const keptPlace = (): KeptPlace => (history.state as KeptPlace | null) ?? {};

/** Writes the place of the view that the address names now. */
export function placeKeeper(): (place: KeptPlace, address: string) => void {
  let own = location.hash;
  let kept = "";
  return (place, address) => {
    const next = JSON.stringify([place, address]);
    // With another address the page is on its way to the next view, whose place this is not.
    if (next === kept || location.hash !== own) return;
    replaceAddress(address, place);
    kept = next;
    own = location.hash;
  };
}
