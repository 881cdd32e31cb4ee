import type { ReactNode } from "react";
import type { Sending } from "../use-sending.js";
import type { Unsent } from "../use-unsent.js";
import { Row } from "./message-list.js";

type Props = { messages: Unsent[]; sending: Sending };

export function UnsentMessages({ messages, sending }: Props): ReactNode {
  const isWaiting = sending.isStalled && messages.some(({ id }) => !sending.refusals.has(id));

  return (
    <>
      {messages.map((message) => (
        <UnsentMessage key={message.id} message={message} sending={sending} />
      ))}
      {isWaiting && (
        <p className="waiting" role="alert">
          The server isn't available. Your messages will be sent when it's back. One that you
          discard may still arrive.
        </p>
      )}
    </>
  );
}

type MessageProps = { message: Unsent; sending: Sending };

function UnsentMessage({ message: { id, body }, sending }: MessageProps): ReactNode {
  const refusal = sending.refusals.get(id);

  return (
    <Row className="own unsent">
      {(tabIndex) => (
        <>
          <p>{body}</p>
          <footer>
            {refusal ? <span role="alert">{refusal}</span> : "Sending…"}
            {refusal && (
              <button type="button" tabIndex={tabIndex} onClick={() => sending.retry(id)}>
                Retry
              </button>
            )}
            {(refusal || sending.isStalled) && (
              <button type="button" tabIndex={tabIndex} onClick={() => sending.remove(id)}>
                Discard
              </button>
            )}
          </footer>
        </>
      )}
    </Row>
  );
}
