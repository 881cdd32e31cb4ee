/** Connects the `Awareness` of a page to the presence of its document. */

import type { Awareness } from "y-protocols/awareness";
import { ChannelError } from "../../client/errors.js";
import { type PresenceList, presenceList } from "../../client/presence.js";
import { type AwarenessMeta, events, toBase64 } from "../protocol.js";
import type { DocumentChannel } from "./document-channel.js";

/** The least time between two pushes of the page's state. */
const PUSH_EVERY_MS = 50;

/** Sends the page's own awareness state. */
export class OwnCaret {
  readonly #awareness: Awareness;
  readonly #channel: DocumentChannel;
  /** Only with this can a client change the page's presence. */
  readonly #secret = toBase64(crypto.getRandomValues(new Uint8Array(15)));
  #isDue = false;
  #isSending = false;
  #isStopped = true;
  #warnedOf: string | undefined = undefined;

  constructor(awareness: Awareness, channel: DocumentChannel) {
    this.#awareness = awareness;
    this.#channel = channel;
  }

  start(): void {
    this.#isStopped = false;
    this.#awareness.on("change", this.#onChange);
    if (this.#channel.status === "joined") this.send();
  }

  /** Removes the page's presence. That cannot wait for its turn, because the provider is about to leave. */
  stop(): void {
    this.#isStopped = true;
    this.#isDue = false;
    this.#awareness.off("change", this.#onChange);
    void this.#push(null);
  }

  readonly #onChange = (_changes: unknown, origin: unknown): void => {
    if (origin === "local") this.send();
  };

  /** Call it after each join, because a presence ends with its channel. */
  send(): void {
    if (this.#isStopped) return;

    this.#isDue = true;
    if (!this.#isSending) void this.#sendAll();
  }

  async #sendAll(): Promise<void> {
    this.#isSending = true;

    while (this.#isDue) {
      this.#isDue = false;
      await Promise.all([
        this.#push(this.#awareness.getLocalState()),
        new Promise((resolve) => setTimeout(resolve, PUSH_EVERY_MS)),
      ]);
    }
    this.#isSending = false;
  }

  async #push(state: object | null): Promise<void> {
    if (this.#channel.status !== "joined") return;

    const { clientID: client, meta } = this.#awareness;
    try {
      await this.#channel.push(events.awareness, {
        secret: this.#secret,
        client,
        clock: meta.get(client)?.clock,
        state,
      });
    } catch (cause) {
      // After a lost connection, the next join sends the state again.
      if (cause instanceof ChannelError && cause.status !== "error") return;

      const warning = `simurgh: the awareness state of ${this.#channel.topic} was not sent: ${cause}`;
      if (warning !== this.#warnedOf) console.warn(warning);
      this.#warnedOf = warning;
    }
  }
}

/** Shows the awareness states of the other pages. */
export class OtherCarets {
  readonly #awareness: Awareness;
  readonly #channel: DocumentChannel;
  readonly #people: PresenceList<AwarenessMeta>;
  readonly #stops: readonly (() => void)[];
  /** The id in the awareness for each key of the presence. */
  readonly #ids = new Map<string, number>();

  constructor(awareness: Awareness, channel: DocumentChannel) {
    this.#awareness = awareness;
    this.#channel = channel;
    this.#people = presenceList<AwarenessMeta>(channel);

    const show = (): void => this.#show(this.#present());
    this.#stops = [this.#people.onChange(show), channel.onStatus(show)];
  }

  stop(): void {
    for (const stop of this.#stops) stop();
    this.#show(new Map());
  }

  #show(present: ReadonlyMap<string, AwarenessMeta>): void {
    const { states, meta } = this.#awareness;
    const changes = { added: [] as number[], updated: [] as number[], removed: [] as number[] };

    for (const [key, id] of this.#ids) {
      if (present.has(key)) continue;

      this.#ids.delete(key);
      states.delete(id);
      changes.removed.push(id);
    }

    for (const [key, { client, clock, state }] of present) {
      const id = this.#ids.get(key) ?? this.#unusedId(client);
      if (states.get(id) === state) continue;

      (states.has(id) ? changes.updated : changes.added).push(id);
      this.#ids.set(key, id);
      states.set(id, state);
      // `Awareness` drops a state after 30 s without an update. Here, presence tells who has left.
      meta.set(id, { clock, lastUpdated: Number.POSITIVE_INFINITY });
    }

    if (Object.values(changes).every((ids) => ids.length === 0)) return;
    this.#awareness.emit("change", [changes, this]);
    this.#awareness.emit("update", [changes, this]);
  }

  /** After a crash of a node, a key has its old meta too, until the cluster has noticed the crash. */
  #present(): Map<string, AwarenessMeta> {
    const present = new Map<string, AwarenessMeta>();
    if (this.#channel.status !== "joined") return present;

    for (const { key, metas } of this.#people.entries) {
      const newest = metas.reduce((one, other) => (other.clock > one.clock ? other : one));
      const isOther = Number.isInteger(newest.client) && newest.client !== this.#awareness.clientID;
      if (isOther) present.set(key, newest);
    }
    return present;
  }

  /** A client can claim any id. If two claim the same, each keeps its own caret. */
  #unusedId(claimed: number): number {
    let id = claimed;
    while (this.#awareness.states.has(id) || id === this.#awareness.clientID)
      id = Math.floor(Math.random() * 2 ** 32);

    return id;
  }
}
