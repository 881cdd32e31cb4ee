/**
 * A payload is parsed, run and stored in steps that cannot pause. Their time depends less on its bytes than on its objects, and on keys
 * that V8 has not seen before. With these limits, a step takes up to about 100 ms.
 */

import { isPart } from "../../core/rooms/plain-json.js";
import { bytesOf } from "../delivery/payload.js";

const PARTS_MAX = 50_000;
const DIFFERENT_KEYS_MAX = 25_000;

interface ExceededLimit {
  readonly limit: string;
  readonly max: number;
}

/** Takes the payload of a push. It stops at the first limit, so a refusal is quick. */
export function exceededByPayload(payload: unknown): ExceededLimit | undefined {
  if (!isPart(payload) || bytesOf(payload) !== undefined) return undefined;

  const parts = [payload];
  const differentKeys = new Set<string>();

  for (const part of parts) {
    for (const key of Array.isArray(part) ? [] : Object.keys(part)) {
      differentKeys.add(key);
      if (differentKeys.size > DIFFERENT_KEYS_MAX)
        return { limit: "different keys of a payload", max: DIFFERENT_KEYS_MAX };
    }

    for (const value of Array.isArray(part) ? part : Object.values(part)) {
      if (isPart(value)) parts.push(value);
      if (parts.length > PARTS_MAX) return { limit: "objects and lists of a payload", max: PARTS_MAX };
    }
  }
  return undefined;
}
