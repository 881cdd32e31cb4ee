import { SimurghError } from "../../shared/errors.js";
import { parseKeepingDigits } from "../../shared/large-integers.js";
import { LossyValue, type SendOptions, toSendable } from "../../shared/sendable.js";

const STACK_FRAMES_MAX = 25;

/** The bytes of a payload; undefined: it is sent as JSON, which would write an ArrayBuffer as `{}`. */
export function bytesOf(payload: unknown): Uint8Array | undefined {
  if (payload instanceof Uint8Array) return payload;
  return payload instanceof ArrayBuffer ? new Uint8Array(payload) : undefined;
}

/** JSON text of any value, with only the message and `code` of its errors. Throws `payload_not_json` for what `toSendable` refuses. */
export function toJson(value: unknown, options?: SendOptions): string {
  try {
    return JSON.stringify(toSendable(value, options));
  } catch (cause) {
    // The default of ten frames would end before the application's.
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = STACK_FRAMES_MAX;
    const error = notJson(cause);
    Error.stackTraceLimit = stackTraceLimit;
    throw error;
  }
}

function notJson(cause: unknown): SimurghError {
  if (!(cause instanceof LossyValue)) {
    const why = cause instanceof Error ? cause.message : String(cause);
    return new SimurghError("payload_not_json", `the value cannot be serialized as JSON: ${why}`, { cause });
  }

  // The stack is logged, so only the message gets the keys.
  const error = new SimurghError("payload_not_json", cause.messageWithoutKeys, { cause });
  error.message = `${error.code}: ${cause.message}`;
  return error;
}

/** JSON text of an object. Throws `payload_not_object` for all other values, and for objects such as a Date. */
export function toObjectJson(value: unknown, options?: SendOptions): string {
  if (typeof value === "object" && value !== null) {
    // Shared texts skip the check below, because `startsWith` copies a concatenated string.
    const sharedText = sharedTexts.get(value);
    if (sharedText !== undefined) return sharedText;

    const text = toJson(value, options);
    if (text.startsWith("{")) return text;
  }
  throw new SimurghError("payload_not_object", "push and broadcast take a JSON object or a Uint8Array");
}

const sharedTexts = new WeakMap<object, string>();

/**
 * Encodes a plain object once for all clients that receive it. It MUST NOT be changed afterwards. It isn't searched for errors, so it MUST
 * hold only values that are JSON already, such as states, views and metas.
 */
export function shared(payload: object, json = JSON.stringify(payload)): object {
  sharedTexts.set(payload, json);
  return payload;
}

/** Like `shared`, for a payload that may be shared already. */
export function asJson(payload: object, write: (payload: object) => string = JSON.stringify): object {
  return sharedTexts.has(payload) ? payload : shared(payload, write(payload));
}

/** A string, or white space outside of strings. */
const stringOrSpace = /("[^"\\]*(?:\\.[^"\\]*)*")|\s+/g;

/**
 * Parses the JSON text of an object. Clients receive this text, without its white space, so numbers keep the digits that JavaScript
 * would round. Throws `payload_not_json` or `payload_not_object`.
 */
export function parseKeepingText(text: string): object {
  let payload: unknown;
  try {
    payload = parseKeepingDigits(text);
  } catch (cause) {
    throw new SimurghError("payload_not_json", "the payload is not valid JSON", { cause });
  }

  if (typeof payload !== "object" || payload === null || Array.isArray(payload))
    throw new SimurghError("payload_not_object", "the payload is not a JSON object");

  sharedTexts.set(payload, text.replace(stringOrSpace, "$1"));
  return payload;
}
