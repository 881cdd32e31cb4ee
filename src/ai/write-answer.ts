import type { Task } from "../rooms/room-types.js";
import { AnswerReader, type ReadMessages } from "./answer-reader.js";
import type { ChatState, Chunk, Message } from "./chat-state.js";
import { answerTask, bytesOf, type ChatRoom, closeText, interrupt, partsToContinue } from "./conversation.js";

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
  readonly readUIMessageStream: ReadMessages;
  readonly bytesMax: number;
}

/** One attempt at the answer, which is the last message of the room. Throws if the model fails. */
export async function writeAnswer(task: Task<State, object>, settings: Settings): Promise<void> {
  const earlier = structuredClone(task.state.messages);
  const stored = earlier.pop();
  // A node can die between its last update and the end of its task.
  if (task.state.answer !== "writing") return;
  if (stored?.role !== "assistant") return task.update(abandon);

  const update = (change: (room: ChatRoom) => void): Promise<void> =>
    task.update((room) => (room.state.messages.at(-1)?.id === stored.id ? change(room) : abandon(room)));

  const bytesLeft = settings.bytesMax - bytesOf(earlier) - ",".length;

  let savedParts = stored.parts.map((part) => JSON.stringify(part));

  /** Goes through JSON, because the SDK leaves fields undefined, and a tool can return a `Date`. */
  function save(message: Message, status: "writing" | "done"): Promise<void> {
    const envelope = JSON.stringify({ ...message, parts: [] });
    const parts = message.parts.map((part) => JSON.stringify(part));
    if (Buffer.byteLength(envelope + parts.join(",")) > bytesLeft)
      return update((room) => interrupt(room, "full"));

    const before = savedParts;
    savedParts = parts;

    return update(({ state }) => {
      // The room need not copy and compare a part that stays the same object, such as a large result of a tool.
      const known = state.messages.pop()?.parts ?? [];
      const merged = parts.map((json, index) => (json === before[index] && known[index]) || JSON.parse(json));

      state.messages.push({ ...JSON.parse(envelope), parts: merged });
      state.answer = status;
    });
  }

  let saved = { ...stored, parts: partsToContinue(stored.parts) };
  if (saved.parts.length < stored.parts.length) await save(saved, "writing");

  const stream = await settings.answer(saved.parts.length > 0 ? [...earlier, saved] : earlier, task);
  const reader = new AnswerReader(saved, stream, task.signal, settings.readUIMessageStream);

  while (!reader.hasEnded) {
    task.signal.throwIfAborted();

    if (reader.message !== saved) {
      saved = reader.message;
      await save(saved, "writing");
    }
    await sleep(SAVE_EVERY_MS);

    reader.passDeltas();
    await sleep(0);
  }

  // Also after an error, because the unsaved rest can have the result of a tool.
  const { message, failure } = reader;
  if (failure) {
    await save(message, "writing");
    throw failure.cause;
  }
  await save({ ...message, parts: message.parts.map(closeText) }, "done");
}

/** An action of the application has removed the answer, as when it clears the chat. */
function abandon(room: ChatRoom): void {
  room.state.answer = "stopped";
  room.cancel(answerTask);
}

function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
