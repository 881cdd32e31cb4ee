import { endingOfBoundary } from "../../history/boundaries.js";
import type { DeliveryGate } from "../../history/node-history.js";
import type { Cancel, Clock } from "../../shared/clock.js";
import { Fifo } from "../../shared/fifo.js";
import { comparePlaces, type Place, placeOf } from "../commit/history-id.js";

/** How long one side waits for the other. After that, a late message is better than a room that stands still. */
const STALL_MS = 5_000;

/** A function that sends something and MUST NOT throw, or the place of a broadcast that the history delivers. */
export type Step = (() => void) | Place;

/** Those who get the output of a room on this node. */
export interface Audience {
  readonly hasClients: boolean;
  /** Also true while a client is joining. */
  readonly isFollowed: boolean;
  /** The room that the clients are in. */
  readonly instance: string | undefined;
  readonly predecessors: readonly string[] | undefined;
  /** The history says that this room has ended, but its last commit hasn't come. The clients MUST get no more broadcasts. */
  missedEnd(): void;
  /** The history had not delivered a broadcast when its place came. It may come later, or have come before. */
  misordered(): void;
  /** A broadcast was delivered after a later one, or for the second time. */
  redelivered(): void;
}

/** The steps of one or more commits. */
interface Batch {
  readonly steps: readonly Step[];
  /** The version of the room after these commits. */
  readonly version: number;
  readonly lastPlace: Place | undefined;
  readonly addedAtMs: number;
}

interface HistoryDelivery {
  readonly id: string;
  /** Undefined for a message that does not come from a commit. */
  readonly place: Place | undefined;
  readonly deliver: () => void;
  readonly addedAtMs: number;
}

/**
 * Sends what the commits of a room tell this node's clients, in their order: broadcasts, states and replies.
 *
 * Without history, each batch is sent at once. Broadcasts with history take another way to this node, because only the history can give
 * them their positions. The two streams are merged here: a batch waits for its broadcasts from the history, and such a broadcast waits
 * for its batch. A batch is sent as a whole, so that no client joins between a broadcast and its state. A boundary waits until the clients
 * of its room have left, so that they get nothing of the next one.
 */
export class Output implements DeliveryGate {
  readonly #clock: Clock;
  readonly #audience: Audience;
  readonly #batches = new Fifo<Batch>();
  readonly #deliveries = new Fifo<HistoryDelivery>();
  /** The version of the last batch that was sent. */
  #sentVersion = 0;
  /** The last of the room's broadcasts that has arrived from the history. */
  #arrived: Place | undefined = undefined;
  #isFlowing = false;
  #cancelStallCheck: Cancel | undefined = undefined;

  constructor(clock: Clock, audience: Audience) {
    this.#clock = clock;
    this.#audience = audience;
  }

  get isEmpty(): boolean {
    return this.#batches.length === 0 && this.#deliveries.length === 0;
  }

  get instance(): string | undefined {
    return this.#audience.instance;
  }

  get predecessors(): readonly string[] | undefined {
    return this.#audience.predecessors;
  }

  /** `version` is that of the room after these steps. */
  add(steps: readonly Step[], version: number): void {
    const lastPlace = steps.findLast((step) => typeof step !== "function");

    this.#batches.push({ steps, version, lastPlace, addedAtMs: this.#clock.monotonic() });
    this.#flow("in order");
  }

  pass(id: string, deliver: () => void): void {
    const place = placeOf(id);
    const isRedelivered = place !== undefined && this.#hasArrived(place);
    if (place !== undefined && !isRedelivered) this.#arrived = place;

    // A redelivered broadcast is not left out, because it has a position of its own, and a client that resumes would get it after all.
    const deliverAndTell = (): void => {
      deliver();
      if (isRedelivered) this.#audience.redelivered();
    };
    this.#deliveries.push({ id, place, deliver: deliverAndTell, addedAtMs: this.#clock.monotonic() });
    this.#flow("in order");
  }

  holds(id: string): boolean {
    for (const delivery of this.#deliveries) if (delivery.id === id) return true;
    return false;
  }

  /** Sends all that waits. */
  flush(): void {
    this.#flow("at once");
  }

  #flow(how: "in order" | "at once"): void {
    // A step can call the application, which can lead back here.
    if (this.#isFlowing) return;

    this.#isFlowing = true;
    while (this.#sendNext(how === "at once"));
    this.#isFlowing = false;

    this.#watchForStall();
  }

  /** Returns false if there is nothing to send, or all must wait. */
  #sendNext(mustNotWait: boolean): boolean {
    const batch = this.#batches.peek();
    if (batch !== undefined && (mustNotWait || this.#isComplete(batch))) {
      this.#batches.shift();
      this.#sendBatch(batch);
      return true;
    }

    const delivery = this.#deliveries.peek();
    if (delivery !== undefined && (mustNotWait || !this.#awaitsBatch(delivery))) {
      this.#deliveries.shift();
      if (this.#endsRoomOfClients(delivery)) this.#audience.missedEnd();
      delivery.deliver();
      return true;
    }

    return false;
  }

  #isComplete({ lastPlace }: Batch): boolean {
    // Without clients, this node may not follow the history at all.
    return lastPlace === undefined || this.#hasArrived(lastPlace) || !this.#audience.hasClients;
  }

  #hasArrived(place: Place): boolean {
    return this.#arrived !== undefined && comparePlaces(place, this.#arrived) <= 0;
  }

  #awaitsBatch(delivery: HistoryDelivery): boolean {
    const { place } = delivery;
    if (place === undefined) return this.#endsRoomOfClients(delivery);
    return place.version > this.#sentVersion && this.#audience.isFollowed;
  }

  #endsRoomOfClients({ id }: HistoryDelivery): boolean {
    // Not `late`, which a node also appends if it mistakes a restored room for an ended one.
    const ending = endingOfBoundary(id, "end", "next");
    return ending !== undefined && ending.instance === this.instance;
  }

  #sendBatch({ steps, version }: Batch): void {
    // The room has begun anew, or the store has gone back.
    if (version < this.#sentVersion) this.#arrived = undefined;
    this.#sentVersion = version;

    for (const step of steps) {
      if (typeof step === "function") step();
      else if (!this.#deliverUpTo(step)) this.#audience.misordered();
    }
  }

  /** Delivers the broadcast with this place, and what the history has before it. Returns false if the broadcast is not there. */
  #deliverUpTo(wanted: Place): boolean {
    for (let next = this.#deliveries.peek(); next !== undefined; next = this.#deliveries.peek()) {
      const order = next.place === undefined ? -1 : comparePlaces(next.place, wanted);
      if (order > 0) return false;

      this.#deliveries.shift();
      next.deliver();
      if (order === 0) return true;
    }
    return false;
  }

  #watchForStall(): void {
    if (this.isEmpty) {
      this.#cancelStallCheck?.();
      this.#cancelStallCheck = undefined;
      return;
    }

    this.#cancelStallCheck ??= this.#clock.after(this.#patienceLeftMs(), () => {
      this.#cancelStallCheck = undefined;
      this.#flow(this.#patienceLeftMs() > 0 ? "in order" : "at once");
    });
  }

  /** How much longer the oldest batch or delivery may wait. */
  #patienceLeftMs(): number {
    const nowMs = this.#clock.monotonic();
    const batchAtMs = this.#batches.peek()?.addedAtMs ?? nowMs;
    const deliveryAtMs = this.#deliveries.peek()?.addedAtMs ?? nowMs;

    return Math.max(Math.min(batchAtMs, deliveryAtMs) + STALL_MS - nowMs, 0);
  }
}
