import { type ReactNode, type Ref, useState } from "react";
import { moveBetweenRows } from "../browser/rows.js";

type ListProps = { ref: Ref<HTMLDivElement>; children: ReactNode };

export function MessageList({ ref, children }: ListProps): ReactNode {
  return (
    <>
      <div
        ref={ref}
        className="messages"
        role="log"
        aria-label="Messages"
        aria-describedby="keys"
        // biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll it
        tabIndex={0}
        onKeyDown={moveBetweenRows}
      >
        <div>{children}</div>
      </div>
      <small id="keys">Choose a message with ↑ and ↓, then press Tab for its buttons.</small>
    </>
  );
}

type RowProps = {
  className: string | undefined;
  /** Gets the `tabIndex` for its buttons. */
  children(tabIndex: number): ReactNode;
};

/** Tab skips a row's buttons unless the focus is in that row. */
export function Row({ className, children }: RowProps): ReactNode {
  const [hasFocus, setHasFocus] = useState(false);

  return (
    <article
      className={className}
      tabIndex={-1}
      onFocus={() => setHasFocus(true)}
      onBlur={({ currentTarget, relatedTarget }) =>
        setHasFocus(currentTarget.contains(relatedTarget))
      }
    >
      {children(hasFocus ? 0 : -1)}
    </article>
  );
}
