import { type ReactNode, useRef } from "react";
import type { Client } from "simurgh/client";
import { useChannel, useOthers, useSetPresence } from "simurgh/react";
import type { App } from "../../setup/server.js";
import { bodyLengthMax } from "../../shared.js";
import type { Sending } from "../use-sending.js";
import { Form } from "./form.js";

/** How long someone counts as typing after their last key. */
const typingMs = 4_000;

type Props = { client: Client<App>; chatId: string; user: string; sending: Sending };

export function Composer({ client, chatId, user, sending }: Props): ReactNode {
  const typing = useChannel(client, `typing:${chatId}`);
  const setTyping = useSetPresence(typing);
  const typingTimer = useRef<number>(undefined);

  const typists = new Set(useOthers(typing).map(({ meta }) => meta.user));
  typists.delete(user);

  function onInput(): void {
    setTyping({});
    clearTimeout(typingTimer.current);
    typingTimer.current = window.setTimeout(() => setTyping(null), typingMs);
  }

  function send({ body = "" }: Record<string, string>): void {
    setTyping(null);
    if (body.trim() !== "") sending.send({ chatId, id: crypto.randomUUID(), body });
  }

  return (
    <div className="composer">
      <small>
        {typing.status === "joined" &&
          typists.size > 0 &&
          `${[...typists].join(", ")} ${typists.size > 1 ? "are" : "is"} typing…`}
      </small>
      <Form onSubmit={send}>
        <input
          name="body"
          aria-label="Message"
          placeholder="Message"
          autoComplete="off"
          maxLength={bodyLengthMax}
          onInput={onInput}
        />
        <button type="submit">Send</button>
      </Form>
    </div>
  );
}
