import { copyJson } from "../shared/json.js";
import { type LossyValue, toSendable } from "../shared/sendable.js";
import type { Chunk, Message } from "./chat-state.js";
import { isUnfinished } from "./conversation.js";

/** `readUIMessageStream` of the SDK, with the types that this package relies on. */
export type ReadMessages = (options: {
  message: Message;
  stream: ReadableStream<Chunk>;
  onError(cause: unknown): void;
}) => AsyncIterable<Message>;

interface ReaderOptions {
  readonly signal: AbortSignal;
  readonly read: ReadMessages;
  /** Called before the message has the call. */
  onInvalidCall(toolCallId: string): void;
}

/** The chunks that add to a text, and the field that has the addition. */
const deltaFields: Readonly<Record<string, string>> = {
  "text-delta": "delta",
  "reasoning-delta": "delta",
  "tool-input-delta": "inputTextDelta",
};

/** Marks a `finish` without a reason. Only hand-written streams send one, to say that they are complete. */
const UNSTATED = "unstated";

/** Reads a model's stream at its own pace, and keeps only the newest version of the message. So a slow store builds no queue. */
export class AnswerReader {
  message: Message;
  failure: { readonly cause: unknown } | undefined = undefined;
  hasEnded = false;
  /** The first value whose content JSON drops. Failing the attempt would discard a tool's result, and run the tool again. */
  loss: LossyValue | undefined = undefined;

  /** Feeds the SDK, as long as the SDK reads. */
  #input: ReadableStreamDefaultController<Chunk> | undefined = undefined;
  /** The SDK clones the whole message for each chunk. So the deltas of each part wait here, joined into one. */
  readonly #deltas = new Map<string, Chunk>();
  readonly #onInvalidCall: ReaderOptions["onInvalidCall"];
  #finishReason: unknown = undefined;
  #isInStep = false;

  constructor(start: Message, stream: ReadableStream<Chunk>, { signal, read, onInvalidCall }: ReaderOptions) {
    this.message = start;
    this.#onInvalidCall = onInvalidCall;

    const fail = (cause: unknown): void => {
      this.failure ??= { cause };
    };
    const input = new ReadableStream<Chunk>({
      start: (controller) => {
        this.#input = controller;
      },
      cancel: () => {
        this.#input = undefined;
      },
    });

    // A broken stream also closes the input, because an error would discard the chunks that the SDK has not read yet.
    void stream
      .pipeTo(new WritableStream({ write: (chunk) => this.#take(this.#toSendable(chunk)) }), { signal })
      .catch(fail)
      .then(() => {
        this.passDeltas();
        this.#input?.close();
      });

    void this.#follow(read({ message: copyJson(start), stream: input, onError: fail }))
      .catch(fail)
      .then(() => {
        this.hasEnded = true;
      });
  }

  /** Runs before the SDK gets the chunk, because the SDK merges metadata, which would make an error's fields those of a plain object. */
  #toSendable(chunk: Chunk): Chunk {
    const onLoss = (error: LossyValue): void => {
      this.loss ??= error;
    };
    // A chunk is a plain object, so it keeps its fields.
    return toSendable(chunk, { root: "chunk", onLoss }) as Chunk;
  }

  /** Gives the waiting deltas to the SDK. `message` has them before the next timer fires. */
  passDeltas(): void {
    for (const chunk of this.#deltas.values()) this.#input?.enqueue(chunk);
    this.#deltas.clear();
  }

  #take(chunk: Chunk): void {
    if (this.#input === undefined) throw new Error("the SDK rejected a chunk of the answer");

    this.#noteProgress(chunk);

    const field = deltaFields[chunk.type];
    if (field !== undefined) {
      this.#joinDelta(chunk, field);
      return;
    }

    this.passDeltas();
    // The pages already know the answer by its id.
    this.#input.enqueue(chunk.type === "start" ? { ...chunk, messageId: this.message.id } : chunk);
  }

  #noteProgress(chunk: Chunk): void {
    // The answer goes on after the application's `finish`, so it can still be cut off.
    if (this.#finishReason === UNSTATED && /start|delta/.test(chunk.type)) this.#finishReason = undefined;

    switch (chunk.type) {
      case "start-step":
        this.#isInStep = true;
        return;

      case "finish-step":
        this.#isInStep = false;
        return;

      // An application that merges a model's stream can add a `finish` of its own, which must not hide the model's reason.
      case "finish":
        this.#finishReason = chunk.finishReason ?? this.#finishReason ?? UNSTATED;
        return;

      case "tool-input-error":
        this.#onInvalidCall(String(chunk.toolCallId));
        return;

      case "abort":
        this.failure ??= { cause: new Error(`the model was aborted: ${chunk.reason}`) };
    }
  }

  #joinDelta(chunk: Chunk, field: string): void {
    const key = `${chunk.type}:${chunk.id ?? chunk.toolCallId}`;
    const earlier = this.#deltas.get(key);

    this.#deltas.set(key, {
      ...chunk,
      [field]: `${earlier?.[field] ?? ""}${chunk[field]}`,
      providerMetadata: chunk.providerMetadata ?? earlier?.providerMetadata,
    });
  }

  async #follow(versions: AsyncIterable<Message>): Promise<void> {
    for await (const message of versions) this.message = message;

    if (!this.#isComplete())
      throw new Error(`the model's stream ended early (finish reason: ${this.#finishReason ?? "none"})`);
  }

  #isComplete(): boolean {
    switch (this.#finishReason) {
      case "interrupted":
      case "error":
        return false;

      // Version 6 of the SDK says `other` for a stream that is cut off, and a stream of the application needs no `finish`.
      case "other":
      case undefined:
        return !this.#isInStep && !this.message.parts.some(isUnfinished);

      default:
        return true;
    }
  }
}
