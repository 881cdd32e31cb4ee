import { ChannelError } from "simurgh/client";
import { rememberOwn } from "./memory.js";
import { isSameGuest } from "./same-guest.js";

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

/** The messages that this tab has written in one chat. Each stays here until its broadcast gives it a place among the others. */
export class Outbox {
  readonly #messages = new Map<string, Outgoing>();
  readonly #push: Push;
  readonly #changed: () => void;
  #isSending = false;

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
    this.send(message);
  }

  /** Queues a message of this outbox. Repeating it is safe, because pages recognize its id. */
  send(message: Outgoing): void {
    this.#setState(message, { kind: "waiting" });
    if (!this.#isSending) void this.#sendWaiting();
  }

  /** Sends one message at a time, so that none overtakes one that has to be repeated. */
  async #sendWaiting(): Promise<void> {
    const oldestWaiting = () => this.messages.find(({ state }) => state.kind === "waiting");

    this.#isSending = true;
    try {
      for (let message = oldestWaiting(); message; message = oldestWaiting()) await this.#attempt(message);
    } finally {
      this.#isSending = false;
    }
  }

  async #attempt(message: Outgoing): Promise<void> {
    try {
      await this.#push({ id: message.id, body: message.body });
      this.#setState(message, { kind: "accepted" });
    } catch (error) {
      if (!(error instanceof ChannelError)) throw error;
      if (error.status === "timeout" || isSameGuest(error)) return;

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
