import { SimurghError } from "./errors.js";
import type { HttpAnswer } from "./http-answer.js";
import { isError } from "./json-errors.js";
import { isReceipt } from "./receipt.js";

/** A reply with a status. phoenix.js calls the callback that `receive` was given for this status. */
export class Reply<Status extends string = string, Response = unknown> {
  readonly status: Status;
  readonly response: Response;

  constructor(status: Status, response: Response) {
    requireAwaited(response);
    this.status = status;
    this.response = response;
  }
}

/** Ends the channel after the callback that returned it. */
export class Stop<Answer = unknown> {
  readonly reason: string;
  readonly answer: Answer;

  constructor(reason: string, answer: Answer) {
    requireAwaited(answer);
    this.reason = reason;
    this.answer = answer;
  }
}

/** The result of `connect` for a connection that may not open. */
export class Refuse {
  readonly answer: Partial<HttpAnswer>;
  readonly reason?: string | undefined;

  constructor(answer: Partial<HttpAnswer>, reason?: string) {
    if (typeof (answer.body ?? "") !== "string")
      throw new TypeError("the body of refuse(…) must be text: use JSON.stringify(…)");

    this.answer = answer;
    // Programs in plain JavaScript could pass any value under this name before it had a meaning.
    this.reason = typeof reason === "string" ? reason : undefined;
  }
}

/** What JSON can write, or bytes. A promise is neither: await it first. */
export type Sendable =
  | string
  | number
  | boolean
  | null
  | undefined
  | { readonly [key: string]: unknown }
  // Objects of interfaces and classes, and lists.
  | (object & { readonly apply?: never; readonly then?: never });

/** What a handler may return: the reply to the message, or nothing. */
// biome-ignore lint/suspicious/noConfusingVoidType: a handler without a return statement is the usual case.
export type HandlerResult = void | Sendable;

/** What the client receives as the reply with status `ok`; `never`: there is none. */
export type ReplyOf<Result> =
  Result extends Stop<infer Answer>
    ? ReplyOf<Answer>
    : Result extends Reply<infer Status, infer Response>
      ? Status extends "ok"
        ? Response
        : never
      : // biome-ignore lint/suspicious/noConfusingVoidType: as above.
        Result extends void | undefined
        ? never
        : Result;

/** A value now, or a promise of it. Only handlers that return a promise cost one. */
export type MaybePromise<T> = T | Promise<T>;

/** Whether a callback returned a promise, of whatever library. */
export function isPromise<T>(value: T | Promise<T>): value is Promise<T> {
  return typeof value === "object" && value !== null && "then" in value && typeof value.then === "function";
}

/** Calls `next` with a value: at once, unless the value is a promise. */
export function andThen<T, Next>(
  value: MaybePromise<T>,
  next: (value: T) => MaybePromise<Next>,
): MaybePromise<Next> {
  return isPromise(value) ? Promise.resolve(value).then(next) : next(value);
}

/** Calls `failed` when a callback has returned a promise whose result is not used, and that promise rejects. */
export function onRejection(returned: unknown, failed: (cause: unknown) => void): void {
  if (isPromise(returned)) Promise.resolve(returned).then(undefined, failed);
}

/** The value of a callback that must answer at once. Throws a TypeError when it has returned a promise. */
export function requireSync<T>(callback: string, value: T): T {
  if (!isPromise(value)) return value;
  // A receipt stands for no result, which the callback's caller must expect as much as that promise.
  if (isReceipt(value)) return undefined as T;
  // The TypeError tells what is wrong; a rejection would add nothing to it.
  onRejection(value, () => {});
  throw new TypeError(`${callback} must return its value, not a promise`);
}

/** Reads the answer of a check. A promise is a no, because its result would come too late. */
export function isTrue(answer: unknown): boolean {
  onRejection(answer, () => {});
  return answer === true;
}

/** Throws `payload_not_json` for a promise, which JSON would write as `{}`. */
export function requireAwaited(value: unknown): void {
  if (!isPromise(value)) return;
  onRejection(value, () => {});
  throw new SimurghError("payload_not_json", "a promise cannot be sent: await it first");
}

const EMPTY = Object.freeze({});
type Empty = Readonly<Record<never, never>>;

/**
 * Replies with status `error`. Returned from `join`, it refuses the client.
 *
 * @example
 * ```ts
 * chat.on("delete_all", () => error({ reason: "unauthorized" }));
 * ```
 */
export function error<const Response extends Sendable = Empty>(
  response?: Response,
): Reply<"error", Response> {
  return reply("error", response);
}

/**
 * Replies with any other status.
 *
 * @example
 * ```ts
 * chat.on("export", () => reply("queued", { place: 3 }));
 * ```
 */
export function reply<const Status extends string, const Response extends Sendable = Empty>(
  status: Status,
  // Without a response, its type is `Empty`.
  response = EMPTY as Response,
): Reply<Status, Response> {
  return new Reply(status, response);
}

/**
 * Ends the channel. After the reasons `normal` and `shutdown` the client does not join again (`phx_close`). After any other
 * reason it does (`phx_error`). `answer` is sent first, as if the handler had returned it.
 *
 * @example
 * ```ts
 * chat.on("goodbye", () => stop("normal", { farewell: "See you" }));
 * ```
 */
export function stop<const Answer extends Sendable = undefined>(
  reason = "normal",
  // Without an answer, its type is undefined.
  answer = undefined as Answer,
): Stop<Answer> {
  return new Stop(reason, answer);
}

/** The reply without a response. */
export const OK = new Reply("ok", EMPTY);

/** The same for clients that tell the absence of a response from an empty one. */
export const OK_ALONE = new Reply("ok", undefined);

/** The reply that a result stands for; undefined: there is none. */
export function toReply(result: unknown): Reply | undefined {
  if (result instanceof Reply) return result;
  if (isError(result)) return error(result);
  if (result instanceof Refuse) return error({ reason: result.reason ?? "refused" });
  return result === undefined ? undefined : new Reply("ok", result);
}

/** Whether a result is one of the objects that some callback refuses with. No other callback may take it for a yes. */
export function meansNo(result: unknown): boolean {
  if (result instanceof Reply) return result.status !== "ok";
  return isError(result) || result instanceof Refuse || result instanceof Stop || isFailedResponse(result);
}

/** Other frameworks refuse with a `Response`. Not `instanceof`, because Node loads all of `fetch` when that class is first used. */
export function isFailedResponse(result: unknown): boolean {
  return Object.prototype.toString.call(result) === "[object Response]" && !Object(result).ok;
}
