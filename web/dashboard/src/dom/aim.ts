// Whether somebody is about to click one of the rows, which must not move away from under the pointer: a mouse has just
// come there, or a button is down.

const aiming = 700; // Milliseconds from the last movement to the click.

export class Aim {
  #isPressed = false;
  #isNear = false;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #x = -1;
  #y = -1;
  readonly #rows: HTMLElement;
  readonly #over: () => void;

  /** `over`: the rows may move again. */
  constructor(rows: HTMLElement, over: () => void, signal: AbortSignal) {
    this.#rows = rows;
    this.#over = over;
    rows.addEventListener("pointerdown", () => {
      this.#isPressed = true;
    });
    rows.addEventListener("pointermove", (event) => this.#approach(event));
    rows.addEventListener("pointerleave", () => this.end());
    const release = () => {
      this.#isPressed = false;
      this.end();
    };
    for (const end of ["pointerup", "pointercancel"])
      document.addEventListener(end, () => this.#isPressed && release(), { signal });
    signal.addEventListener("abort", () => clearTimeout(this.#timer));
  }

  get isPressed(): boolean {
    return this.#isPressed;
  }

  /** The pointer can also be over space whose rows are not drawn yet. It then aims at nothing. */
  get isNear(): boolean {
    if (!this.#isNear) return false;
    const target = document.elementFromPoint(this.#x, this.#y);
    return target !== this.#rows && this.#rows.contains(target);
  }

  /** It was something else: the wheel was turned, or a key was pressed. */
  end(): void {
    clearTimeout(this.#timer);
    this.#isNear = false;
    this.#over();
  }

  #approach({ pointerType, clientX, clientY }: PointerEvent): void {
    // Rows that move under a pointer at rest tell of a movement, too.
    if (pointerType !== "mouse" || (clientX === this.#x && clientY === this.#y)) return;
    this.#x = clientX;
    this.#y = clientY;
    this.#isNear = true;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.end(), aiming);
  }
}
