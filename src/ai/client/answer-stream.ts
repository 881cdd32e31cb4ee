import type { UntypedChannelBinding } from "../../client/bindings/channel-binding.js";
import type { Chunk, Message } from "../chat-state.js";
import type { ChatMirror } from "./chat-mirror.js";
import { problemOf, stateOf } from "./chat-room.js";
import { MessageChunks } from "./message-chunks.js";

interface StreamedAnswer {
  /** The answer as far as the SDK has it. */
  readonly start: Message;
  /** What the room had before, if the stream must catch up with that. */
  readonly past?: Message | undefined;
}

/** Streams the changes of the room's answer to the SDK. The stream and the request end together. */
export function answerStream(
  room: UntypedChannelBinding,
  mirror: ChatMirror,
  request: AbortController,
  { start, past }: StreamedAnswer,
): ReadableStream<Chunk> {
  const messages = stateOf(room)?.messages;
  if (messages?.at(-1)?.id === start.id) mirror.show([...messages.slice(0, -1), start]);
  mirror.shown.messages = undefined;
  mirror.shown.problem = undefined;

  const changes = new MessageChunks(start, past);
  /** Whether the SDK should read all chunks. An error of the stream discards those that wait. */
  let hasLastChunk = false;

  const forward = (stream: ReadableStreamDefaultController<Chunk>): void => {
    if (request.signal.aborted) return;

    const [state, problem] = [stateOf(room), problemOf(room)];
    const answer = state?.messages.at(-1);
    const chunks = answer && changes.advanceTo(answer, state?.answerInvalidCalls);
    if (chunks !== undefined) mirror.shown.streamed = answer;
    for (const chunk of chunks ?? []) stream.enqueue(chunk);

    if (problem !== undefined) {
      mirror.shown.problem = problem;
      // A retry can follow at once, and what it sends depends on the chat's last message.
      if (chunks === undefined && state !== undefined) mirror.show(state.messages);
      stream.enqueue({ type: "error", errorText: problem });
      hasLastChunk = true;
    } else if (chunks !== undefined) {
      if (state?.answer === "writing") return;
      hasLastChunk = state?.answer === "done";
    }
    request.abort();
  };

  return new ReadableStream<Chunk>({
    start: (stream) => {
      stream.enqueue({ type: "start", messageId: start.id });
      request.signal.addEventListener("abort", () => {
        if (hasLastChunk) stream.close();
        // The answer was stopped, was replaced, or begins again. After an `AbortError`, the SDK is ready and shows no error.
        else stream.error(abortError());
      });

      // This forwards the current state at once, which can end the request.
      const unsubscribe = room.subscribe(() => forward(stream));
      if (request.signal.aborted) unsubscribe();
      else request.signal.addEventListener("abort", unsubscribe);
    },
    cancel: () => {
      // Unless the request is over, a schema or callback of the page has thrown. Another request would only repeat that.
      if (!request.signal.aborted) mirror.unreadableId = start.id;
      request.abort();
    },
  });
}

/** The SDK knows an abort by this name. In React Native, a signal has no `reason` that could serve. */
export function abortError(): Error {
  return Object.assign(new Error("the request was aborted"), { name: "AbortError" });
}
