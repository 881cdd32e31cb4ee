import type { StandardSchemaV1 } from "@standard-schema/spec";
import { isSchema } from "../channels/schema.js";
import { invalid } from "../options/option-checks.js";
import { checkOptionsOf } from "../options/read-options.js";
import type { Task } from "../rooms/room-types.js";
import type { Reply } from "../shared/result.js";
import type { ReadMessages } from "./answer-reader.js";
import type { ChatState, Message, StoredChat } from "./chat-state.js";

/** Fits into a room of every store format. */
const DEFAULT_BYTES_MAX = 200_000;

/** A file that a user has attached to a question. */
export interface Attachment {
  /** Absolute and normalized, so it has no `..` in its path. */
  readonly url: string;
  /** What the browser claims. Nobody has checked it against the content. */
  readonly mediaType: string;
  readonly filename?: string;
}

/** The task that `answer` gets. It has `body` and `metadata` if their schemas are set. */
export type AnswerTask<State, Sends = object, Body = never, Metadata = never> = Task<State, Sends> &
  ([Body] extends [never] ? unknown : { readonly body: Body }) &
  ([Metadata] extends [never] ? unknown : { readonly metadata: Metadata | undefined });

/** What `answer` returns to refuse: `error({ reason })`. */
export type AnswerRefusal = Reply<"error", { readonly reason: string }>;

type Answer<Refusal> = ReadableStream<{ type: string }> | Refusal;

/** Options of `withAnswers`. Schemas must be synchronous. `Refusal` is `AnswerRefusal` if `answer` can refuse. */
export interface AnswerOptions<
  State extends ChatState<unknown>,
  Sends = object,
  Body = never,
  Metadata = never,
  Refusal extends AnswerRefusal = never,
> {
  /**
   * Asks the model, and returns its UI message stream. Pass `task.signal` to the model. It is called for each question, after approvals
   * and outputs of tools, and again if its node fails. To refuse, return `error({ reason })`: the page gets the reason as its error.
   */
  answer(
    messages: State["messages"],
    task: AnswerTask<State, Sends, Body, Metadata>,
  ): Answer<Refusal> | PromiseLike<Answer<Refusal>>;
  /** The function of this name in the package `ai`. */
  readonly readUIMessageStream: (options: never) => AsyncIterable<unknown>;
  /** Checks the `body` of a request, which `answer` gets as `task.body`. No client gets it. Default: the body is dropped. */
  readonly bodySchema?: StandardSchemaV1<unknown, Body> | undefined;
  /** The same for the `metadata` of a request, and `task.metadata`. */
  readonly metadataSchema?: StandardSchemaV1<unknown, Metadata> | undefined;
  /** Checks the `metadata` of a question, which stays in the message for all clients to see. Default: it is dropped. */
  readonly messageMetadataSchema?: StandardSchemaV1 | undefined;
  /**
   * Whether a question may have this file. The SDK or the provider will fetch the URL, so accept only those of your own storage. Accept
   * only media types that the model reads, because a file that it rejects also fails all later answers. Default: files are refused.
   */
  readonly acceptFile?: ((file: Attachment, topic: string) => boolean) | undefined;
  /** The names of the tools without `execute` whose output a browser may give, with `addToolOutput`. Default: none. */
  readonly browserTools?: readonly string[] | undefined;
  /**
   * The size of all messages and the latest request's data as JSON, in bytes. Keep it well below `rooms.stateBytesMax`. Default: 200,000.
   * At the limit, an answer ends and questions are refused, both with `chat is full`.
   */
  readonly bytesMax?: number | undefined;
}

/** The fields that have a schema. The name of its option is that of the field, and `Schema`. */
const checkedFields = ["body", "metadata", "messageMetadata"] as const;
export type CheckedField = (typeof checkedFields)[number];

type Schemas = { readonly [Field in CheckedField as `${Field}Schema`]?: StandardSchemaV1 };

/** The options, with the types that this package relies on. */
export interface Settings extends Schemas {
  answer(messages: Message[], task: AnswerTask<StoredChat, object, unknown, unknown>): unknown;
  readonly readUIMessageStream: ReadMessages;
  readonly acceptFile?: (file: Attachment, topic: string) => unknown;
  readonly browserTools: readonly string[];
  readonly bytesMax: number;
  /** The options that a page has needed, and whose absence has been logged. */
  readonly missedOptions: Set<string>;
}

const OPTIONS = {
  answer: true,
  readUIMessageStream: true,
  bodySchema: true,
  metadataSchema: true,
  messageMetadataSchema: true,
  acceptFile: true,
  browserTools: true,
  bytesMax: true,
} as const;

/** Throws `endpoint_config_invalid` for options that cannot work. */
export function readSettings(options: object): Settings {
  const given: Partial<Omit<Settings, "missedOptions">> = options;
  checkOptionsOf("withAnswers()", given, OPTIONS);

  const { answer, readUIMessageStream, acceptFile, browserTools = [], bytesMax = DEFAULT_BYTES_MAX } = given;

  if (typeof answer !== "function")
    throw invalid("withAnswers requires the answer option: a function that asks the model");
  if (typeof readUIMessageStream !== "function")
    throw invalid('withAnswers requires the readUIMessageStream option: import it from "ai"');
  if (!Number.isInteger(bytesMax) || bytesMax < 1)
    throw invalid("withAnswers needs a whole number of at least 1 as bytesMax");
  if (acceptFile !== undefined && typeof acceptFile !== "function")
    throw invalid(
      "withAnswers requires acceptFile to be a function, such as ({ url }) => url.startsWith(storage)",
    );
  if (!Array.isArray(browserTools) || browserTools.some((name) => typeof name !== "string"))
    throw invalid('withAnswers requires browserTools to be a list of names, such as ["getLocation"]');

  for (const field of checkedFields) {
    const schema = given[`${field}Schema`];
    if (schema !== undefined && !isSchema(schema))
      throw invalid(`withAnswers needs a Standard Schema as ${field}Schema: use zod, valibot or arktype`);
  }

  return { ...given, answer, readUIMessageStream, browserTools, bytesMax, missedOptions: new Set() };
}
