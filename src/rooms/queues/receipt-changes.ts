import { Refusal } from "../../channels/delivery/refusal.js";
import type { QueuePlace } from "../../channels/protocol/room.js";
import { QUEUE_WINDOW } from "../../channels/protocol/room.js";
import { Reply } from "../../shared/result.js";
import { fromStored, toStored } from "../commit/stored-reply.js";
import { failures } from "../failures.js";
import type { RoomRecord } from "../record.js";
import type { Archive } from "./receipt-archive.js";
import {
  type ArchiveName,
  fitted,
  jsonBytesOf,
  numberOf,
  type Outcome,
  type Receipt,
  type RecordReceipts,
} from "./receipts.js";

/** A client has a window of actions under way, and may not have noted the replies of the two before. */
const OUTCOMES_MAX = 3 * QUEUE_WINDOW;

/** A receipt keeps no responses above this size in total, but only their status. */
const RESPONSES_BYTES_MAX = 16_000;

/** Maximum bytes of the receipts in a record. */
const RECORD_BYTES_MAX = 64_000;

/** A room that begins has forgotten nothing. */
export const NO_RECEIPTS: RecordReceipts = { since: 0 };

/** What a commit knows of the archive. */
export interface ArchiveReading {
  /** Undefined if it hasn't been read. */
  readonly archive: Archive | undefined;
  /** Set if the archive has just taken the receipts of the record. */
  readonly moved: ArchiveName | undefined;
}

/** What one commit does to the receipts of its room. */
export class ReceiptChanges {
  readonly #epoch: string;
  readonly #version: number;
  readonly #nowMs: number;
  readonly #before: RecordReceipts;
  readonly #archive: Archive | undefined;
  /** The record's receipts by queue, with the size of their outcomes once that's known. Undefined until an action needs them. */
  #receipts: Map<string, { readonly receipt: Receipt; readonly bytes?: number }> | undefined = undefined;

  /** `base` MUST be open. */
  constructor(base: RoomRecord, nowMs: number, { archive, moved }: ArchiveReading) {
    this.#epoch = base.epoch;
    this.#version = base.version + 1;
    this.#nowMs = nowMs;
    this.#archive = archive;

    // A writer that doesn't know this field has dropped it.
    const stored = base.queues ?? { since: base.version };
    const since = Math.max(stored.since, archive?.since ?? 0);
    if (moved !== undefined) this.#before = { since, archive: moved };
    else this.#before = since === stored.since ? stored : { ...stored, since };
  }

  needsArchive({ queue }: QueuePlace): boolean {
    return this.#archive === undefined && this.#before.archive !== undefined && !this.#own.has(queue);
  }

  /** The reply if the action must not run. */
  replyTo(place: QueuePlace): Reply | undefined {
    const { number, after, sentAt } = place;
    const { last = 0, outcomes = [] } = this.#find(place) ?? {};

    if (number <= last) {
      const outcome = outcomes.find((known) => numberOf(known) === number);
      return outcome === undefined ? failures.outcomeUnknown : replyOf(outcome);
    }
    if (after > last) return failures.outOfOrder;

    const isCovered =
      sentAt === undefined || (sentAt.epoch === this.#epoch && sentAt.revision >= this.#before.since);
    return isCovered ? undefined : failures.outcomeUnknown;
  }

  /** Notes the reply to an action, unless the room has handled it before. */
  note(place: QueuePlace, reply: Reply): void {
    const { queue, number, from } = place;
    const { last = 0, outcomes: all = [] } = this.#find(place) ?? {};
    if (number <= last) return;

    const earlier = all.filter((outcome) => numberOf(outcome) >= from).slice(1 - OUTCOMES_MAX);
    const knownBytes = earlier.length === all.length ? this.#own.get(queue)?.bytes : undefined;
    const earlierBytes = knownBytes ?? jsonBytesOf(earlier);

    const whole = outcomeOf(number, reply);
    const fits = typeof whole === "number" || earlierBytes + jsonBytesOf(whole) <= RESPONSES_BYTES_MAX;
    const outcome = fits ? whole : outcomeOf(number, new Refusal("reply lost", { status: reply.status }));

    const outcomes = [...earlier, outcome];
    const receipt = { queue, last: number, outcomes, version: this.#version, atMs: this.#nowMs };
    this.#own.set(queue, { receipt, bytes: earlierBytes + jsonBytesOf(outcome) });
  }

  /** For the next record. `spareBytes` returns what that can still take. */
  finish(spareBytes: () => number): RecordReceipts {
    const before = this.#before;
    if (this.#receipts === undefined && before.receipts === undefined) return before;

    const all = [...this.#own.values()].map(({ receipt }) => receipt);
    const bytesMax = Math.min(RECORD_BYTES_MAX, spareBytes());
    const { since, receipts, bytes } = fitted({ since: before.since, receipts: all }, bytesMax);

    const { archive, writtenBytes = 0 } = before;
    if (receipts.length === 0) return { since, archive };
    return { since, archive, receipts, bytes, writtenBytes: writtenBytes + bytes };
  }

  get #own(): Map<string, { readonly receipt: Receipt; readonly bytes?: number }> {
    this.#receipts ??= new Map(this.#before.receipts?.map((receipt) => [receipt.queue, { receipt }]));
    return this.#receipts;
  }

  #find({ queue }: QueuePlace): Receipt | undefined {
    return this.#own.get(queue)?.receipt ?? this.#archive?.byQueue.get(queue);
  }
}

function outcomeOf(number: number, reply: Reply): Outcome {
  if (reply.status === "ok" && reply.response === undefined) return number;

  const [, ...rest] = toStored("", reply);
  return [number, ...rest];
}

function replyOf(outcome: Outcome): Reply {
  if (typeof outcome === "number") return new Reply("ok", undefined);

  const [, ...rest] = outcome;
  return fromStored(["", ...rest]);
}
