import { isRecord } from "../../shared/json.js";
import type { Entry } from "./entry.js";
import { isMeta } from "./meta.js";
import { isReplicaId, type ReplicaId } from "./replica-id.js";

/** How much of a replica is known: its entries with a clock up to `upTo`, as they were at `clock`. */
export interface Progress {
  readonly clock: number;
  /** Lower than `clock` if the changes are sent in several messages. */
  readonly upTo: number;
}

export const noProgress: Progress = { clock: 0, upTo: 0 };

/** Changes of a replica's presences. They lead from `after`, or any later progress, to `known`. */
export interface Changes {
  readonly after: Progress;
  readonly known: Progress;
  /** The clocks of removed entries. */
  readonly removed: readonly number[];
  /** All entries with a clock above `after.upTo`, up to `known.upTo`, in ascending order. */
  readonly entries: readonly Entry[];
}

/** A message between trackers. Each one shows that `from` is up. */
export type Message =
  /** To all: what has changed since the previous message. To one replica: the answer to a request. */
  | (Changes & { readonly type: "changes"; readonly from: ReplicaId })
  /** To one replica: requests its changes after `known`. */
  | { readonly type: "request"; readonly from: ReplicaId; readonly known: Progress }
  /** To all: the sender stops, and its presences end. */
  | { readonly type: "shutdown"; readonly from: ReplicaId };

export function parseMessage(message: unknown): Message | undefined {
  if (!isRecord(message)) return undefined;
  const { type, from, known, after, removed, entries } = message;
  if (!isReplicaId(from)) return undefined;
  if (type === "shutdown") return { type, from };

  if (!isProgress(known)) return undefined;
  if (type === "request") return { type, from, known };

  if (type !== "changes" || !isProgress(after)) return undefined;
  if (!Array.isArray(removed) || !removed.every(isClock)) return undefined;
  if (!Array.isArray(entries) || !entries.every(isEntry)) return undefined;
  return ascendWithin(entries, after.upTo, known.upTo)
    ? { type, from, known, after, removed, entries }
    : undefined;
}

/** Whether the clocks of the entries ascend from above `after` up to `upTo`. */
function ascendWithin(entries: readonly Entry[], after: number, upTo: number): boolean {
  let last = after;
  for (const { clock } of entries) {
    if (clock <= last || clock > upTo) return false;
    last = clock;
  }
  return true;
}

function isClock(value: unknown): value is number {
  return typeof value === "number" && Number.isSafeInteger(value) && value >= 0;
}

function isProgress(value: unknown): value is Progress {
  return isRecord(value) && isClock(value.clock) && isClock(value.upTo) && value.upTo <= value.clock;
}

function isEntry(value: unknown): value is Entry {
  if (!isRecord(value)) return false;
  const { topic, key, clock, ref, prevRef, meta } = value;
  const hasTexts = [topic, key, ref, prevRef ?? ""].every((text) => typeof text === "string");
  return hasTexts && isClock(clock) && isMeta(meta);
}
