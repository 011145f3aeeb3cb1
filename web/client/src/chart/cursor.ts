// Points at a time and selects a period, by mouse, touch or keyboard. Positions are shares of the plot's width.

import { part } from "./dom.js";
import type { Range } from "./table.js";

const dragMinPixels = 8;
const moves: Readonly<Record<string, number>> = {
  ArrowLeft: -0.02,
  ArrowRight: 0.02,
  Home: -1,
  End: 1,
};

export class Cursor {
  readonly #selection = part("div", "selection");
  readonly element = part("div", "cursor", this.#selection);
  position: number | undefined;
  /** Where the selection began. */
  #anchor: number | undefined;
  readonly #moved: () => void;
  readonly #select: (range?: Range) => void;

  /** `select` gets no range if the user wants the original period back. */
  constructor(moved: () => void, select: (range?: Range) => void) {
    this.#moved = moved;
    this.#select = select;
    this.#selection.hidden = true;
    const { element } = this;
    element.tabIndex = 0;
    element.setAttribute("role", "slider");
    element.setAttribute("aria-label", "Time");
    element.setAttribute(
      "aria-description",
      "Shift and the arrow keys select a period. Enter zooms in, and Escape resets.",
    );
    element.onpointerdown = (event) => {
      if (event.button !== 0) return;
      element.setPointerCapture(event.pointerId);
      this.#set(this.#positionOf(event), this.#positionOf(event));
    };
    element.onpointermove = (event) => this.#set(this.#positionOf(event), this.#anchor);
    element.onpointerup = () => this.#finish(dragMinPixels);
    // The values remain after a tap, because a finger cannot hover.
    element.onpointerleave = ({ pointerType }) => {
      if (pointerType !== "touch") this.#set();
    };
    element.onpointercancel = element.onblur = () => this.#set();
    element.ondblclick = () => select();
    element.onkeydown = (event) => this.#press(event);
  }

  #positionOf({ clientX }: PointerEvent): number {
    const { left, width } = this.element.getBoundingClientRect();
    return clamp((clientX - left) / width);
  }

  #press(event: KeyboardEvent): void {
    if (event.altKey || event.ctrlKey || event.metaKey) return;
    const [move, from] = [moves[event.key], this.position ?? 1];
    if (move) {
      event.preventDefault();
      this.#set(clamp(from + move), event.shiftKey ? (this.#anchor ?? from) : undefined);
    } else if (event.key === "Enter") this.#finish(1);
    else if (event.key === "Escape") {
      if (this.#anchor === undefined) this.#select();
      this.#set();
    }
  }

  get #range(): Range {
    const ends = [this.position ?? 0, this.#anchor ?? this.position ?? 0];
    return [Math.min(...ends), Math.max(...ends)];
  }

  #finish(minPixels: number): void {
    const [from, to] = this.#range;
    const isSelection = (to - from) * this.element.clientWidth >= minPixels;
    this.#set(isSelection ? undefined : this.position);
    if (isSelection) this.#select([from, to]);
  }

  #set(position?: number, anchor?: number): void {
    [this.position, this.#anchor] = [position, anchor];
    const [from, to] = this.#range;
    this.#selection.hidden = position === undefined;
    this.#selection.style.left = `${100 * from}%`;
    this.#selection.style.width = `${100 * (to - from)}%`;
    this.#moved();
  }
}

const clamp = (position: number) => Math.max(0, Math.min(1, position));
