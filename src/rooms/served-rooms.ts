import type { RoomRoute } from "../channels/room-definition.js";
import type { Cancel } from "../shared/clock.js";
import { Reply } from "../shared/result.js";
import type { ClientLimits } from "./channel/client-limits.js";
import type { ExpiredCalls } from "./cluster/expired-calls.js";
import type { Requirements } from "./cluster/peers.js";
import type { RequestListener } from "./cluster/wire.js";
import { DueWorkMonitor } from "./due-work-monitor.js";
import { failures } from "./failures.js";
import { horizonMsOf, SEARCHING_NODES, staggeredAtMs, TICK_MS } from "./jobs/due-work.js";
import { StoreWatch, type Watched } from "./jobs/store-watch.js";
import type { RoomUser } from "./limits/unchanged-rooms.js";
import { RoomMaintenance } from "./maintenance.js";
import { LostProcesses } from "./members/lost-processes.js";
import type { OpenRoom } from "./open-room.js";
import type { Forwardable } from "./operations.js";
import { keepClusterLease, type RoomHost, watchRestores } from "./room-host.js";
import type { RoomRoutes } from "./room-routes.js";

/** No more due rooms are opened while this many are waiting for the store, as after an outage of all nodes. */
const BUSY_ROOMS_MAX = 2_000;

/** The parts that a node has even before its start. */
interface NodeParts {
  readonly routes: RoomRoutes;
  readonly clientLimits: ClientLimits;
  readonly expiredCalls: ExpiredCalls;
}

export interface RoomGauges {
  /** The work that is due and has not begun. */
  readonly tasks_waiting: number;
  readonly overdue_seconds: number;
  /** See `RoomStore.deadVersions`. */
  readonly dead_versions: number;
}

/** The rooms of a started node. It opens a room when a client, another node or the store needs it, and closes it afterwards. */
export class ServedRooms implements Watched, RequestListener, RoomUser {
  readonly host: RoomHost;
  /** Set once the node has offered its tasks to the others. */
  isStopping = false;
  readonly #node: NodeParts;
  readonly #rooms = new Map<string, RoomMaintenance>();
  readonly #dueWorkMonitor: DueWorkMonitor;
  /** The rooms that were busy at the last tick, plus those that were opened since. */
  #busyRooms = 0;
  #isTickingRooms = false;
  #isClosed = false;

  constructor(host: RoomHost, node: NodeParts) {
    this.host = host;
    this.#node = node;
    this.#dueWorkMonitor = new DueWorkMonitor(host, node.routes);
    host.context.unchangedRooms.users.add(this);
  }

  /** The room of a topic, or the reason why this node serves none. Throws if the topic has no channel with state. */
  open(topic: string): RoomMaintenance | Reply {
    const route = this.#node.routes.require(topic);
    if (this.isFenced) return failures.noCommonStore;

    const { memory } = this.host.context;
    if (this.#rooms.has(topic) || memory.takesStates) return this.#openAt(topic, route);

    memory.reportRefusal();
    return failures.busy;
  }

  /** See `NodeRooms.follow`. Undefined if the topic has no channel with state. */
  follow(topic: string): Cancel | undefined {
    const route = this.#node.routes.find(topic);
    return route && this.#openAt(topic, route).follow();
  }

  /** Opens a room on behalf of the store or another node. Undefined if this node doesn't serve it. */
  openStored(topic: string): OpenRoom | undefined {
    const route = this.#routeOfStored(topic);
    return route && this.#openAt(topic, route).room;
  }

  /** Answers of the store can still arrive after `close`, and must open no room. */
  #routeOfStored(topic: string): RoomRoute | undefined {
    return this.#isClosed || this.isFenced ? undefined : this.#node.routes.findStored(topic);
  }

  #openAt(topic: string, route: RoomRoute): RoomMaintenance {
    const known = this.#rooms.get(topic);
    known?.markUsed();
    if (known !== undefined) return known;

    const room = new RoomMaintenance(topic, route, this.host);
    this.#rooms.set(topic, room);
    this.#busyRooms++;
    return room;
  }

  /** A draining node comes last in the choice of owners. It runs its tasks until it stops. */
  setDraining(isDraining: boolean): void {
    this.host.peers.setStage(isDraining ? "draining" : "ready");
  }

  /** Whether another node could take the tasks now. */
  get hasSuccessor(): boolean {
    return this.host.peers.haveReadyNode;
  }

  /** Offers the running tasks to the other nodes, and begins no more. Calls of actions still work. */
  handOverTasks(): void {
    this.isStopping = true;
    for (const { room } of this.#rooms.values()) room.tasks.stop();
  }

  close(): void {
    this.#isClosed = true;
    for (const room of this.#rooms.values()) room.close();
    this.#rooms.clear();
    this.host.context.unchangedRooms.users.delete(this);
  }

  isUsing(topic: string): boolean {
    return this.#rooms.get(topic)?.isInUse === true;
  }

  closeRoom(topic: string): void {
    this.#rooms.get(topic)?.close();
    this.#rooms.delete(topic);
    this.#node.clientLimits.roomClosed(topic);
  }

  // What the node reports.

  /** Whether this node serves no rooms, because an older node has another store. */
  get isFenced(): boolean {
    return !this.host.peers.haveCommonStore;
  }

  openRooms(): Iterable<RoomMaintenance> {
    return this.#rooms.values();
  }

  /** Undefined if the room isn't open. */
  bytesOf(topic: string): number | undefined {
    return this.#rooms.get(topic)?.bytes;
  }

  stats(): { readonly open: number; readonly tasks_running: number } {
    let tasks = 0;
    for (const { room } of this.#activeRooms()) tasks += room.tasks.size;

    return { open: this.#rooms.size, tasks_running: tasks };
  }

  /** The figures that only the metrics have. */
  gauges(): RoomGauges {
    return {
      tasks_waiting: this.#dueWorkMonitor.countWaitingTasks(this.#activeRooms()),
      overdue_seconds: Math.round(this.#dueWorkMonitor.overdueMs) / 1_000,
      dead_versions: this.host.store.deadVersions ?? 0,
    };
  }

  /** A room with tasks is never quiet. */
  *#activeRooms(): Generator<RoomMaintenance> {
    for (const maintenance of this.#rooms.values()) if (maintenance.quietUntilMs === 0) yield maintenance;
  }

  // The tick.

  /** Starts the node's periodic work. */
  startTicks(): Cancel {
    const { host } = this;
    const { routes } = this.#node;

    const watch = new StoreWatch(host, this, this.#dueWorkMonitor);
    const lostProcesses = new LostProcesses(host, routes, (topic) => {
      if (this.#isClosed || host.clusterLease.isSecondaryFor(routes.require(topic).pattern)) return undefined;

      const opened = this.open(topic);
      return opened instanceof Reply ? undefined : opened.memberConnections;
    });

    const stopTicks = host.context.clock.every(TICK_MS, () => this.#tick(watch, lostProcesses));
    const unwatch = host.pubsub.watch(() => watch.onClusterChanged());
    return () => {
      stopTicks();
      unwatch();
    };
  }

  #tick(watch: StoreWatch, lostProcesses: LostProcesses): void {
    const { roomsWithMembers, leases, peers, storeHealth, uptime } = this.host;
    if (peers.haveReadyNode) uptime.markServing();
    this.#node.expiredCalls.now();
    this.#tickRooms();

    const { memory, taskBudget } = this.host.context;
    memory.forgetExpired();
    this.#node.clientLimits.forgetRested();

    const onFailure = (cause: unknown): void => storeHealth.failed(cause);
    leases
      .keep(taskBudget.count > 0 || roomsWithMembers.isStored || peers.haveOtherVersions)
      .catch(onFailure);
    roomsWithMembers.removeIfUnused().catch(onFailure);
    void keepClusterLease(this.host);
    void watchRestores(this.host);
    lostProcesses.tick();
    void watch.round();
  }

  /** A pass over many rooms yields to the event loop. Until it has finished, later ticks start no new pass. */
  #tickRooms(): void {
    if (this.#isTickingRooms) return;

    this.#busyRooms = 0;
    this.#tickEach(this.#rooms.values());
  }

  #tickEach(rooms: Iterator<RoomMaintenance>): void {
    const { clock, pacer, restMs } = this.host.context;
    // A room learns of a rest only from its tick.
    const nowMs = restMs() > 0 ? Number.POSITIVE_INFINITY : clock.now();

    const isDone = pacer.forOneSlice(rooms, (room) => {
      if (room.quietUntilMs <= nowMs) this.#tickRoom(room);
    });
    if (isDone) return;

    this.#isTickingRooms = true;
    void pacer.later(() => {
      this.#isTickingRooms = false;
      this.#tickEach(rooms);
    });
  }

  #tickRoom(maintenance: RoomMaintenance): void {
    const { room } = maintenance;

    if (maintenance.isUnused) {
      this.closeRoom(room.topic);
      return;
    }

    maintenance.tick();
    if (room.isBusy) this.#busyRooms++;
  }

  // For the requests of other nodes.

  onOperations(topic: string, operations: readonly Forwardable[]): boolean {
    if (!this.#rooms.has(topic) && !this.host.context.memory.takesStates) return false;

    // A node that serves no rooms stays silent, so that the caller tries the next one.
    return this.openStored(topic)?.submit(operations) ?? true;
  }

  onRefused(topic: string, ids: readonly string[]): void {
    this.#rooms.get(topic)?.room.refused(ids);
  }

  /** Opening reads the record, which sets the alarm for tasks and checks the members. A standby also needs the recent replies. */
  onAskedToOpen(topic: string): void {
    this.openStored(topic)?.prepareToWrite();
  }

  // For the watch of the store.

  onDue(topic: string, dueAtMs: number): boolean {
    const horizonMs = horizonMsOf(this.host.context);
    return this.#check(
      topic,
      dueAtMs,
      (requirements) => staggeredAtMs(this.host, requirements, dueAtMs) <= horizonMs,
    );
  }

  onSuspected(topic: string, dueAtMs: number): boolean {
    const { peers, pubsub } = this.host;
    return this.#check(topic, dueAtMs, (requirements) =>
      peers.rank(requirements).slice(0, SEARCHING_NODES).includes(pubsub.nodeName),
    );
  }

  /** Opens a room that the store lists, if this node should look at it now. Returns false if the node is too busy for that. */
  #check(topic: string, dueAtMs: number, shouldOpen: (requirements: Requirements) => boolean): boolean {
    const route = this.#routeOfStored(topic);
    if (route === undefined) return true;

    // The list does not tell whether the room is migrated.
    const { pattern, definition } = route;
    if (!shouldOpen({ topic, pattern, stateVersion: definition.stateVersion })) return true;
    if (this.#busyRooms >= BUSY_ROOMS_MAX) return false;

    this.#openAt(topic, route).compareDueTime(dueAtMs);
    return true;
  }
}
