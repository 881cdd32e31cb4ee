import { type KnownBlocks, roomEvents } from "../../channels/protocol/room.js";
import type { RoomDefinition } from "../../channels/room-definition.js";
import type { Cancel } from "../../shared/clock.js";
import type { Pacer } from "../../shared/pacer.js";
import { reportCrash, reportLoss } from "../commit/crashes.js";
import { isAlive, isSameInstance } from "../instances.js";
import type { Commit, RoomRecord } from "../record.js";
import type { RoomContext } from "../room-context.js";
import type { StateValue } from "../state/overlay.js";
import { sizeOf } from "../state/state-size.js";
import { type KnownDiff, StatePayloads } from "./state-payloads.js";
import type { ViewLosses } from "./views.js";

/** A node encodes and sends about this much of a state in a millisecond. */
const BYTES_PER_MS = 200_000;

/**
 * Why a client must go. `ended`: by `room.end()`. `removed`: by `room.remove`. `outdated`: a newer release has written the room, so the
 * client needs another node. `ended by newer code`: only such a node can show the last state.
 * `lost`: its room or its member is no more, so it must join again.
 */
export type Dismissal = "ended" | "removed" | "outdated" | "ended by newer code" | "lost";

/** A client in a room. None of these functions may throw. */
export interface Client {
  readonly assigns: object;
  /** The id of its member. Undefined if the channel has no members. */
  readonly member: string | undefined;
  readonly user: string | undefined;
  readonly takesDiffs: boolean;
  /** Whether the client has not read what it was sent before. */
  readonly isBehind: boolean;
  send(event: string, payload: object): void;
  /** It gets no more broadcasts. */
  mute(): void;
  /** The next state has another epoch. */
  changeEpoch(epoch: string, isNewInstance: boolean): void;
  /** `view` or `migrate` has thrown. The client joins again. */
  crash(cause: unknown): void;
  /** `view` has thrown for the client's first state, so another join would not help. */
  refuse(cause: unknown): void;
  dismiss(reason: Dismissal): void;
}

/** What a client has. */
interface Shown {
  /** Undefined before the first state. */
  sent: { readonly state: StateValue; readonly epoch: string } | undefined;
  /** Whether the next state must tell the client that it has missed something. */
  hasGap: boolean;
  /** Those of a state from before its join. Undefined after the first state. */
  blocks: KnownBlocks | undefined;
}

/** The clients of one node in a room, and the state that each of them has. */
export class Clients implements ViewLosses {
  readonly definition: RoomDefinition;
  readonly #topic: string;
  readonly #context: RoomContext;
  readonly #pacer: Pacer;
  readonly #clients = new Map<Client, Shown>();
  /** Clients that lack the newest state, the longest waiting first. */
  readonly #behind = new Set<Client>();
  /** By the id of the action. */
  readonly #watchers = new Map<string, () => void>();
  /** Undefined while the room is not open. */
  #payloads: StatePayloads | undefined = undefined;
  #followers = 0;
  #isCatchingUp = false;
  #hasReportedLoss = false;

  constructor(topic: string, definition: RoomDefinition, context: RoomContext) {
    this.definition = definition;
    this.#topic = topic;
    this.#context = context;
    this.#pacer = context.pacer;
  }

  /** Whether a channel or a subscription needs the commits of the room. A client follows from the start of its join. */
  get isFollowed(): boolean {
    return this.#followers > 0;
  }

  get onLoss(): ViewLosses["onLoss"] {
    if (this.#hasReportedLoss) return undefined;

    return (error) => {
      this.#hasReportedLoss = true;
      reportLoss(this.#context, error, { kind: "view", topic: this.#topic });
    };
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

  /** Whether some clients lack the newest state. */
  get areBehind(): boolean {
    return this.#behind.size > 0;
  }

  /** The record whose state a client gets if it joins now. */
  get record(): RoomRecord | undefined {
    return this.#payloads?.record;
  }

  /** The payload of `room_state` for a client that has missed the end of its room. Undefined if there is none for this client. */
  async lastStateFor(
    client: Pick<Client, "assigns" | "member" | "user">,
    last: RoomRecord,
    recovered: boolean,
  ): Promise<object | undefined> {
    if (last.stateVersion > this.definition.stateVersion) return undefined;

    await this.#pacer.reserve(sizeOf(last.state).jsonBytes / BYTES_PER_MS);
    const payloads = new StatePayloads(this.definition, last, undefined, this);
    if (!mayShow(payloads, client)) return undefined;

    try {
      return payloads.whole(viewOf(payloads, client), recovered);
    } catch (cause) {
      reportCrash(this.#context, { kind: "view", cause }, { topic: this.#topic });
      this.#context.reportError(cause, { kind: "view", topic: this.#topic, user: client.user });
      return undefined;
    }
  }

  /**
   * Resolves when the node has time for `add`, which sends the whole state: one read of the store can release hundreds of joins. Rejects
   * with what `migrate` throws, so that the join fails with a reason.
   */
  async prepareToAdd(): Promise<void> {
    await this.#pacer.run(() => this.#payloads?.views());
    await this.#pacer.reserve(sizeOf(this.#payloads?.record.state ?? null).jsonBytes / BYTES_PER_MS);
  }

  add(client: Client, hasGap: boolean, blocks?: KnownBlocks): void {
    const shown: Shown = { sent: undefined, hasGap, blocks };
    this.#clients.set(client, shown);
    this.#update(client, shown);
  }

  remove(client: Client): void {
    this.#clients.delete(client);
    this.#behind.delete(client);
  }

  /** Calls `onCommitted` when an action has committed, before any client gets a state with it. A retry replaces the earlier watcher. */
  watch(id: string, onCommitted: () => void): Cancel {
    this.#watchers.set(id, onCommitted);

    return () => {
      if (this.#watchers.get(id) === onCommitted) this.#watchers.delete(id);
    };
  }

  reportCommitted({ replies }: Commit): void {
    if (this.#watchers.size === 0) return;

    for (const [id, status] of replies) if (status === "ok") this.#watchers.get(id)?.();
  }

  /** Sends the state of a record. A client that reads slowly, or that is far back in the queue, skips it for a newer one. */
  show(record: RoomRecord, knownDiff?: KnownDiff): void {
    const known = this.#payloads?.record;
    const isOpen = record.status === "open";
    if (isOpen && known?.revision === record.revision && known.epoch === record.epoch) return;

    // The last state of a room, and the first state of the next, go to all clients at once.
    const continues = known !== undefined && isAlive(record, known.epoch);
    // A node without the code for members does not say who was in the room at its end.
    const lacksMembers = !isOpen && record.lastMembers === undefined;
    const withMembers = lacksMembers ? { ...record, members: known?.members ?? [] } : record;

    this.#payloads = new StatePayloads(
      this.definition,
      withMembers,
      this.size > 0 ? knownDiff : undefined,
      this,
    );
    for (const [client, shown] of this.#clients) {
      // The news of a gap must precede the broadcasts that follow the gap.
      const maySkip = continues && !shown.hasGap && mayShow(this.#payloads, client);
      const shouldQueue = this.size > 1 || client.isBehind;
      if (maySkip && shouldQueue) this.#behind.add(client);
      else this.#update(client, shown);
    }
    this.catchUp();
  }

  /** The next state says that the clients have missed something. */
  reportGap(): void {
    this.#payloads = undefined;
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

  /** Updates a client that is behind, even if it reads slowly: a reply must not precede the state that has its change. */
  catchUpWith(client: Client): void {
    const shown = this.#behind.has(client) ? this.#clients.get(client) : undefined;
    if (shown !== undefined) this.#update(client, shown);
  }

  /**
   * The room has ended, but this node lacks its last commits. The clients stay for the last state and their replies. The returned function
   * makes those join again that are still here.
   */
  awaitEnd(): () => void {
    const muted = [...this.#clients.keys()];
    for (const client of muted) client.mute();
    this.reportGap();

    return () => {
      for (const client of muted) if (this.#clients.has(client)) this.#dismissOne(client, "lost");
    };
  }

  /** Removes all clients, and the state. */
  dismiss(reason: Dismissal): void {
    const clients = [...this.#clients.keys()];
    this.#clients.clear();
    this.#behind.clear();
    this.#payloads = undefined;

    for (const client of clients) client.dismiss(reason);
  }

  /** Closes the channels of members that were removed. */
  dismissMembers(members: readonly string[]): void {
    for (const client of this.#clients.keys()) {
      if (client.member !== undefined && members.includes(client.member)) this.#dismissOne(client, "removed");
    }
  }

  #dismissOne(client: Client, reason: Dismissal): void {
    this.remove(client);
    client.dismiss(reason);
  }

  #update(client: Client, shown: Shown): void {
    const payloads = this.#payloads;
    if (payloads === undefined) return;

    if (!mayShow(payloads, client)) {
      this.#dismissOne(client, payloads.record.status === "open" ? "lost" : "ended");
      return;
    }

    this.#behind.delete(client);
    try {
      this.#send(client, shown, payloads);
    } catch (cause) {
      this.remove(client);
      if (shown.sent === undefined) this.#refuse(client, cause);
      else this.#crash(client, cause);
    }
  }

  /** The channel logs, counts and reports the error. */
  #crash(client: Client, cause: unknown): void {
    this.#context.crashes?.push(cause);
    client.crash(cause);
  }

  #refuse(client: Client, cause: unknown): void {
    reportCrash(this.#context, { kind: "view", cause, record: this.record }, { topic: this.#topic });
    this.#context.reportError(cause, { kind: "view", topic: this.#topic, user: client.user });
    client.refuse(cause);
  }

  #send(client: Client, shown: Shown, payloads: StatePayloads): void {
    const { epoch } = payloads.record;
    const { sent, hasGap, blocks } = shown;
    const state = viewOf(payloads, client);

    shown.sent = { state, epoch };
    shown.hasGap = false;
    shown.blocks = undefined;

    if (blocks !== undefined) {
      client.send(...payloads.forReturning(state, !hasGap, blocks, this.#context.random));
      return;
    }

    if (sent !== undefined && sent.epoch !== epoch) {
      const isNewInstance = !isSameInstance(payloads.record, sent.epoch);
      client.changeEpoch(epoch, isNewInstance);
      client.send(roomEvents.state, payloads.whole(state, !hasGap && !isNewInstance));
      return;
    }

    if (sent === undefined || hasGap) {
      client.send(roomEvents.state, payloads.whole(state, !hasGap));
      return;
    }

    const changes =
      this.size > 1 ? payloads.sharedChanges(sent.state, state) : payloads.changes(sent.state, state);
    // A change that the client may not see must not even be noticed.
    if (changes === undefined) return;

    if (client.takesDiffs) client.send(roomEvents.diff, changes);
    else client.send(roomEvents.state, payloads.whole(state, true));
  }
}

/** Only members get the state of a room that has members. */
function mayShow(payloads: StatePayloads, { member }: Pick<Client, "member">): boolean {
  return member === undefined || payloads.viewerOf(member) !== undefined;
}

function viewOf(
  payloads: StatePayloads,
  { assigns, member }: Pick<Client, "assigns" | "member">,
): StateValue {
  return payloads.views().of(assigns, member === undefined ? undefined : payloads.viewerOf(member));
}
