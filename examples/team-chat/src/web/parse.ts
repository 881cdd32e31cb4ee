import type { ZodMiniType } from "zod/mini";

/** Reads JSON from the browser's storage, where another version of the page may have put it. */
export function parseStored<Value>(
  schema: ZodMiniType<Value>,
  json: string,
): Value | undefined {
  try {
    return schema.parse(JSON.parse(json));
  } catch (cause) {
    console.warn("ignoring a stored value:", cause);
    return undefined;
  }
}
