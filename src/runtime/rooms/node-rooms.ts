import type { Cancel } from "../../contracts/clock.js";
import type { RoomStore, Store } from "../../contracts/store.js";
import { bytesOf, toJson } from "../delivery/payload.js";
import type { PubSub } from "../delivery/pubsub.js";
import { Refusal } from "../delivery/refusal.js";
import { SimurghError } from "../errors.js";
import type { NodeHistory } from "../history/node-history.js";
import { Reply } from "../result.js";
import type { RoomRoute } from "../session/room-definition.js";
import { LOOK_AHEAD_MS, TICK_MS, turnAtMs } from "./due-work.js";
import { failures } from "./failures.js";
import { OpenRoom } from "./open-room.js";
import { openStore } from "./open-store.js";
import type { ActionCall, Forwardable } from "./operations.js";
import { Peers } from "./peers.js";
import type { RoomContext, RoomCounters } from "./room-context.js";
import type { RoomHost } from "./room-host.js";
import type { RoomRoutes } from "./room-routes.js";
import { copyOf, isNewerThanCode, migratedStateOf } from "./state.js";
import { StoreHealth } from "./store-health.js";
import { StoreWatch, type Watched } from "./store-watch.js";
import { Inbox, type InboxListener } from "./wire.js";

/** No more due rooms are opened while this many are waiting for the store, as after an outage of all nodes. */
const BUSY_ROOMS_MAX = 2_000;

/** The longest time that a stopping node waits for its last commits. */
const STOP_MS = 2_000;
const STOP_LOOK_MS = 10;

/** An action, as a channel or the server calls it. */
export interface ActionRequest extends Pick<ActionCall, "name" | "from"> {
  /** Undefined: the call is not repeated. */
  readonly id: string | undefined;
  readonly payload: unknown;
  readonly assigns: object;
}

/** An action that is ready to be sent. Its time begins when it is sent. */
export type EncodedAction = Omit<ActionCall, "deadlineMs">;

export interface RoomStats extends Readonly<RoomCounters> {
  /** Rooms that this node has in memory. */
  readonly open: number;
  readonly tasks_running: number;
}

/** The rooms of one node. It opens a room when something needs it, and closes it afterwards. */
export class NodeRooms implements Watched, InboxListener {
  readonly routes: RoomRoutes;
  readonly #store: Store;
  readonly #pubsub: PubSub<NodeHistory>;
  readonly #context: RoomContext;
  readonly #rooms = new Map<string, OpenRoom>();
  /** Subscriptions that began before the start, by a function that begins them for real. */
  readonly #earlyFollowers = new Set<() => void>();

  /** Undefined before the start, and after the stop. */
  #host: RoomHost | undefined = undefined;
  #opening: Promise<RoomStore> | undefined = undefined;
  #starting: Promise<void> | undefined = undefined;
  #isStopping = false;
  readonly #cancels: Cancel[] = [];
  /** The rooms that were busy at the last tick, plus those that were opened since. */
  #busyRooms = 0;

  constructor(routes: RoomRoutes, store: Store, pubsub: PubSub<NodeHistory>, context: RoomContext) {
    this.routes = routes;
    this.#store = store;
    this.#pubsub = pubsub;
    this.#context = context;
  }

  /** Call it before `start`. Rejects if the store cannot be used. */
  async openStore(): Promise<void> {
    this.#opening = openStore(this.#store, this.#context);
    await this.#opening;
  }

  async closeStore(): Promise<void> {
    const opening = this.#opening;
    this.#opening = undefined;

    // A store that could not be opened has told `openStore`.
    const store = await opening?.catch(() => undefined);
    await store?.close();
  }

  /** Call it after the PubSub engine and the history have started. */
  start(): Promise<void> {
    this.#starting = this.#start();
    return this.#starting;
  }

  async #start(): Promise<void> {
    const context = this.#context;
    const pubsub = this.#pubsub;
    const store = await this.#opening;
    if (store === undefined)
      throw new SimurghError("endpoint_state", "start failed: the endpoint is stopped");

    const peers = new Peers(pubsub, context, `${this.#store.name}: ${store.identity}`, this.routes.all);
    const inbox = new Inbox(pubsub, context.logger, this);

    const storeHealth = new StoreHealth(this.#store.name, context);
    const host = { context, store, storeHealth, pubsub, peers, inbox, isStopping: () => this.#isStopping };
    this.#host = host;

    await inbox.open();
    await peers.start();
    for (const begin of this.#earlyFollowers) begin();
    this.#earlyFollowers.clear();

    const watch = new StoreWatch(host, this);
    this.#cancels.push(
      context.clock.every(TICK_MS, () => this.#tick(watch)),
      pubsub.watch(() => watch.wake()),
    );
  }

  /** A draining node leaves its rooms to the others. */
  setDraining(isDraining: boolean): void {
    this.#host?.peers.setStage(isDraining ? "draining" : "ready");
  }

  /** Call it before the history and the PubSub engine stop. */
  async stop(): Promise<void> {
    // A start that has failed has told its caller.
    await this.#starting?.catch(() => {});
    const host = this.#host;
    if (host === undefined) return this.closeStore();

    this.#isStopping = true;
    for (const cancel of this.#cancels.splice(0)) cancel();
    host.peers.stop();
    for (const room of this.#rooms.values()) room.releaseTasks();
    await this.#lastCommits();

    this.#host = undefined;
    host.inbox.close();
    host.storeHealth.close();
    for (const room of this.#rooms.values()) room.close();
    this.#rooms.clear();
    await this.closeStore();
  }

  async #lastCommits(): Promise<void> {
    const { clock } = this.#context;
    const untilMs = clock.monotonic() + STOP_MS;
    const isBusy = (): boolean => [...this.#rooms.values()].some((room) => room.isBusy);

    // A store in memory needs no time, and a test with fake timers would never let any pass.
    for (let turn = 0; turn < 100 && isBusy(); turn++) await undefined;

    while (isBusy() && clock.monotonic() < untilMs) {
      await new Promise<void>((resolve) => clock.after(STOP_LOOK_MS, resolve));
    }
  }

  stats(): RoomStats {
    let tasks = 0;
    for (const room of this.#rooms.values()) tasks += room.runningTasks;

    return { ...this.#context.counters, open: this.#rooms.size, tasks_running: tasks };
  }

  /** The room of a topic, or the reason why this node serves none. Throws if the topic has no channel with state. */
  open(topic: string): OpenRoom | Reply {
    const host = this.#host;
    if (host === undefined) throw new SimurghError("endpoint_state", "rooms need a started endpoint");

    const route = this.routes.require(topic);
    return host.peers.haveCommonStore ? this.#openAt(topic, route, host) : failures.noCommonStore;
  }

  #openAt(topic: string, route: RoomRoute, host: RoomHost): OpenRoom {
    const known = this.#rooms.get(topic);
    if (known !== undefined) return known;

    const room = new OpenRoom(topic, route, host);
    this.#rooms.set(topic, room);
    this.#busyRooms++;
    return room;
  }

  /** Resolves with the reply of an action. Rejects if the payload or the assigns are not JSON. */
  async call(topic: string, request: ActionRequest): Promise<Reply> {
    const room = this.open(topic);
    if (!(room instanceof OpenRoom)) return room;
    if (!room.definition.actions.has(request.name)) return failures.unknownAction;

    const action = this.encode(request);
    return action instanceof Reply ? action : room.call({ ...action, deadlineMs: this.#nextDeadlineMs() });
  }

  /** Calls as many of the actions as fit into one group, and at least the first. Returns their replies, which never reject. */
  callGroup(topic: string, actions: readonly EncodedAction[]): Promise<Reply>[] {
    // The node may have stopped while these actions were waiting for earlier ones.
    const room = this.#host === undefined ? failures.timeout : this.open(topic);
    if (!(room instanceof OpenRoom)) return [Promise.resolve(room)];

    const deadlineMs = this.#nextDeadlineMs();
    return room.callGroup(actions.map((action) => ({ ...action, deadlineMs })));
  }

  /** Returns a refusal for a binary payload. Throws if the payload or the assigns are not JSON. */
  encode({ id, name, payload, assigns, from }: ActionRequest): EncodedAction | Reply {
    if (bytesOf(payload) !== undefined) return new Refusal("invalid payload", { issues: [] });

    return {
      kind: "action",
      id: id ?? this.#context.ids.next(),
      name,
      // As from a client that sends no payload.
      payload: toJson(payload ?? {}),
      assigns: toJson(assigns),
      from,
    };
  }

  #nextDeadlineMs(): number {
    const { clock, options } = this.#context;
    return clock.now() + options.timeoutMs;
  }

  /** The newest state of a room; undefined if the room does not exist. Rejects with `room_unavailable`. */
  async state(topic: string): Promise<unknown> {
    const room = this.open(topic);
    if (!(room instanceof OpenRoom)) throw unreadable(topic, room);
    if (!(await room.refresh())) throw unreadable(topic, failures.timeout);

    const { record, definition } = room;
    if (isNewerThanCode(record, definition)) throw unreadable(topic, failures.outdatedNode);
    return record?.status === "open" ? copyOf(migratedStateOf(definition, record)) : undefined;
  }

  /** Delivers the broadcasts of a topic's room on this node, also without clients, until the returned function is called. */
  follow(topic: string): Cancel {
    let cancel: Cancel | undefined;
    const begin = (): void => {
      const route = this.routes.find(topic);
      if (route !== undefined && this.#host !== undefined)
        cancel = this.#openAt(topic, route, this.#host).follow();
    };

    if (this.#host === undefined) this.#earlyFollowers.add(begin);
    else begin();

    return () => {
      this.#earlyFollowers.delete(begin);
      cancel?.();
    };
  }

  /** Whether a linked node has code for a room that this node is too old for. */
  hasNewerPeer(room: OpenRoom): boolean {
    return (this.#host?.peers.rank(room.need()).length ?? 0) > 0;
  }

  #tick(watch: StoreWatch): void {
    this.#busyRooms = 0;

    for (const [topic, room] of this.#rooms) {
      if (room.isUnused) {
        room.close();
        this.#rooms.delete(topic);
        continue;
      }

      room.tick();
      if (room.isBusy) this.#busyRooms++;
    }

    void watch.round();
  }

  // For the inbox.

  onOperation(topic: string, operation: Forwardable): void {
    this.#openForPeer(topic)?.submit(operation);
  }

  onStandby(topic: string): void {
    this.#openForPeer(topic)?.standBy();
  }

  #openForPeer(topic: string): OpenRoom | undefined {
    const route = this.routes.find(topic);
    const host = this.#host;
    if (route === undefined || host === undefined || !host.peers.haveCommonStore) return undefined;

    return this.#openAt(topic, route, host);
  }

  // For the watch of the store.

  openRooms(): Iterable<OpenRoom> {
    return this.#rooms.values();
  }

  onDue(topic: string, dueAtMs: number): boolean {
    const { clock } = this.#context;
    const route = this.routes.find(topic);
    const host = this.#host;
    if (route === undefined || host === undefined || !host.peers.haveCommonStore) return true;

    const need = { topic, pattern: route.pattern, stateVersion: 0 };
    if (turnAtMs(host, need, dueAtMs) > clock.now() + LOOK_AHEAD_MS) return true;
    if (this.#busyRooms >= BUSY_ROOMS_MAX) return false;

    this.#openAt(topic, route, host).compareDueTime(dueAtMs);
    return true;
  }
}

function unreadable(topic: string, { response }: Reply): SimurghError {
  return new SimurghError(
    "room_unavailable",
    `the state of ${topic} cannot be read: ${Object(response).reason}`,
  );
}
