// A button that acts once per double click.

import type { ReactNode } from "react";

interface Props {
  onClick: () => void;
  /** Unlike with the attribute `disabled`, the button keeps the keyboard's focus. */
  isDisabled?: boolean;
  /** Set it if every quick click should count, which is safe only if the button stays in place. */
  repeats?: boolean;
  label?: string;
  children: ReactNode;
}

export function Button({ onClick, isDisabled, repeats, label, children }: Props) {
  return (
    <button
      type="button"
      aria-label={label}
      aria-disabled={isDisabled}
      onClick={({ detail: clickCount }) => {
        // If the first click removes a row, the second one lands on the button of the next row.
        if (!isDisabled && (repeats || clickCount <= 1)) onClick();
      }}
    >
      {children}
    </button>
  );
}
