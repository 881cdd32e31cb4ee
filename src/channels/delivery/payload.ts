import { SimurghError } from "../../shared/errors.js";
import { requireAwaited } from "../../shared/result.js";

/** The bytes of a payload; undefined: it is sent as JSON, which would write an ArrayBuffer as `{}`. */
export function bytesOf(payload: unknown): Uint8Array | undefined {
  if (payload instanceof Uint8Array) return payload;
  return payload instanceof ArrayBuffer ? new Uint8Array(payload) : undefined;
}

/**
 * JSON text of any value. An error becomes `{"reason":"its message"}` with its fields; within an object its fields, or its message if
 * it has none. Throws `payload_not_json` for values that JSON cannot write.
 */
export function toJson(value: unknown): string {
  requireAwaited(value);
  if (value instanceof Error && !("toJSON" in value)) return toJson({ reason: value.message, ...value });
  let text: string | undefined;
  try {
    text = JSON.stringify(value);
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : String(cause);
    const fix = why.endsWith("BigInt") ? ": convert it with String(…)" : "";
    throw new SimurghError("payload_not_json", `the payload cannot be serialized as JSON: ${why}${fix}`, {
      cause,
    });
  }
  if (text === undefined) throw new SimurghError("payload_not_json", `${typeof value} is not a JSON value`);
  if (text === "{}" || !text.includes("{}")) return text;
  // JSON writes promises and errors as `{}`.
  const parts = Object.values(Object(value));
  for (const part of parts) requireAwaited(part);
  return parts.some((part) => part instanceof Error) ? JSON.stringify(value, withMessages) : text;
}

function withMessages(_key: string, part: unknown): unknown {
  return part instanceof Error ? part.message : part;
}

/** JSON text of an object. Throws `payload_not_object` for all other values, and for objects such as a Date. */
export function toObjectJson(value: unknown): string {
  if (typeof value === "object" && value !== null) {
    // Shared texts skip the check below, because `startsWith` copies a concatenated string.
    const sharedText = sharedTexts.get(value);
    if (sharedText !== undefined) return sharedText;

    const text = toJson(value);
    if (text.startsWith("{")) return text;
  }
  throw new SimurghError("payload_not_object", "push and broadcast take a JSON object or a Uint8Array");
}

const sharedTexts = new WeakMap<object, string>();

/** Encodes a plain object once for all clients that receive it. It MUST NOT be changed afterwards. */
export function shared(payload: object, json = toJson(payload)): object {
  sharedTexts.set(payload, json);
  return payload;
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
    payload = JSON.parse(text);
  } catch (cause) {
    throw new SimurghError("payload_not_json", "the payload is not valid JSON", { cause });
  }

  if (typeof payload !== "object" || payload === null || Array.isArray(payload))
    throw new SimurghError("payload_not_object", "the payload is not a JSON object");

  sharedTexts.set(payload, text.replace(stringOrSpace, "$1"));
  return payload;
}
