import type { Room, User } from "../clients/user.js";
import type { Match, Moved } from "../node/match-events.js";
import type { Move, Stay } from "./life-judge.js";

/** A user stops clicking when nothing happens. */
const waitingMovesMax = 3;

/** A page that plays the matches of one topic, and records what it sees. */
export class Player {
  readonly stays: Stay[] = [];

  readonly #name: string;
  readonly #user: User;
  readonly #topic: string;
  #current: { readonly stay: Stay; readonly room: Room };

  constructor(name: string, user: User, topic: string) {
    this.#name = name;
    this.#user = user;
    this.#topic = topic;
    this.#current = this.#join();
  }

  get hasState(): boolean {
    return this.#current.stay.states.length > 0;
  }

  /** Moves in the match that the page shows, also while it is offline. After a close, it joins the next match instead. */
  takeTurn(event: Move["event"]): void {
    const { close, moves } = this.#current.stay;
    const waiting = moves.filter(({ result }) => result === undefined);

    if (close !== undefined) this.#current = this.#join();
    else if (this.hasState && waiting.length < waitingMovesMax) void this.#move(event);
  }

  async #move(event: Move["event"]): Promise<void> {
    const { stay, room } = this.#current;
    const id = `${this.#name}/${this.stays.length}/${stay.moves.length}`;
    const move: Move = { id, event, sentAtMs: Date.now(), result: undefined };

    stay.moves.push(move);
    move.result = await room.push(event, { id });
  }

  #join(): { stay: Stay; room: Room } {
    const stay: Stay = {
      client: this.#name,
      topic: this.#topic,
      repeatsPushes: this.#user.repeatsPushes,
      states: [],
      broadcasts: [],
      moves: [],
      close: undefined,
    };
    this.stays.push(stay);

    const room = this.#user.join(this.#topic, undefined, {
      events: ["moved", "noted"],
      onJoin() {},
      // The types of the payloads and states are those of `node/parts/match.ts`.
      onEvent: (_event, payload) => stay.broadcasts.push({ ...(payload as Moved), atMs: Date.now() }),
      onState: (state) => stay.states.push({ ...(state as Match), atMs: Date.now() }),
      onClose(hasEnded) {
        stay.close ??= { hasEnded, atMs: Date.now() };
      },
    });
    return { stay, room };
  }
}
