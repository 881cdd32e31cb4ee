import type { Task } from "../rooms/room-types.js";
import type { ChatState, Chunk, Message } from "./chat-state.js";
import { bytesOf, closeText, interrupt, partsToContinue } from "./conversation.js";

/** The time between two saves. Each save is a write to the store, so the words are batched. */
const SAVE_EVERY_MS = 100;

/** Options of `withAnswers`. */
export interface AnswerOptions<State extends ChatState<unknown>, Sends = object> {
  /**
   * Asks the model, and returns its UI message stream. Pass `task.signal` to the model. It is called for each question, after approvals,
   * and again if its node fails.
   */
  answer(
    messages: State["messages"],
    task: Task<State, Sends>,
  ): ReadableStream<{ type: string }> | PromiseLike<ReadableStream<{ type: string }>>;
  /** The function of this name in the package `ai`. */
  readonly readUIMessageStream: (options: never) => AsyncIterable<unknown>;
  /**
   * The size of all messages as JSON, in bytes. Keep it well below `rooms.stateBytesMax`. Default: 200,000. At the limit, an answer ends
   * and questions are refused, both with `chat is full`.
   */
  readonly bytesMax?: number | undefined;
}

type State = ChatState<Message>;

/** The options, with the types that this package relies on. */
export interface Settings {
  answer(messages: Message[], task: Task<State, object>): Promise<ReadableStream<Chunk>>;
  readUIMessageStream(options: {
    message: Message;
    stream: ReadableStream<Chunk>;
    onError(cause: unknown): void;
  }): AsyncIterable<Message>;
  readonly bytesMax: number;
}

/** One attempt at the answer, which is the last message of the room. Throws if the model fails. */
export async function writeAnswer(task: Task<State, object>, settings: Settings): Promise<void> {
  const earlier = structuredClone(task.state.messages);
  const stored = earlier.pop();
  // A node can die between its last update and the end of its task.
  if (task.state.answer !== "writing" || stored === undefined) return;

  const bytesLeft = settings.bytesMax - bytesOf(earlier) - ",".length;

  function save(message: Message, status: "writing" | "done"): Promise<void> {
    // The SDK leaves fields undefined, and a tool can return a `Date`.
    const plain: Message = JSON.parse(JSON.stringify(message));
    if (bytesOf(plain) > bytesLeft) return task.update((room) => interrupt(room, "full"));

    return task.update(({ state }) => {
      state.messages[state.messages.length - 1] = plain;
      state.answer = status;
    });
  }

  let saved = { ...stored, parts: partsToContinue(stored.parts) };
  if (saved.parts.length < stored.parts.length) await save(saved, "writing");

  const stream = await settings.answer(saved.parts.length > 0 ? [...earlier, saved] : earlier, task);
  const reader = new AnswerReader(saved, stream, task.signal, settings);

  while (!reader.hasEnded) {
    task.signal.throwIfAborted();

    if (reader.message !== saved) {
      saved = reader.message;
      await save(saved, "writing");
    }
    await new Promise((resolve) => setTimeout(resolve, SAVE_EVERY_MS));
  }

  // Also after an error, because the unsaved rest can have the result of a tool.
  const { message, failure } = reader;
  await save({ ...message, parts: message.parts.map(closeText) }, failure ? "writing" : "done");
  if (failure) throw failure.cause;
}

/** Reads a model's stream at its own pace, and keeps only the newest version of the message. So a slow store builds no queue. */
class AnswerReader {
  message: Message;
  failure: { readonly cause: unknown } | undefined = undefined;
  hasEnded = false;

  constructor(start: Message, stream: ReadableStream<Chunk>, signal: AbortSignal, settings: Settings) {
    this.message = start;

    const onError = (cause: unknown): void => {
      this.failure ??= { cause };
    };
    const adjusted = new TransformStream<Chunk, Chunk>({
      transform: (chunk, controller) => controller.enqueue(adjust(chunk, start.id)),
    });
    const versions = settings.readUIMessageStream({
      message: structuredClone(start),
      stream: stream.pipeThrough(adjusted, { signal }),
      onError,
    });
    void this.#read(versions)
      .catch(onError)
      .finally(() => {
        this.hasEnded = true;
      });
  }

  async #read(versions: AsyncIterable<Message>): Promise<void> {
    for await (const message of versions) this.message = message;
  }
}

function adjust(chunk: Chunk, messageId: string): Chunk {
  // The pages already know the answer by its id.
  if (chunk.type === "start") return { ...chunk, messageId };

  // After a timeout, the SDK ends its stream without an error, and half an answer would count as complete.
  if (chunk.type === "abort") return { type: "error", errorText: `the model was aborted: ${chunk.reason}` };

  return chunk;
}
