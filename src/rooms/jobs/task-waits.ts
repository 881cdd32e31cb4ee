import type { PubSub, Subscriber } from "../../channels/delivery/pubsub.js";
import type { Clock } from "../../shared/clock.js";

const TOPIC = "phx_room_waits";

/** A wait is told at least every second. One that has ended must not let a load overtake a save. */
const REMEMBER_MS = 1_500;

/** The calls of these final tasks wait for a load, which waits for those final tasks. */
interface Wait {
  readonly callers: readonly string[];
  readonly awaited: readonly string[];
}

/** Finds final tasks that wait for each other, because each calls the next one's room. Those rooms can have different owners. */
export class TaskWaits implements Subscriber {
  readonly #pubsub: PubSub;
  readonly #clock: Clock;
  /** By the id of a caller, the least recently heard first. Times are monotonic. */
  readonly #waits = new Map<string, { readonly awaited: readonly string[]; readonly atMs: number }>();

  constructor(pubsub: PubSub, clock: Clock) {
    this.#pubsub = pubsub;
    this.#clock = clock;
  }

  async start(): Promise<void> {
    await this.#pubsub.subscribe(TOPIC, this);
  }

  stop(): void {
    this.#pubsub.unsubscribe(TOPIC, this);
  }

  /** Call it regularly during a wait, because the engine may drop a message. */
  tell(wait: Wait): void {
    this.receive({ payload: wait });
    this.#pubsub.sendToOthers(TOPIC, "wait", wait);
  }

  receive({ payload }: { readonly payload: unknown }): void {
    // Only nodes can publish on this topic.
    const { callers, awaited } = payload as Wait;
    this.#forgetOld();

    for (const caller of callers) {
      this.#waits.delete(caller);
      this.#waits.set(caller, { awaited, atMs: this.#clock.monotonic() });
    }
  }

  /** Whether `task` is the caller, or waits for it. Only the first caller of a circle goes ahead, so the other rooms still load what is saved. */
  mayOvertake(caller: string, task: string): boolean {
    this.#forgetOld();

    // The loop also visits the ids that it adds.
    const reached = new Set([task]);
    for (const id of reached)
      if (id > caller) for (const next of this.#waits.get(id)?.awaited ?? []) reached.add(next);

    return reached.has(caller);
  }

  #forgetOld(): void {
    for (const [caller, { atMs }] of this.#waits) {
      if (atMs > this.#clock.monotonic() - REMEMBER_MS) return;
      this.#waits.delete(caller);
    }
  }
}
