import { parsePosition } from "../../../src/history/position.js";
import type { HistoryWorld } from "./history-world.js";
import type { SimClient, SimPush } from "./sim-client.js";
import { topic } from "./sim-node.js";

/** A violation of a guarantee. */
export class BrokenPromise extends Error {}

/** The time after a loss in which all nodes have noticed it, although they may be paused or cut off. */
const noticeMs = 25_000;

/** A push may wait for 10 s. After longer pauses and outages of its own node, the rest is too short to connect again. */
const troubledMsMax = 6_000;

/** Checks the documented guarantees for clients of topics with history. */
export class HistoryPromises {
  readonly #world: HistoryWorld;
  /** The push at each position. It must be the same for all clients. */
  readonly #positions = new Map<string, string>();
  /** When the effects of the database's last loss end. */
  #lossUntilMs = 0;
  /** When a push last timed out on each node because that node was paused or cut off. */
  readonly #timedOutAtMs = new Map<string, number>();
  /** How often a client received `recovered: false`. */
  missed = 0;

  constructor(world: HistoryWorld) {
    this.#world = world;
  }

  check(isKept: boolean, text: () => string): void {
    if (!isKept) throw new BrokenPromise(text());
  }

  onLoss(durationMs: number): void {
    this.#lossUntilMs = this.#world.nowMs + durationMs + noticeMs;
  }

  /**
   * A node answered a push with an error. The message may be lost, or may still arrive.
   *
   * When a node's oldest push times out, its later ones fail with it, so that they can't overtake a retry.
   */
  onTimeout(node: string, id: string, troubledMs: number): void {
    const { nowMs } = this.#world;
    if (troubledMs > troubledMsMax) this.#timedOutAtMs.set(node, nowMs);
    this.check(
      this.#timedOutAtMs.get(node) === nowMs,
      () => `${id} was answered with an error without a reason`,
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

  /** A client received `recovered: false`. Only a loss in the database or a limit of the history is a reason for that. */
  onMissed({ name, since, sinceAtMs }: SimClient): void {
    const { nowMs, ttlMs, messagesMax, database } = this.#world;
    this.missed++;

    const offset = parsePosition(since ?? "")?.offset ?? 0;
    const isTooOld = nowMs - sinceAtMs > ttlMs;
    const isTooMany = database.last(topic).offset - offset > messagesMax;
    const wasLost = sinceAtMs <= this.#lossUntilMs;
    this.check(isTooOld || isTooMany || wasLost, () => `${name} received recovered: false without a reason`);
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

  /** After a loss in the database, clients miss messages. The gap must be reported. */
  #onGap(client: SimClient, text: string): void {
    this.check(this.#lossUntilMs >= client.resetAtMs, () => text);
    client.owed ??= text;
  }

  #isDue({ sender, number, except, isGivenUp }: SimPush, client: SimClient): boolean {
    return number > (client.from?.get(sender) ?? 0) && except !== client.name && !isGivenUp;
  }
}
