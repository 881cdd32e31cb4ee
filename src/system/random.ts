import { randomBytes } from "node:crypto";
import type { Random } from "../shared/random.js";

/** The random source of the system. Its bytes are cryptographically secure. */
export const systemRandom: Random = {
  fraction: () => Math.random(),
  // A copy, because Node may return part of a shared buffer.
  bytes: (length) => new Uint8Array(randomBytes(length)),
};
