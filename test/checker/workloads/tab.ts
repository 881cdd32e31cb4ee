import { lasting } from "../../support/lasting.js";
import type { Room, User } from "../clients/user.js";
import type { Guestbook } from "../node/club-events.js";
import type { Visit } from "./member-judge.js";

const pingPauseMs = 400;

/** A page with its own connection, in a room of `node/parts/club.ts`. It records what it sees. */
export class Tab {
  readonly visit: Visit;
  readonly room: Room;
  /** The latest state. */
  guestbook: Guestbook | undefined;

  readonly #client: User;

  constructor(user: string, topic: string, client: User) {
    this.visit = { user, topic, openedAtMs: Date.now(), states: [], contacts: [], close: undefined };
    this.#client = client;

    this.room = client.join(topic, undefined, {
      events: [],
      onJoin() {},
      onEvent() {},
      onState: (state) => this.#onState(state as Guestbook),
      onClose: () => this.close("server"),
    });
    void this.#keepPinging();
  }

  get isOpen(): boolean {
    return this.visit.close === undefined;
  }

  close(by: "user" | "server" = "user"): void {
    if (!this.isOpen) return;

    this.visit.close = { by, atMs: Date.now() };
    this.#client.disconnect();
  }

  #onState(guestbook: Guestbook): void {
    const { user, openedAtMs, states, contacts } = this.visit;
    const atMs = Date.now();
    if (states.length === 0) contacts.push({ fromMs: openedAtMs, untilMs: atMs });

    this.guestbook = guestbook;
    states.push({
      ownEntry: guestbook.entries.findLast((entry) => entry.user === user),
      isMember: guestbook.members.some((member) => member.user === user),
      atMs,
    });
  }

  async #keepPinging(): Promise<void> {
    while (this.isOpen) {
      if (this.room.isJoined) await this.#ping();
      await lasting(pingPauseMs);
    }
  }

  async #ping(): Promise<void> {
    const fromMs = Date.now();
    const { status } = await this.room.push("ping", {});
    if (status === "ok") this.visit.contacts.push({ fromMs, untilMs: Date.now() });
  }
}
