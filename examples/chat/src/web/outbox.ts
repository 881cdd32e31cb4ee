import { ChannelError } from "simurgh/client";
import { rememberOwn } from "./memory.js";

/** A message of this tab that hasn't come back from the server yet. */
export interface Outgoing {
  readonly id: string;
  readonly body: string;
  state:
    | { readonly kind: "waiting" }
    /** The server has replied, and its broadcast is on the way. */
    | { readonly kind: "accepted" }
    | { readonly kind: "failed"; readonly reason: string };
}

type Push = (payload: { readonly id: string; readonly body: string }) => Promise<unknown>;

/**
 * The client rejects waiting pushes when the name in the join or the user in the token changes. Here, it's still the same guest at the
 * same tab, with a new name or after the token has expired. An application with accounts must not send such a message again.
 */
const sameGuestReasons: readonly unknown[] = ["params changed", "another user has signed in"];

/** The messages that this tab has written in one chat. Each stays here until its broadcast gives it a place among the others. */
export class Outbox {
  readonly #messages = new Map<string, Outgoing>();
  readonly #push: Push;
  readonly #changed: () => void;

  /** `changed` is called after each change. */
  constructor(push: Push, changed: () => void) {
    this.#push = push;
    this.#changed = changed;
  }

  /** The oldest first. */
  get messages(): Outgoing[] {
    return [...this.#messages.values()];
  }

  count(kind: Outgoing["state"]["kind"]): number {
    return this.messages.filter(({ state }) => state.kind === kind).length;
  }

  /** Sends a message. Without a connection, it waits. */
  add(body: string): void {
    const message: Outgoing = { id: makeId(), body, state: { kind: "waiting" } };
    this.#messages.set(message.id, message);
    rememberOwn(message.id);
    void this.send(message);
  }

  /** Sends a message of this outbox. Repeating it is safe, because pages recognize its id. */
  async send(message: Outgoing): Promise<void> {
    this.#setState(message, { kind: "waiting" });

    try {
      await this.#push({ id: message.id, body: message.body });
      this.#setState(message, { kind: "accepted" });
    } catch (error) {
      if (!(error instanceof ChannelError)) throw error;
      if (!this.#messages.has(message.id)) return;
      if (error.status === "timeout" || sameGuestReasons.includes(error.reason)) return this.send(message);

      const reason = error.issues[0]?.message ?? error.reason ?? "refused";
      this.#setState(message, { kind: "failed", reason });
    }
  }

  /** Call it when a message has come back, or the user has given up on it. */
  remove(id: string): void {
    if (this.#messages.delete(id)) this.#changed();
  }

  /** Call it after a gap in the history, which may have taken the broadcasts of accepted messages. */
  removeAccepted(): void {
    for (const { id, state } of this.messages) if (state.kind === "accepted") this.remove(id);
  }

  #setState(message: Outgoing, state: Outgoing["state"]): void {
    message.state = state;
    if (this.#messages.has(message.id)) this.#changed();
  }
}

/** `crypto.randomUUID` exists only on secure origins. */
function makeId(): string {
  const bytes = crypto.getRandomValues(new Uint8Array(16));
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
}
