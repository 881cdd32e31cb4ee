import { createEpoch } from "../../../history/create-epoch.js";
import { gapIdPrefix, isTombstone } from "../../../history/log/gaps.js";
import type { Position } from "../../../history/position.js";
import { positionMs, type StreamPage } from "../../../history/stored/stream-link.js";
import type { StoreHistoryHost } from "../../../rooms/store.js";
import { systemRandom } from "../../../system/random.js";
import { type Batch, type BatchHead, entriesOf, type NewMessage, nextBatchOf, startOf } from "./batch.js";
import { CheckedTime } from "./checked-time.js";
import { ExpiringMap } from "./expiring-map.js";
import { REREAD_BYTES_MAX, type Stream } from "./stream.js";
import { TopicTail } from "./topic-tail.js";

/** How long a node remembers the ids of a topic after its last write there. Later it reads them again when it needs them. */
const IDLE_MS = 10_000;

/** A reader goes back from the last batch for up to this many batches. Otherwise it reads forwards from the oldest one. */
const STEPS_BACK_MAX = 8;

/** A writer removes the batches of its topic that nobody needs when there are this many. */
const OBSOLETE_MAX = 64;

/** Messages of one node for one topic, in their order. */
export interface WriteRequest {
  readonly messages: readonly NewMessage[];
  /** Set if another node has forwarded them: the last sequence of the topic that this other node had heard of. */
  readonly knownSequence?: number;
}

/** Where a message is. If the topic had its id already, the position is at or after the message. */
export interface Placement {
  readonly position: Position;
  readonly isNew: boolean;
}

export interface Written {
  /** For the first messages of the request. The others were not written. */
  readonly placements: readonly Placement[];
  /** The last sequence of the topic afterwards. */
  readonly sequence: number;
}

export interface SubjectSettings {
  readonly storeEpoch: string;
  readonly batchBytesMax: number;
  /** Names this node in its batches. Undefined for a process that cannot write for others. */
  readonly writer: string | undefined;
}

/** What a comparison needs of the last batch of a topic. */
type TopicEnd = Pick<BatchHead, "last" | "storeEpoch"> & { readonly sequence: number };

type Host = Pick<StoreHistoryHost, "clock" | "limits">;

/**
 * Each topic is a subject, and each of its JetStream messages is a batch. JetStream numbers the messages of all subjects together, so
 * the writer gives the offsets, and its batch commits only if it follows the last batch of the subject.
 */
export class TopicSubjects {
  /** The clock for the times of batches. */
  readonly time: CheckedTime;

  readonly #stream: Stream<BatchHead>;
  readonly #storeEpoch: string;
  readonly #batchBytesMax: number;
  readonly #writer: string | undefined;
  readonly #host: Host;
  /** The topics that this node writes. */
  readonly #tails: ExpiringMap<TopicTail>;
  /** The topics that this node follows, if their last batch is large. */
  readonly #largeEnds: ExpiringMap<TopicEnd>;

  constructor(stream: Stream<BatchHead>, settings: SubjectSettings, host: Host) {
    this.time = new CheckedTime(host.clock, stream);
    this.#stream = stream;
    this.#storeEpoch = settings.storeEpoch;
    this.#batchBytesMax = settings.batchBytesMax;
    this.#writer = settings.writer;
    this.#host = host;
    this.#tails = new ExpiringMap(host.clock, IDLE_MS);
    this.#largeEnds = new ExpiringMap(host.clock, IDLE_MS);
  }

  async lastPositions(subjects: readonly string[]): Promise<(Position | undefined)[]> {
    this.#tails.sweep();
    this.#largeEnds.sweep();

    const reading = Promise.all(subjects.map((subject) => this.#endOf(subject)));
    const [ends] = await Promise.all([reading, this.#stream.requireSameEpoch()]);
    return ends.map((end) => (end?.storeEpoch === this.#storeEpoch ? end.last : undefined));
  }

  async #endOf(subject: string): Promise<TopicEnd | undefined> {
    const known = this.#largeEnds.get(subject);
    if (known !== undefined && (await this.#stream.endsWith(subject, known.sequence))) {
      this.#largeEnds.set(subject, known);
      return known;
    }

    this.#largeEnds.delete(subject);
    const batch = await this.#stream.last(subject);
    if (batch === undefined) return undefined;

    const end = { sequence: batch.sequence, last: batch.head.last, storeEpoch: batch.head.storeEpoch };
    const mayBeLarge = batch.body.length > REREAD_BYTES_MAX || batch.head.erasedIds !== undefined;
    if (mayBeLarge) this.#largeEnds.set(subject, end);
    return end;
  }

  async read(subject: string, after?: number): Promise<StreamPage> {
    const last = await this.usableLast(subject);
    // A node that follows the topic may need more than a client can ask for, so that a burst does not look like a loss.
    const oldest = after === undefined ? last.head.replayFrom : last.head.idsFrom;
    const batches = await this.#readBack(subject, last, after ?? 0, oldest);

    const freshFromMs = (await this.time.now()) - this.#host.limits.ttlMs;
    const firstFresh = batches.findIndex(({ head }) => head.atMs >= freshFromMs);
    const entries = firstFresh < 0 ? [] : batches.slice(firstFresh).flatMap(entriesOf);
    return { last: last.head.last, entries: entries.filter(({ at }) => at.offset > (after ?? 0)) };
  }

  /**
   * Writes the messages behind the last batch that this node knows. If another node was faster, it writes none, or only the first
   * ones, until `catchUp` was called. MUST NOT be called again for a subject until it has settled.
   */
  async write(subject: string, requests: readonly WriteRequest[]): Promise<Written[]> {
    const nowMs = await this.time.now();
    const tail = this.#tails.get(subject);
    if (!tail?.isCurrent) return requests.map(() => ({ placements: [], sequence: 0 }));

    const accepted = requests.map((request) => (this.#accepts(request, tail) ? request.messages : []));
    const placements = await this.#writeMessages(subject, tail, accepted.flat(), nowMs);
    this.#tails.set(subject, tail);

    if (tail.obsoleteBatches >= OBSOLETE_MAX) await this.#stream.removeBefore(subject, tail.takeObsolete());
    return accepted.map(({ length }) => ({
      placements: placements.splice(0, length),
      sequence: tail.lastSequence,
    }));
  }

  /** Reads what other nodes have written up to the batch `last`, so that this node can write the next one. */
  async catchUp(subject: string, last: Batch): Promise<void> {
    const tail = this.#tails.get(subject) ?? new TopicTail(this.#host.limits);
    const from = Math.max(last.head.idsFrom, tail.lastSequence + 1);
    const isNext = last.head.previous === tail.lastSequence || last.head.idsFrom === 0;
    const earlier = isNext ? [] : await this.#stream.range(subject, from, last.head.previous);

    for (const { sequence, head } of [...earlier.filter((batch) => batch.sequence < last.sequence), last])
      tail.add(sequence, head);
    tail.isCurrent = true;
    this.#tails.set(subject, tail);
  }

  /** Removes the batches before the one with this id. If that one has left the limits, it removes all that have. */
  async removeBefore(subject: string, id: string): Promise<void> {
    const hasId = ({ head }: Batch) => head.messages.some(([other]) => other === id);
    const last = await this.usableLast(subject);
    const batches = hasId(last) ? [last] : await this.#readBack(subject, last, 0, last.head.idsFrom);

    const firstKept = batches.find(hasId) ?? batches[0] ?? last;
    await this.#stream.removeBefore(subject, firstKept.sequence);
  }

  /**
   * Only the node with the last batch writes for others, so that all nodes end up at one writer. A request can arrive long after its
   * sender has given up and written the messages itself. That is harmless as long as their ids are known.
   */
  #accepts({ knownSequence }: WriteRequest, tail: TopicTail): boolean {
    if (knownSequence === undefined) return true;
    return tail.lastHead.writer === this.#writer && tail.knowsIdsAfter(knownSequence);
  }

  /** Resolves with a placement for each message before the first one that JetStream has refused. */
  async #writeMessages(
    subject: string,
    tail: TopicTail,
    messages: readonly NewMessage[],
    nowMs: number,
  ): Promise<Placement[]> {
    const unknown = tail.unknownOf(messages);
    const { epoch, offset } = tail.lastHead.last;
    let written = 0;

    while (written < unknown.length && tail.isCurrent) {
      const next = nextBatchOf(unknown.slice(written), this.#batchBytesMax);
      if (next.length === 0) throw new RangeError("a message is too large for NATS; raise max_payload");

      let head = tail.headOf(next, this.#writer, nowMs);
      if (next.some(isTombstone)) head = { ...head, erasedIds: tail.latestIds(this.#batchBytesMax / 2) };

      const body = Buffer.concat(next.map(({ data }) => data));
      const sequence = await this.#stream.addAfter(head.previous, subject, head, body);

      if (sequence === undefined) tail.isCurrent = false;
      else {
        tail.add(sequence, head);
        written += next.length;
      }
    }

    const placements: Placement[] = [];
    let placed = 0;

    for (const message of messages) {
      const isNew = message === unknown[placed];
      if (isNew && placed === written) break;

      if (isNew) placed++;
      placements.push({ position: { epoch, offset: offset + placed }, isNew });
    }
    return placements;
  }

  /** The last batch of a subject. Writes one if there is none, if JetStream may have lost some, or if it expires soon. */
  async usableLast(subject: string): Promise<Batch> {
    for (;;) {
      const nowMs = await this.time.now();
      await this.#stream.synchronize();
      const last = await this.#stream.last(subject);

      const isUsable = last?.head.storeEpoch === this.#storeEpoch && nowMs - last.head.atMs < positionMs / 2;
      if (isUsable) return last;

      // A node with an outdated epoch would take the batches of the others for those of an earlier one, and they would do the same.
      await this.#stream.requireSameEpoch();

      const head = this.#renewal(last, nowMs);
      const sequence = await this.#stream.addAfter(head.previous, subject, head, "");
      if (sequence !== undefined) return { sequence, head, body: Buffer.alloc(0) };
    }
  }

  /** A batch without data, which begins a subject, keeps its position, or marks a gap. */
  #renewal(last: Batch | undefined, atMs: number): BatchHead {
    const epoch = createEpoch(systemRandom);
    const empty = { storeEpoch: this.#storeEpoch, atMs, messages: [] };
    if (last === undefined)
      return { ...empty, before: epoch, last: { epoch, offset: 0 }, previous: 0, replayFrom: 0, idsFrom: 0 };

    const { head, sequence } = last;
    const links = {
      previous: sequence,
      replayFrom: head.replayFrom || sequence,
      idsFrom: head.idsFrom || sequence,
    };
    const renewed = { ...empty, ...links, before: head.last.epoch, last: head.last };
    if (head.storeEpoch === this.#storeEpoch) return renewed;

    return {
      ...renewed,
      last: { epoch, offset: head.last.offset + 1 },
      messages: [[gapIdPrefix + epoch, 0]],
    };
  }

  /** The batches up to `last` with the messages after an offset, without holes, and not before the sequence `oldest`. */
  async #readBack(subject: string, last: Batch, after: number, oldest: number): Promise<Batch[]> {
    const batches = [last];
    let first = last;
    let earlier: Map<number, Batch> | undefined;

    while (startOf(first.head) > after && oldest > 0 && first.head.previous >= oldest) {
      const { previous } = first.head;
      if (earlier === undefined && (after === 0 || batches.length > STEPS_BACK_MAX)) {
        const range = await this.#stream.range(subject, oldest, previous);
        earlier = new Map(range.map((batch) => [batch.sequence, batch]));
      }

      const batch = earlier === undefined ? await this.#stream.at(previous) : earlier.get(previous);
      if (batch === undefined) break;
      batches.push(batch);
      first = batch;
    }
    return batches.reverse();
  }
}
