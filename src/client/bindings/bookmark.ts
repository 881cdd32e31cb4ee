import { keyOf } from "../join-params.js";
import type { ServerState } from "../room.js";
import type { Params } from "../subscriber.js";
import type { Topic } from "../topic.js";
import type { User } from "../user.js";

/** Where a hidden component has left its topic. It continues there, as it would after a lost connection. */
export class Bookmark {
  /** The key of the params that the topic was joined with. */
  readonly key: string | undefined;
  readonly epoch: string | undefined;
  readonly #user: User;
  readonly #discards: number;
  readonly #resets: number;
  readonly #reply: unknown;
  readonly #state: ServerState | undefined;

  constructor({ params, reply, room }: Topic, user: User) {
    this.key = params.acceptedKey;
    this.#user = user;
    this.#discards = user.discards;
    this.#resets = user.resets;
    this.#reply = reply;
    this.#state = room.latest;
    this.epoch = room.epoch;
  }

  get hasSameIdentity(): boolean {
    return this.#user.discards === this.#discards;
  }

  /** Call it before the component subscribes. `newParams` are those of a topic that it creates. Returns whether it can continue. */
  resume(topic: Topic, newParams: Params | undefined): boolean {
    // If the room has ended meanwhile, the pushes that were meant for it must not reach the next one.
    if (newParams) topic.room.epoch = this.epoch;

    // Other params may select another tenant.
    const key = newParams ? keyOf(newParams) : topic.params.acceptedKey;
    if (key !== this.key) return false;

    // Without a state, the component would unmount its children, which lose what the user has typed.
    if (this.#user.resets === this.#resets && !topic.isJoined && !topic.room.hasState) {
      topic.reply ??= this.#reply;
      if (this.#state !== undefined) topic.room.showKept(this.#state);
    }
    return true;
  }
}
