/**
 * Revocations as they are sent, stored and exported. A time is rounded up to a whole second, and `earlyMs` says by how much. A reader that
 * ignores `earlyMs` revokes the rest of that second too.
 */

import type { Broadcast } from "../channels/delivery/broadcast.js";
import { isRecord } from "../shared/json.js";
import { isRevocationKey, type RevocationEntry, type Revocations } from "./revocation-table.js";

export const REVOCATION_TOPIC = "phx_revocations";

/** What nodes send each other. */
export interface RevocationMessage extends Revocations {
  /** `entries`: new or requested revocations. `digest`: the hashes of all. `pull`: a request for entries. */
  readonly kind: "entries" | "digest" | "pull";
  /** The name of the sender, and its clock. */
  readonly from: string;
  readonly sentS: number;
  /** Of a digest: one hash for each bucket of the sender's table. */
  readonly hashes: readonly number[];
  /** Of a digest: whether that table includes the stored revocations. Undefined: the sender has no store, or doesn't say. */
  readonly hasStored: boolean | undefined;
  /** Of a pull: the node that is asked, and the indexes of the buckets. */
  readonly to: string;
  readonly parts: readonly number[];
}

export function encodeRevocations({ everyoneBeforeS, entries }: Revocations): object {
  return {
    everyoneBeforeS: Math.ceil(everyoneBeforeS),
    earlyMs: earlyMsOf(everyoneBeforeS),
    entries: entries.map(({ key, issuedBeforeS }) => ({
      key,
      issuedBeforeS: Math.ceil(issuedBeforeS),
      earlyMs: earlyMsOf(issuedBeforeS),
    })),
  };
}

function earlyMsOf(timeS: number): number | undefined {
  return Math.ceil(timeS) * 1_000 - Math.round(timeS * 1_000) || undefined;
}

/** Undefined for an invalid value. */
export function decodeRevocations(value: unknown): Revocations | undefined {
  if (!isRecord(value) || !Array.isArray(value.entries)) return undefined;

  const everyoneBeforeS = decodeTime(value.everyoneBeforeS, value.earlyMs);
  const entries = value.entries.map(decodeEntry);
  const isValid = everyoneBeforeS !== undefined && entries.every((entry) => entry !== undefined);
  return isValid ? { everyoneBeforeS, entries } : undefined;
}

function decodeEntry(entry: unknown): RevocationEntry | undefined {
  if (!isRecord(entry) || !isRevocationKey(entry.key)) return undefined;

  const issuedBeforeS = decodeTime(entry.issuedBeforeS, entry.earlyMs);
  return issuedBeforeS === undefined ? undefined : { key: entry.key, issuedBeforeS };
}

function decodeTime(second: unknown, earlyMs: unknown = 0): number | undefined {
  if (!isWhole(second) || !isWhole(earlyMs) || earlyMs >= 1_000) return undefined;
  return Math.max(second * 1_000 - earlyMs, 0) / 1_000;
}

/** Undefined for an invalid message. */
export function decodeMessage({ event, payload }: Broadcast): RevocationMessage | undefined {
  if (event !== "entries" && event !== "digest" && event !== "pull") return undefined;
  if (!isRecord(payload)) return undefined;

  const revocations = decodeRevocations({ entries: [], ...payload });
  const { sentS, hashes = [], parts = [], from, to = "" } = payload;
  if (revocations === undefined || !isWhole(sentS) || typeof from !== "string") return undefined;
  if (!isNumbers(hashes) || !isNumbers(parts) || typeof to !== "string") return undefined;

  const hasStored = typeof payload.hasStored === "boolean" ? payload.hasStored : undefined;
  return { kind: event, ...revocations, sentS, hashes, hasStored, parts, from, to };
}

function isNumbers(value: unknown): value is number[] {
  return Array.isArray(value) && value.every((one) => typeof one === "number");
}

function isWhole(value: unknown): value is number {
  return Number.isSafeInteger(value) && Number(value) >= 0;
}
