import type { ReactNode } from "react";
import { useScroll } from "../browser/use-scroll.js";
import { useDrafts } from "../use-drafts.js";
import type { Sending } from "../use-sending.js";
import { ChatHeader } from "./chat-header.js";
import { MessageList, Row } from "./message-list.js";
import { UnsentMessages } from "./unsent-messages.js";

type Props = { chatId: string; sending: Sending; isLoading: boolean };

/** A chat that isn't in the user's list, with the text that they have left in it. */
export function MissingChat({ chatId, sending, isLoading }: Props): ReactNode {
  const { listRef } = useScroll();
  const drafts = useDrafts();
  const draft = drafts.byChatId.get(chatId);
  const unsent = sending.messages.filter((message) => message.chatId === chatId);

  return (
    <div className="chat">
      <ChatHeader title={isLoading ? "Loading…" : "You aren't in this chat"} />
      <MessageList ref={listRef}>
        {!isLoading && (
          <p className="hint">Ask its owner to add you, or open another chat.</p>
        )}
        <UnsentMessages messages={unsent} sending={sending} />
        {draft && !isLoading && (
          <Row className="own unsent">
            {(tabIndex) => (
              <>
                <p>{draft}</p>
                <footer>
                  Draft
                  <button
                    type="button"
                    tabIndex={tabIndex}
                    onClick={() => drafts.set(chatId, "")}
                  >
                    Discard
                  </button>
                </footer>
              </>
            )}
          </Row>
        )}
      </MessageList>
    </div>
  );
}
