/** Connects the `Awareness` of a page to the presence of its document. */

import type { Awareness } from "y-protocols/awareness";
import { presenceEvents } from "../../channels/protocol/presence.js";
import { followOthers, type TopicOthers } from "../../client/other-presences.js";
import { OwnPresence } from "../../client/own-presence.js";
import { type PresenceList, presenceChanged, presenceList } from "../../client/presence.js";
import type { Topic } from "../../client/topic.js";
import { type AwarenessMeta, events, toBase64 } from "../protocol.js";
import type { DocumentChannel } from "./document-channel.js";

/** The client ids whose awareness states have changed. */
type Changes = Record<"added" | "updated" | "removed", number[]>;

/** Sends the page's own awareness state. */
export class OwnCaret {
  readonly #awareness: Awareness;
  readonly #presence: OwnPresence;
  /** Only with this can a client change the page's presence. */
  readonly #secret = toBase64(crypto.getRandomValues(new Uint8Array(15)));
  /** The state that the presence has, as JSON. */
  #sentState: string | undefined = undefined;

  constructor(awareness: Awareness, channel: DocumentChannel) {
    this.#awareness = awareness;
    this.#presence = new OwnPresence(channel, {
      event: events.awareness,
      slot: this.#secret,
      removal: () => this.#payloadOf(null),
    });
  }

  start(): void {
    // `change` doesn't fire for a state that was changed in place, as Lexical does.
    this.#awareness.on("update", this.#onUpdate);
    this.#sentState = undefined;
    this.#setState();
    this.#presence.start();
  }

  stop(): void {
    this.#awareness.off("update", this.#onUpdate);
    this.#presence.stop();
  }

  readonly #onUpdate = ({ added, updated, removed }: Changes): void => {
    const { clientID } = this.#awareness;
    if ([added, updated, removed].some((ids) => ids.includes(clientID))) this.#setState();
  };

  #setState(): void {
    try {
      const state = this.#awareness.getLocalState();
      const json = JSON.stringify(state);

      // `Awareness` repeats its state every 15 s, which presence doesn't need.
      if (json === this.#sentState) return;
      this.#sentState = json;
      this.#presence.set(this.#payloadOf(state));
    } catch (cause) {
      // Not thrown, because the editor is in the middle of a transaction.
      console.warn(`simurgh: the awareness state was not sent: ${cause}`);
    }
  }

  #payloadOf(state: object | null): object {
    const { clientID: client, meta } = this.#awareness;
    return { secret: this.#secret, client, clock: meta.get(client)?.clock, state };
  }
}

/** Keeps `presenceList` current from the compact format, so that the page has one list even if `intercept` keeps the server from using that format. */
function copyToPresenceList(others: TopicOthers, topic: Topic): void {
  others.observer = ({ entries, count }) => {
    const carets = entries.map(({ key, meta }) => ({ key, metas: [{ ...Object(meta), phx_ref: key }] }));
    // The application may track presences of its own in the topic.
    const kept = topic.presences.entries.filter(({ metas }) => !metas.some(isCaret));

    const state = Object.fromEntries([...carets, ...kept].map((entry) => [entry.key, entry]));
    topic.presences.receive(presenceEvents.state, state);
    topic.presences.receive(presenceEvents.count, { keys: count + kept.length });

    for (const subscriber of [...topic.subscribers]) subscriber.deliver(presenceChanged, undefined);
  };
}

function isCaret(meta: object): boolean {
  return "client" in meta && "clock" in meta && "state" in meta;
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
    this.#stops = [
      this.#people.onChange(show),
      channel.onStatus(show),
      followOthers(channel, copyToPresenceList),
    ];
  }

  stop(): void {
    for (const stop of this.#stops) stop();
    this.#show(new Map());
  }

  #show(present: ReadonlyMap<string, AwarenessMeta>): void {
    const { states, meta } = this.#awareness;
    const changes: Changes = { added: [], updated: [], removed: [] };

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
