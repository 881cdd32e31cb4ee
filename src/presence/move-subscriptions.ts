import type { Cancel, Clock } from "../shared/clock.js";
import type { ReplicaId } from "./state/replica-id.js";

/** How long a topic's first reader waits for the other nodes. Then it starts with the values of their last checkpoint. */
const CATCH_UP_MS_MAX = 250;

interface SubscriptionContext {
  readonly clock: Clock;
  subscribe(topic: string): Promise<void> | undefined;
  unsubscribe(topic: string): void;
  /** The other nodes that may have sent moves in the topic. */
  moversOf(topic: string): ReplicaId[];
  /** Asks a node for its moves since the last checkpoint. */
  request(topic: string, mover: ReplicaId): void;
}

interface CatchUp {
  readonly awaited: Set<ReplicaId>;
  readonly cancelTimeout: Cancel;
  onDone(): void;
}

/** Subscribes to the moves of the topics with readers on this node, and fetches those that were sent before. */
export class MoveSubscriptions {
  readonly #context: SubscriptionContext;
  readonly #catchUps = new Map<string, CatchUp>();

  constructor(context: SubscriptionContext) {
    this.#context = context;
  }

  /** Calls `onDone` when this node has the topic's current values, which may be at once. */
  open(topic: string, onDone: () => void): void {
    const { clock, subscribe, moversOf, request } = this.#context;
    const subscribed = subscribe(topic);

    const awaited = new Set(moversOf(topic));
    if (awaited.size === 0) {
      onDone();
      return;
    }

    const cancelTimeout = clock.after(CATCH_UP_MS_MAX, () => this.#take(topic)?.onDone());
    const catchUp = { awaited, cancelTimeout, onDone };
    this.#catchUps.set(topic, catchUp);

    // Only now, so that no move falls between an answer and the subscription.
    void Promise.resolve(subscribed).then(() => {
      if (this.#catchUps.get(topic) === catchUp) for (const mover of awaited) request(topic, mover);
    });
  }

  answered(topic: string, mover: ReplicaId): void {
    const awaited = this.#catchUps.get(topic)?.awaited;
    awaited?.delete(mover);
    if (awaited?.size === 0) this.#take(topic)?.onDone();
  }

  close(topic: string): void {
    this.#take(topic);
    this.#context.unsubscribe(topic);
  }

  #take(topic: string): CatchUp | undefined {
    const catchUp = this.#catchUps.get(topic);
    this.#catchUps.delete(topic);
    catchUp?.cancelTimeout();
    return catchUp;
  }
}
