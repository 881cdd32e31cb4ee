import { parsePosition } from "../../../src/history/position.js";
import type { HistoryWorld } from "./history-world.js";
import type { SimClient, SimPush } from "./sim-client.js";

/** A violation of a guarantee. */
export class BrokenPromise extends Error {}

/** The time after a split in which the nodes are linked again, and compare their logs. */
const reunionMs = 8_000;

/** A push may wait for 10 s. After a longer pause of its own node, the rest is too short for busy nodes to answer. */
const ownPauseMsMax = 6_000;

/** Checks the documented guarantees for clients of topics with history. */
export class HistoryPromises {
  readonly #world: HistoryWorld;
  /** The push at each position. It must be the same for all clients. */
  readonly #positions = new Map<string, string>();
  /** When each offset was first delivered on any node. */
  readonly #deliveredAtMs = new Map<number, number>();
  #lastOffset = 0;
  /** When the effects of the last split end. */
  #splitUntilMs = 0;
  /** When a push last timed out on each node because that node was paused. */
  readonly #timedOutAfterPauseAtMs = new Map<string, number>();
  /** How often a client received `recovered: false`. */
  missed = 0;

  constructor(world: HistoryWorld) {
    this.#world = world;
  }

  check(isKept: boolean, text: () => string): void {
    if (!isKept) throw new BrokenPromise(text());
  }

  onSplit(durationMs: number): void {
    this.#splitUntilMs = this.#world.nowMs + durationMs + reunionMs;
  }

  onDelivered(position: string): void {
    const offset = parsePosition(position)?.offset ?? 0;
    this.#lastOffset = Math.max(this.#lastOffset, offset);
    if (!this.#deliveredAtMs.has(offset)) this.#deliveredAtMs.set(offset, this.#world.nowMs);
  }

  /**
   * A node answered a push with an error. The message may be lost, or may still arrive.
   *
   * When a node's oldest push times out, its later ones fail with it, so that they can't overtake a retry.
   */
  onTimeout(node: string, id: string, ownPauseMs: number): void {
    const { nowMs } = this.#world;
    if (ownPauseMs > ownPauseMsMax) this.#timedOutAfterPauseAtMs.set(node, nowMs);
    this.check(
      nowMs <= this.#splitUntilMs || this.#timedOutAfterPauseAtMs.get(node) === nowMs,
      () => `${id} was answered with an error without a split`,
    );

    const push = this.#world.pushes.get(id);
    if (push !== undefined) push.isGivenUp = true;
  }

  /** A client must receive each push once, in the order of the sender and without gaps. */
  onEvent(client: SimClient, id: string, position: string): void {
    const push = this.#world.pushOf(id);
    if (push === undefined) throw new BrokenPromise(`${id} was never pushed`);

    this.check(!client.received.has(push.id), () => `${client.name} received ${push.id} twice`);
    this.check(
      (this.#positions.get(position) ?? id) === id,
      () => `two messages have the position ${position}`,
    );
    this.#positions.set(position, id);

    for (const other of push.sender.pushes) {
      const isReceived = client.received.has(other.id);
      const isMissing = other.number < push.number && !isReceived && this.#isDue(other, client);
      if (isMissing) this.#onGap(client, `${client.name} received ${push.id} before ${other.id}`);

      // The order of pushes from before a reset of the receiver or the sender is not guaranteed.
      const isOvertaken = other.number > push.number && isReceived;
      const isLate = isOvertaken && this.#isDue(push, client) && this.#isDue(push, push.sender);
      if (isLate) throw new BrokenPromise(`${client.name} received ${push.id} after ${other.id}`);
    }
    client.received.add(push.id);
  }

  /** A client received `recovered: false`. Only a split or a limit of the history is a reason for that. */
  onMissed({ name, since, sinceAtMs }: SimClient): void {
    const { nowMs, ttlMs, messagesMax, clients } = this.#world;
    this.missed++;

    const offset = parsePosition(since ?? "")?.offset ?? 0;
    const oldestMissedAtMs = Math.min(sinceAtMs, this.#deliveredAtMs.get(offset + 1) ?? nowMs);
    // A log also contains messages that no node has delivered yet.
    const undelivered = clients.reduce((sum, { unanswered }) => sum + unanswered.length, 0);

    const isTooOld = nowMs - oldestMissedAtMs > ttlMs;
    const isTooMany = this.#lastOffset + undelivered - offset > messagesMax;
    const wasSplit = sinceAtMs <= this.#splitUntilMs;
    this.check(isTooOld || isTooMany || wasSplit, () => `${name} received recovered: false without a reason`);
  }

  /** After the last fault, each client must have received all messages that are guaranteed. */
  onEnd(): void {
    for (const client of this.#world.clients) {
      const { owed } = client;
      this.check(owed === undefined, () => `${owed}, and the gap was not reported`);

      for (const push of this.#world.pushes.values()) {
        const isReceived = client.received.has(push.id) || !this.#isDue(push, client);
        this.check(isReceived, () => `${client.name} never received ${push.id}`);
      }
    }
  }

  /** During a split, clients miss the messages of the other side. The gap must be reported when the split ends. */
  #onGap(client: SimClient, text: string): void {
    this.check(this.#splitUntilMs >= client.resetAtMs, () => text);
    client.owed ??= text;
  }

  #isDue({ sender, number, except, isGivenUp }: SimPush, client: SimClient): boolean {
    return number > (client.from?.get(sender) ?? 0) && except !== client.name && !isGivenUp;
  }
}
