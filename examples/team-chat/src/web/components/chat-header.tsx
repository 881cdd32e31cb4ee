import type { ReactNode } from "react";
import { openChat } from "../address.js";
import { focusIfIdle } from "./focus.js";

type Props = { title: string; children?: ReactNode };

export function ChatHeader({ title, children }: Props): ReactNode {
  return (
    <header>
      <button type="button" onClick={() => openChat(undefined)}>
        Close
      </button>
      <h2 ref={focusIfIdle} tabIndex={-1}>
        {title}
      </h2>
      {children}
    </header>
  );
}
