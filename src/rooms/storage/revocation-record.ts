/** One bucket of the revocations, as a system record. */

import { decodeRevocations, encodeRevocations } from "../../auth/revocation-codec.js";
import type { Revocations } from "../../auth/revocation-table.js";
import { readRecord } from "../../shared/json.js";
import type { RoomStore } from "../store.js";
import { type SystemRecord, writeSystemRecord } from "./system-records.js";

export type RevocationRecord = SystemRecord<Revocations>;

/** Undefined for a damaged record. */
export function parseRevocationRecord(text: string): RevocationRecord | undefined {
  const { value: stored, tag, version } = readRecord(text);
  const value = decodeRevocations(stored);

  const isValid = value !== undefined && typeof tag === "string" && typeof version === "number";
  return isValid ? { value, tag, version } : undefined;
}

/** Resolves with undefined if the store does not have `base` any more. */
export async function writeRevocationRecord(
  store: RoomStore,
  key: string,
  base: RevocationRecord | undefined,
  value: Revocations,
  tag: string,
): Promise<RevocationRecord | undefined> {
  const content = { value: encodeRevocations(value) };
  const written = await writeSystemRecord<object>(store, key, base, content, { next: () => tag });
  return written && { ...written, value };
}
