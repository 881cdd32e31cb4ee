import type { Cancel } from "../../../contracts/clock.js";
import { type RoomDiffPayload, type RoomStatePayload, roomEvents } from "../../../core/protocol/room.js";
import type { Change } from "../../../core/rooms/changes.js";
import { type CommonParts, diff } from "../../../core/rooms/diff.js";
import { isAlive, isSameLife } from "../../../core/rooms/lives.js";
import type { RoomRecord } from "../../../core/rooms/record.js";
import type { Json } from "../../../core/shared/json.js";
import { shared } from "../../delivery/payload.js";
import type { Pacer } from "../../pacer.js";
import type { RoomDefinition } from "../../session/room-definition.js";
import { migratedStateOf } from "../commit/state.js";
import { jsonBytes } from "../commit/state-size.js";
import { isConstant } from "./view-json.js";
import { Views } from "./views.js";

/** A node encodes and sends about this much of a state in a millisecond. */
const BYTES_PER_MS = 200_000;

/** A client in a room. None of these functions may throw. */
export interface Client {
  readonly assigns: object;
  readonly takesDiffs: boolean;
  /** Whether the client has not read what it was sent before. */
  readonly isBehind: boolean;
  send(event: string, payload: object): void;
  /** The next state has another epoch. */
  changeEpoch(epoch: string, isNewLife: boolean): void;
  /** `view` or `migrate` has thrown. */
  crash(cause: unknown): void;
  /** The room has ended. */
  close(): void;
  /** A newer release has written the room, so the client must go to another node. */
  move(): void;
}

/** The changes of a commit. They serve the clients that have the state before it, and no view. */
export interface KnownDiff {
  readonly from: Json | undefined;
  readonly changes: readonly Change[];
}

/** What a client has. */
interface Shown {
  /** Undefined before the first state. */
  sent: { readonly state: Json; readonly epoch: string } | undefined;
  /** Whether the next state must tell the client that it has missed something. */
  hasGap: boolean;
}

/** The clients of one node in a room, and the state that each of them has. */
export class Clients {
  readonly definition: RoomDefinition;
  readonly #pacer: Pacer;
  readonly #clients = new Map<Client, Shown>();
  /** Clients that lack the newest state, the longest waiting first. */
  readonly #behind = new Set<Client>();
  /** Undefined while the room is not open. */
  #snapshot: Snapshot | undefined = undefined;
  #followers = 0;
  #isCatchingUp = false;

  constructor(definition: RoomDefinition, pacer: Pacer) {
    this.definition = definition;
    this.#pacer = pacer;
  }

  /** Whether a channel or a subscription needs the commits of the room. A client follows from the start of its join. */
  get isFollowed(): boolean {
    return this.#followers > 0;
  }

  follow(): Cancel {
    let isFollowing = true;
    this.#followers++;

    return () => {
      if (isFollowing) this.#followers--;
      isFollowing = false;
    };
  }

  get size(): number {
    return this.#clients.size;
  }

  /** The record whose state a client gets if it joins now. */
  get record(): RoomRecord | undefined {
    return this.#snapshot?.record;
  }

  /** The payload of `room_state` for a client that has missed the end of its room. Rejects with what `view` or `migrate` throws. */
  async lastStateFor(assigns: object, last: RoomRecord, recovered: boolean): Promise<object | undefined> {
    if (last.stateVersion > this.definition.stateVersion) return undefined;

    await this.#pacer.reserve(jsonBytes.of(last.state) / BYTES_PER_MS);
    const snapshot = new Snapshot(this.definition, last, undefined);
    return snapshot.whole(snapshot.views().of(assigns), recovered);
  }

  /**
   * Resolves when the node has time for `add`, which sends the whole state: one read of the store can release hundreds of joins. Rejects
   * with what `migrate` throws, so that the join fails with a reason.
   */
  async prepareToAdd(): Promise<void> {
    await this.#pacer.run(() => this.#snapshot?.views());
    await this.#pacer.reserve(jsonBytes.of(this.#snapshot?.record.state ?? null) / BYTES_PER_MS);
  }

  add(client: Client, hasGap: boolean): void {
    const shown: Shown = { sent: undefined, hasGap };
    this.#clients.set(client, shown);
    this.#update(client, shown);
  }

  remove(client: Client): void {
    this.#clients.delete(client);
    this.#behind.delete(client);
  }

  /** Sends the state of a record. A client that reads slowly, or whose turn comes late, skips it for a newer one. */
  show(record: RoomRecord, knownDiff?: KnownDiff): void {
    const known = this.#snapshot?.record;
    const isOpen = record.status === "open";
    if (isOpen && known?.revision === record.revision && known.epoch === record.epoch) return;

    // The last state of a room, and the first state of the next, go to all clients at once.
    const continues = known !== undefined && isAlive(record, known.epoch);
    this.#snapshot = new Snapshot(this.definition, record, this.size > 0 ? knownDiff : undefined);
    for (const [client, shown] of this.#clients) {
      // The news of a gap must precede the broadcasts that follow the gap.
      const maySkip = continues && !shown.hasGap;
      if (maySkip) this.#behind.add(client);
      else this.#update(client, shown);
    }
    this.catchUp();
  }

  /** The next state says that the clients have missed something. */
  reportGap(): void {
    this.#snapshot = undefined;
    for (const shown of this.#clients.values()) shown.hasGap = true;
  }

  /** Updates the clients that are behind. With many of them, it goes on after a pause. */
  catchUp(): void {
    if (this.#behind.size === 0) return;

    const isDone = this.#pacer.forOneSlice(this.#behind.values(), (client) => {
      if (!client.isBehind) this.catchUpWith(client);
    });
    if (isDone || this.#isCatchingUp) return;

    this.#isCatchingUp = true;
    void this.#pacer.later(() => {
      this.#isCatchingUp = false;
      this.catchUp();
    });
  }

  /** Also if the client reads slowly: a reply must not precede the state that has its change. */
  catchUpWith(client: Client): void {
    const shown = this.#behind.has(client) ? this.#clients.get(client) : undefined;
    if (shown !== undefined) this.#update(client, shown);
  }

  /** Removes all clients, and the state. */
  dismiss(reason: "ended" | "outdated"): void {
    const clients = [...this.#clients.keys()];
    this.#clients.clear();
    this.#behind.clear();
    this.#snapshot = undefined;

    for (const client of clients) {
      if (reason === "ended") client.close();
      else client.move();
    }
  }

  #update(client: Client, shown: Shown): void {
    const snapshot = this.#snapshot;
    if (snapshot === undefined) return;

    this.#behind.delete(client);
    try {
      this.#send(client, shown, snapshot);
    } catch (cause) {
      this.remove(client);
      client.crash(cause);
    }
  }

  #send(client: Client, shown: Shown, snapshot: Snapshot): void {
    const { epoch } = snapshot.record;
    const { sent, hasGap } = shown;
    const state = snapshot.views().of(client.assigns);

    shown.sent = { state, epoch };
    shown.hasGap = false;

    if (sent !== undefined && sent.epoch !== epoch) {
      const isNewLife = !isSameLife(snapshot.record, sent.epoch);
      client.changeEpoch(epoch, isNewLife);
      client.send(roomEvents.state, snapshot.whole(state, !hasGap && !isNewLife));
      return;
    }

    if (sent === undefined || hasGap) {
      client.send(roomEvents.state, snapshot.whole(state, !hasGap));
      return;
    }

    const changes = snapshot.changes(sent.state, state);
    // A change that the client may not see must not even be noticed.
    if (changes === undefined) return;

    if (client.takesDiffs) client.send(roomEvents.diff, changes);
    else client.send(roomEvents.state, snapshot.whole(state, true));
  }
}

/** One state, and the payloads that are made of it. Clients that see the same object share them, so each is encoded once. */
class Snapshot {
  readonly record: RoomRecord;
  readonly #definition: RoomDefinition;
  readonly #knownDiff: KnownDiff | undefined;
  #views: Views | undefined = undefined;
  /** By the state that the clients see. */
  readonly #wholes = new Map<Json, object>();
  /** By the state that the clients see, then by the one that they had before. */
  readonly #changes = new Map<Json, Map<Json, object | undefined>>();
  readonly #commonParts: CommonParts = { has: isConstant, compared: new Map() };

  constructor(definition: RoomDefinition, record: RoomRecord, knownDiff: KnownDiff | undefined) {
    this.#definition = definition;
    this.record = record;
    this.#knownDiff = knownDiff;
  }

  /** Throws what `migrate` throws. */
  views(): Views {
    this.#views ??= new Views(this.#definition.view, migratedStateOf(this.#definition, this.record));
    return this.#views;
  }

  whole(state: Json, recovered: boolean): object {
    const { revision: version, epoch } = this.record;
    const payload: RoomStatePayload = { state, version, epoch, recovered };
    if (!this.#views?.isShared(state) || !recovered) return payload;

    const whole = this.#wholes.get(state) ?? shared(payload);
    this.#wholes.set(state, whole);
    return whole;
  }

  /** Undefined if the states are equal. */
  changes(before: Json, after: Json): object | undefined {
    if (!this.#views?.isShared(after)) return this.#diff(before, after, this.#commonParts);

    const byOldState = this.#changes.get(after) ?? new Map<Json, object | undefined>();
    this.#changes.set(after, byOldState);

    if (!byOldState.has(before)) {
      const payload = this.#diff(before, after);
      byOldState.set(before, payload && shared(payload));
    }
    return byOldState.get(before);
  }

  #diff(before: Json, after: Json, common?: CommonParts): RoomDiffPayload | undefined {
    const known = after === this.record.state ? this.#knownDiff : undefined;
    const changes = known?.from === before ? known.changes : diff(before, after, common);
    return changes.length === 0 ? undefined : { changes, version: this.record.revision };
  }
}
