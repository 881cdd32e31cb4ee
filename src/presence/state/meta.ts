import { isRecord, type JsonObject } from "../../shared/json.js";
import { TooLarge, toSendable, WEIGHT_PER_BYTE_MAX } from "../../shared/sendable.js";

export const metaDepthMax = 32;

/** The refs of a listed meta don't count against the limit. */
const REFS_BYTES_MAX = 200;

/**
 * Copies a meta as JSON does, so that later changes by the caller have no effect. A meta must be an object. The refs are
 * removed, because applications often copy a listed meta. Returns a text if the meta is refused: the reason.
 */
export function copyMeta(
  meta: unknown,
  bytesMax: number,
  onInvalid?: (cause: unknown) => void,
): JsonObject | "meta_invalid" | "meta_too_large" {
  if (!isRecord(meta)) return "meta_invalid";

  const weightMax = (bytesMax + REFS_BYTES_MAX) * WEIGHT_PER_BYTE_MAX;
  let text: string | undefined;
  try {
    text = JSON.stringify(withoutRefs(toSendable(meta, { root: "meta", weightMax })));
  } catch (cause) {
    if (cause instanceof TooLarge) return "meta_too_large";

    onInvalid?.(cause);
    return "meta_invalid";
  }

  // It may have a method `toJSON`, such as a date.
  if (text?.startsWith("{") !== true) return "meta_invalid";
  if (utf8Bytes(text) > bytesMax) return "meta_too_large";

  // `JSON.parse` stores a key named __proto__ as an ordinary property.
  const copy: unknown = JSON.parse(text);
  return isMeta(copy) ? copy : "meta_invalid";
}

function withoutRefs(meta: unknown): unknown {
  if (!isRecord(meta) || !Object.hasOwn(meta, "phx_ref")) return meta;
  const { phx_ref: _ref, phx_ref_prev: _prevRef, ...own } = meta;
  return own;
}

/**
 * Whether parsed JSON is an object that is not nested too deeply. Freezes the objects inside, because lists return
 * shallow copies of stored metas.
 */
export function isMeta(value: unknown): value is JsonObject {
  return isRecord(value) && Object.values(value).every((inner) => freeze(inner, 2));
}

function freeze(value: unknown, depth: number): boolean {
  if (typeof value !== "object" || value === null) return true;
  if (depth > metaDepthMax || !Object.values(value).every((inner) => freeze(inner, depth + 1))) return false;
  Object.freeze(value);
  return true;
}

export function utf8Bytes(text: string): number {
  let bytes = 0;
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i);
    // Two surrogates take four bytes.
    const isSurrogate = (unit & 0xf800) === 0xd800;
    if (unit < 0x80) bytes += 1;
    else if (unit < 0x800 || isSurrogate) bytes += 2;
    else bytes += 3;
  }
  return bytes;
}
