/** What the transport pushes. The room has the conversation, so a push has only what is new in the page. */

import { isLargeFile, type Message, reasons } from "../chat-state.js";
import { newOutputs } from "./tool-answers.js";

/** `stored` is the room's latest message. Throws for a file that the room would refuse, so that it isn't sent in vain. */
export function questionPayload(
  { id, parts, metadata }: Message,
  previous: Message | undefined,
  stored: Message | undefined,
): object {
  if (parts.some(isLargeFile)) throw new Error(reasons.largeFile);

  const outputs = previous?.id === stored?.id && previous ? newOutputs(previous, stored) : [];
  return { id, parts, metadata, previous: { id: previous?.id, outputs } };
}

/** The user's decisions and the browser's outputs. */
export function answersPayload(answer: Message, stored: Message | undefined): object {
  const approvals = answer.parts.flatMap(({ approval }) => approval ?? []);
  return { id: answer.id, approvals, outputs: newOutputs(answer, stored) };
}
