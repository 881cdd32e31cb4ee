import { type RoomDiffPayload, type RoomStatePayload, roomEvents } from "../core/protocol/room.js";
import { applyChanges } from "../core/rooms/changes.js";
import { keepEqualParts } from "../core/rooms/equal-parts.js";
import { deepFreeze } from "../core/rooms/plain-json.js";
import type { Json } from "../core/shared/json.js";
import type { ServerFeatures } from "./server-features.js";
import type { Subscriber } from "./subscriber.js";

/** The client itself sends this event to its listeners, after a state that does not continue the one before. */
const gapEvent = "room_gap";

interface RoomTopic {
  readonly isJoined: boolean;
  readonly joinRef: string | null;
  readonly features: ServerFeatures;
  readonly subscribers: ReadonlySet<Subscriber>;
  /** Asks the server for changes instead of whole states, until the next join. */
  requestDiffs(): void;
}

type Snapshot = Omit<RoomStatePayload, "recovered">;

/** The state of a topic's room, as far as this client may see it. */
export class TopicRoom {
  readonly #topic: RoomTopic;
  /** Undefined before the first state, and in topics without a room. It stays while the connection is lost. */
  #snapshot: Snapshot | undefined;
  /** The ref of the latest join for which diffs were requested. */
  #diffsJoinRef: string | null | undefined;

  constructor(topic: RoomTopic) {
    this.#topic = topic;
  }

  get state(): Json | undefined {
    return this.#snapshot?.state;
  }

  get epoch(): string | undefined {
    return this.#snapshot?.epoch;
  }

  /** Returns false if the event belongs to the application. In a channel without state, it can have the same name. */
  receive(event: string, payload: unknown): boolean {
    if (event === roomEvents.state && this.#topic.features.hasRooms && isStatePayload(payload)) {
      this.#receiveState(payload);
      return true;
    }

    if (event === roomEvents.diff && this.#snapshot !== undefined) {
      const { changes, version } = payload as RoomDiffPayload; // As servers send it in a room.
      const { state, epoch } = this.#snapshot;
      this.#show({ state: applyChanges(state, changes), version, epoch });
      return true;
    }

    return false;
  }

  #receiveState({ state, version, epoch, recovered }: RoomStatePayload): void {
    const topic = this.#topic;
    if (topic.isJoined && this.#diffsJoinRef !== topic.joinRef) {
      this.#diffsJoinRef = topic.joinRef;
      topic.requestDiffs();
    }

    const before = this.#snapshot;
    const continues = before === undefined || (epoch === before.epoch && version >= before.version);
    this.#show({ state, version, epoch });

    if (recovered && continues) return;
    for (const subscriber of [...topic.subscribers]) subscriber.deliver(gapEvent, {});
  }

  #show(snapshot: Snapshot): void {
    // A whole state, a `set` and a moved item all arrive as new objects, also where nothing has changed.
    const state = keepEqualParts(this.state, snapshot.state);

    // The next diff applies to this state. If a page sorted one of its lists in place, that diff would change the wrong items.
    this.#snapshot = deepFreeze({ ...snapshot, state });
    for (const subscriber of [...this.#topic.subscribers]) subscriber.stateChanged();
  }
}

function isStatePayload(payload: unknown): payload is RoomStatePayload {
  const { state, version, epoch, recovered } = Object(payload);
  return (
    state !== undefined &&
    typeof version === "number" &&
    typeof epoch === "string" &&
    typeof recovered === "boolean"
  );
}
