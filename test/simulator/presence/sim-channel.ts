import type { Broadcast } from "../../../src/channels/delivery/broadcast.js";
import { formatOf } from "../../../src/channels/delivery/frame-format.js";
import type { Subscriber } from "../../../src/channels/delivery/pubsub.js";
import type { TrackedChannel } from "../../../src/presence/node-presence.js";
import type { Tracked } from "./model.js";
import type { PresenceView } from "./view.js";

/** A channel of a simulated user. */
export class SimChannel implements TrackedChannel, Subscriber {
  readonly topic: string;
  readonly number: number;
  /** The list of its client. Undefined if the client does not watch presence. */
  readonly view: PresenceView | undefined;
  /** Its presences, by topic and key. */
  readonly tracked = new Map<string, Tracked>();
  readonly format = formatOf("2.0.0", {});
  readonly writer = { sendBroadcast: (broadcast: Broadcast) => this.receive(broadcast) };
  #alive = true;

  constructor(topic: string, number: number, view: PresenceView | undefined) {
    this.topic = topic;
    this.number = number;
    this.view = view;
  }

  get alive(): boolean {
    return this.#alive;
  }

  mayTrack(): boolean {
    return true;
  }

  push(event: string, payload: object): void {
    if (this.#alive) this.view?.take(event, payload);
  }

  receive({ event, payload }: Broadcast): void {
    // Only presence events with objects are sent on these topics.
    if (this.#alive) this.view?.take(event, payload as object);
  }

  end(): void {
    this.#alive = false;
  }
}
