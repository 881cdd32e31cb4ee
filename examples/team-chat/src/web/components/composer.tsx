import { type ReactNode, useRef } from "react";
import type { Client } from "simurgh/client";
import { useChannel, useOthers, useSetPresence } from "simurgh/react";
import type { App } from "../../setup/server.js";
import { bodyLengthMax } from "../../shared.js";
import { useDrafts } from "../use-drafts.js";
import { focusIfIdle } from "./focus.js";
import { Form } from "./form.js";

/** How long someone counts as typing after their last key. */
const typingMs = 4_000;

type Props = {
  client: Client<App>;
  chatId: string;
  user: string;
  onSend(body: string): void;
};

/** On a touch screen, the focus would open the keyboard over the messages. */
function focusUnlessTouch(input: HTMLInputElement | null): void {
  if (!matchMedia("(pointer: coarse)").matches) focusIfIdle(input);
}

export function Composer({ client, chatId, user, onSend }: Props): ReactNode {
  const drafts = useDrafts();
  const typing = useChannel(client, `typing:${chatId}`);
  const setTyping = useSetPresence(typing);
  const typingTimer = useRef<number>(undefined);

  const typists = new Set(useOthers(typing).map(({ meta }) => meta.user));
  typists.delete(user);

  function onChange(text: string): void {
    drafts.set(chatId, text);

    setTyping({});
    clearTimeout(typingTimer.current);
    typingTimer.current = window.setTimeout(() => setTyping(null), typingMs);
  }

  function send({ body = "" }: Record<string, string>): void {
    setTyping(null);

    // If this throws, the draft stays.
    if (body.trim() !== "") onSend(body);
    drafts.set(chatId, "");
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
          ref={focusUnlessTouch}
          name="body"
          aria-label="Message"
          placeholder="Message"
          autoComplete="off"
          maxLength={bodyLengthMax}
          value={drafts.byChatId.get(chatId) ?? ""}
          onChange={({ target }) => onChange(target.value)}
        />
        <button type="submit">Send</button>
      </Form>
    </div>
  );
}
