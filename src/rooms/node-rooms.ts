import { bytesOf, toJson } from "../channels/delivery/payload.js";
import type { PubSub } from "../channels/delivery/pubsub.js";
import { Refusal } from "../channels/delivery/refusal.js";
import type { RoomRoute } from "../channels/room-definition.js";
import type { NodeHistory } from "../history/node-history.js";
import type { Cancel } from "../shared/clock.js";
import { SimurghError } from "../shared/errors.js";
import type { Json } from "../shared/json.js";
import { pauseWhile } from "../shared/pause.js";
import { Reply } from "../shared/result.js";
import type { AdminHost } from "./admin/admin-host.js";
import { nodesOf } from "./admin/admin-requests.js";
import { ClientLimits } from "./channel/client-limits.js";
import { ExpiredCalls } from "./cluster/expired-calls.js";
import { Peers, type Requirements } from "./cluster/peers.js";
import { Uptime } from "./cluster/uptime.js";
import { type RequestListener, RequestMessenger } from "./cluster/wire.js";
import { GroupCommit } from "./commit/group-commit.js";
import { DueWorkMonitor } from "./due-work-monitor.js";
import { failures } from "./failures.js";
import { horizonMsOf, SEARCHING_NODES, staggeredAtMs, TICK_MS } from "./jobs/due-work.js";
import { StoreWatch, type Watched } from "./jobs/store-watch.js";
import type { RoomMemory } from "./limits/memory.js";
import { RoomMaintenance } from "./maintenance.js";
import { LostProcesses } from "./members/lost-processes.js";
import { RoomsWithMembers } from "./members/rooms-with-members.js";
import type { OpenRoom } from "./open-room.js";
import type { ActionCall, Forwardable } from "./operations.js";
import type { RoomContext, RoomCounters } from "./room-context.js";
import type { RoomHost } from "./room-host.js";
import type { RoomRoutes } from "./room-routes.js";
import { copyOf, isNewerThanCode, migratedStateOf } from "./state/state.js";
import { ClusterLease } from "./storage/cluster-lease.js";
import { EndedRooms } from "./storage/ended-rooms.js";
import { openStore } from "./storage/open-store.js";
import { ProcessLeases } from "./storage/process-leases.js";
import { StoreFormat } from "./storage/store-format.js";
import { StoreHealth } from "./storage/store-health.js";
import type { RoomStore, Store } from "./store.js";

/** No more due rooms are opened while this many are waiting for the store, as after an outage of all nodes. */
const BUSY_ROOMS_MAX = 2_000;

/** The longest time that a stopping node waits for its last commits. */
const STOP_MS = 2_000;

/** More steps of promises than the last commits take with a store in memory. */
const STEPS_WITHOUT_TIME = 500;

/** An action, as a channel or the server calls it. */
export interface ActionRequest
  extends Pick<ActionCall, "name" | "epoch" | "member" | "caller" | "user" | "only"> {
  /** Undefined: the call is never retried, so it needs no deduplication. */
  readonly id: string | undefined;
  readonly payload: unknown;
  readonly assigns: object;
}

/** An action that is ready to be sent. Its time begins when it is sent. */
export type EncodedAction = Omit<ActionCall, "deadlineMs" | "from">;

/** The rooms in the `stats()` of a node. */
export interface RoomStats extends Readonly<Omit<RoomCounters, "given_up_total">> {
  /** Failed jobs: timers and tasks that have used up their retries. An endpoint always sets it. */
  readonly given_up_total?: number;
  /** Rooms that this node has in memory. */
  readonly open: number;
  readonly tasks_running: number;
}

/** The rooms of one node. It opens a room when something needs it, and closes it afterwards. */
export class NodeRooms implements Watched, RequestListener {
  readonly context: RoomContext;
  readonly routes: RoomRoutes;
  readonly clientLimits: ClientLimits;
  readonly expiredCalls: ExpiredCalls;
  readonly memory: RoomMemory;
  readonly #store: Store;
  readonly #pubsub: PubSub<NodeHistory>;
  readonly #rooms = new Map<string, RoomMaintenance>();
  /** Subscriptions that began before the start, by a function that begins them for real. */
  readonly #earlyFollowers = new Set<() => void>();

  /** Undefined before the start, and after the stop. */
  #host: RoomHost | undefined = undefined;
  #dueWorkMonitor: DueWorkMonitor | undefined = undefined;
  #opening: Promise<RoomStore> | undefined = undefined;
  #starting: Promise<void> | undefined = undefined;
  #isStopping = false;
  readonly #cancels: Cancel[] = [];
  /** The rooms that were busy at the last tick, plus those that were opened since. */
  #busyRooms = 0;
  #isTickingRooms = false;

  constructor(routes: RoomRoutes, store: Store, pubsub: PubSub<NodeHistory>, context: RoomContext) {
    this.routes = routes;
    this.clientLimits = new ClientLimits(context, (topic) => this.#rooms.get(topic)?.bytes);
    this.expiredCalls = new ExpiredCalls(context);
    this.memory = context.memory;
    this.#store = store;
    this.#pubsub = pubsub;
    this.context = context;
  }

  /** Call it before `start`. Rejects if the store cannot be used. */
  async openStore(): Promise<void> {
    this.#opening = openStore(this.#store, this.context);
    await this.#opening;
  }

  /** For other records of the node, which share the connections. Undefined before the start, and after the stop. */
  get roomStore(): RoomStore | undefined {
    return this.#host?.store;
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
    const context = this.context;
    const pubsub = this.#pubsub;
    const store = await this.#opening;
    if (store === undefined)
      throw new SimurghError("endpoint_state", "start failed: the endpoint is stopped");

    const storeHealth = new StoreHealth(this.#store.name, context);
    const uptime = new Uptime(context, storeHealth);
    const peers = new Peers(
      pubsub,
      context,
      `${this.#store.name}: ${store.identity}`,
      this.routes.all,
      uptime,
    );
    const requestMessenger = new RequestMessenger(pubsub, context.logger, this);

    const format = new StoreFormat(store, context);
    const leases = new ProcessLeases(store, context);
    const isStopping = (): boolean => this.#isStopping;
    const groupCommit = new GroupCommit(context, this.hasCostlyCommits);
    const host = {
      context,
      store,
      groupCommit,
      storeHealth,
      format,
      leases,
      clusterLease: new ClusterLease(store, context, {
        node: pubsub.nodeName,
        patterns: this.routes.all.map(({ pattern }) => pattern),
        clusterIds: peers.clusterIds,
        idlePeriodMs: () => pubsub.idlePeriodMs,
      }),
      endedRooms: new EndedRooms(store, context),
      roomsWithMembers: new RoomsWithMembers(store, leases, context),
      uptime,
      pubsub,
      peers,
      requestMessenger,
      isStopping,
      runDueWork: (room: string) => this.#openStored(room)?.runDueWork(),
    };
    this.#host = host;

    context.clock.follow(store);
    // Nothing is written until the store has told its time.
    await context.clock.refresh().catch((cause: unknown) => storeHealth.failed(cause));
    this.expiredCalls.now();

    await requestMessenger.open();
    await peers.start();
    await keepClusterLease(host);
    for (const begin of this.#earlyFollowers) begin();
    this.#earlyFollowers.clear();

    this.#dueWorkMonitor = new DueWorkMonitor(host, this.routes);
    const watch = new StoreWatch(host, this, this.#dueWorkMonitor);
    const lostProcesses = new LostProcesses(host, this.routes, (topic) => {
      if (host.clusterLease.isSecondaryFor(this.routes.require(topic).pattern)) return undefined;

      const opened = this.open(topic);
      return opened instanceof Reply ? undefined : opened.memberConnections;
    });

    this.#cancels.push(
      context.clock.every(TICK_MS, () => this.#tick(host, watch, lostProcesses)),
      pubsub.watch(() => watch.onClusterChanged()),
    );
  }

  /** A draining node comes last in the choice of owners. It runs its tasks until it stops. */
  setDraining(isDraining: boolean): void {
    this.#host?.peers.setStage(isDraining ? "draining" : "ready");
  }

  /** Whether another node could take the tasks now. */
  get hasSuccessor(): boolean {
    return this.#host?.peers.haveReadyNode === true;
  }

  /** Offers the running tasks to the other nodes, and begins no more. Calls of actions still work. */
  handOverTasks(): void {
    this.#isStopping = true;
    for (const { room } of this.#rooms.values()) room.tasks.stop();
  }

  /** Call it before the history and the PubSub engine stop. */
  async stop(): Promise<void> {
    // A start that has failed has told its caller.
    await this.#starting?.catch(() => {});
    const host = this.#host;
    if (host === undefined) return this.closeStore();

    for (const cancel of this.#cancels.splice(0)) cancel();
    host.peers.setStage("stopped");
    this.handOverTasks();
    await this.#lastCommits(host);
    if (this.#store.name === "memory") this.#warnOfLostJobs();

    this.#host = undefined;
    this.#dueWorkMonitor = undefined;
    host.peers.close();
    host.requestMessenger.close();
    host.storeHealth.close();
    for (const room of this.#rooms.values()) room.close();
    this.#rooms.clear();
    await this.closeStore();
  }

  /** Jobs that are never given up are those that must not be lost, such as the `save` of a document. */
  #warnOfLostJobs(): void {
    const lost = [...this.#rooms.values()].flatMap(({ room: { topic, definition, record } }) =>
      (record?.jobs ?? [])
        .filter(({ name }) => definition.retryMs.get(name) === Number.POSITIVE_INFINITY)
        .map(({ name }) => ({ topic, name })),
    );
    if (lost.length === 0) return;

    this.context.logger.warn("unfinished timers or tasks are lost with the memory store", {
      count: lost.length,
      ...lost[0],
      fix: "use a store that keeps rooms, such as --store files or --store postgres",
    });
  }

  async #lastCommits(host: RoomHost): Promise<void> {
    const { clock } = this.context;
    const untilMs = clock.monotonic() + STOP_MS;
    await this.#waitWhile(() => [...this.#rooms.values()].some(({ isBusy }) => isBusy), untilMs);

    let isReleasing = true;
    void Promise.all([releaseProcessLease(host), host.clusterLease.release(() => !host.peers.haveReadyNode)])
      .catch((cause: unknown) => host.storeHealth.failed(cause))
      .then(() => {
        isReleasing = false;
      });
    await this.#waitWhile(() => isReleasing, untilMs);
  }

  async #waitWhile(isBusy: () => boolean, untilMs: number): Promise<void> {
    const { clock } = this.context;

    // A store in memory needs no time, and a test with fake timers would never let any pass.
    for (let step = 0; step < STEPS_WITHOUT_TIME && isBusy(); step++) await undefined;

    await pauseWhile(clock, untilMs - clock.monotonic(), isBusy);
  }

  /** Whether this node serves no rooms, because an older node has another store. */
  get isFenced(): boolean {
    return this.#host?.peers.haveCommonStore === false;
  }

  hasOtherStore(node: string): boolean {
    return this.#host?.peers.hasOtherStore(node) === true;
  }

  /** Whether it pays to delay an action, so that it shares its commit. */
  get hasCostlyCommits(): boolean {
    return this.#store.name !== "memory";
  }

  /** See {@link RoomStore.deadVersions}. */
  get deadVersions(): number {
    return this.#host?.store.deadVersions ?? 0;
  }

  get hasTasks(): boolean {
    return this.context.taskBudget.count > 0;
  }

  stats(): Required<RoomStats> {
    let tasks = 0;
    for (const { room } of this.#activeRooms()) tasks += room.tasks.size;

    return { ...this.context.counters, open: this.#rooms.size, tasks_running: tasks };
  }

  /** The work that is due and has not begun. */
  dueWorkStats(): { readonly tasks_waiting: number; readonly overdue_seconds: number } {
    return {
      tasks_waiting: this.#dueWorkMonitor?.countWaitingTasks(this.#activeRooms()) ?? 0,
      overdue_seconds: Math.round(this.#dueWorkMonitor?.overdueMs ?? 0) / 1_000,
    };
  }

  /** A room with tasks is never quiet. */
  *#activeRooms(): Generator<RoomMaintenance> {
    for (const maintenance of this.#rooms.values()) if (maintenance.quietUntilMs === 0) yield maintenance;
  }

  /** The room of a topic, or the reason why this node serves none. Throws if the topic has no channel with state. */
  open(topic: string): RoomMaintenance | Reply {
    const host = this.#host;
    if (host === undefined) throw new SimurghError("endpoint_state", "rooms require a started endpoint");

    const route = this.routes.require(topic);
    if (!host.peers.haveCommonStore) return failures.noCommonStore;

    const { memory } = this.context;
    if (this.#rooms.has(topic) || memory.takesStates) return this.#openAt(topic, route, host);

    memory.reportRefusal();
    return failures.busy;
  }

  #openAt(topic: string, route: RoomRoute, host: RoomHost): RoomMaintenance {
    const known = this.#rooms.get(topic);
    known?.markUsed();
    if (known !== undefined) return known;

    const room = new RoomMaintenance(topic, route, host);
    this.#rooms.set(topic, room);
    this.#busyRooms++;
    return room;
  }

  /** Resolves with the reply of an action. Rejects if the payload or the assigns are not JSON. */
  async call(topic: string, request: ActionRequest): Promise<Reply> {
    const opened = this.open(topic);
    if (opened instanceof Reply) return opened;

    const { room } = opened;
    if (!room.definition.actions.has(request.name)) return failures.unknownAction;

    const { expiredCalls } = this;
    if (request.id !== undefined && expiredCalls.mayPredateFreeze(expiredCalls.now()))
      return failures.unavailable;

    // The writer may run earlier code, without this option.
    const needsRoom = room.definition.onlyExisting && request.only === undefined;
    const action = this.encode(needsRoom ? { ...request, only: "existing" } : request);
    return action instanceof Reply ? action : room.call(withDeadline(action, this.#nextDeadlineMs()));
  }

  /** Calls as many of the actions as fit into one group, and at least the first. Returns their replies, which never reject. */
  callGroup(topic: string, actions: readonly EncodedAction[]): Promise<Reply>[] {
    // The node may have stopped while these actions were waiting for earlier ones.
    const opened = this.#host === undefined ? failures.unavailable : this.open(topic);
    if (opened instanceof Reply) return [Promise.resolve(opened)];

    const deadlineMs = this.#nextDeadlineMs();
    return opened.room.callGroup(actions.map((action) => withDeadline(action, deadlineMs)));
  }

  /** Returns a refusal for a binary payload. Throws if the payload or the assigns are not JSON. */
  encode({
    id,
    name,
    payload,
    assigns,
    epoch,
    member,
    caller,
    user,
    only,
  }: ActionRequest): EncodedAction | Reply {
    if (bytesOf(payload) !== undefined) return new Refusal("invalid payload", { issues: [] });
    this.context.binaryFields.check("call", name, payload);

    return {
      kind: "action",
      id: id ?? this.context.ids.next(),
      name,
      // As from a client that sends no payload.
      payload: toJson(payload ?? {}),
      assigns: toJson(assigns),
      epoch,
      member,
      caller,
      user,
      only,
    };
  }

  #nextDeadlineMs(): number {
    const { clock, options } = this.context;
    return clock.now() + options.timeoutMs;
  }

  /** The newest state of a room; undefined if the room does not exist. Rejects with `room_unavailable`. */
  async state(topic: string): Promise<Json | undefined> {
    const opened = this.open(topic);
    if (opened instanceof Reply) throw unreadable(topic, opened);

    const failure = await opened.room.refresh();
    if (failure !== undefined) throw unreadable(topic, failure);

    const { record, definition } = opened.room;
    if (isNewerThanCode(record, definition)) throw unreadable(topic, failures.outdatedNode);
    return record?.status === "open" ? copyOf(migratedStateOf(definition, record)) : undefined;
  }

  /** What the commands of operators need of this node. */
  adminHost(): AdminHost {
    const host = this.#host;
    if (host === undefined) throw new SimurghError("endpoint_state", "rooms require a started endpoint");
    if (this.isFenced) throw new SimurghError("room_unavailable", "an older node has another store");

    const { clock, ids, pacer } = this.context;
    return { store: host.store, clock, ids, pacer, nodes: nodesOf(host) };
  }

  /** Delivers the broadcasts of a topic's room on this node, even without clients, until the returned function is called. */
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

  /** Makes sure that the history of a topic delivers the broadcasts of all commits from now on. */
  async openHistory(topic: string): Promise<void> {
    const { history } = this.#pubsub;
    if (history?.has(topic)) await history.open(topic).finally(() => history.close(topic));
  }

  /** Whether a linked node has code for a room that this node is too old for. */
  hasNewerPeer(room: OpenRoom): boolean {
    return (this.#host?.peers.rank(room.requirements()).length ?? 0) > 0;
  }

  #tick(host: RoomHost, watch: StoreWatch, lostProcesses: LostProcesses): void {
    const { roomsWithMembers, leases, peers, storeHealth, uptime } = host;
    if (peers.haveReadyNode) uptime.markServing();
    this.expiredCalls.now();
    this.#tickRooms();

    const { memory, taskBudget } = this.context;
    memory.forgetExpired();
    this.clientLimits.forgetRested();

    const onFailure = (cause: unknown): void => storeHealth.failed(cause);
    leases
      .keep(taskBudget.count > 0 || roomsWithMembers.isStored || peers.haveOtherVersions)
      .catch(onFailure);
    roomsWithMembers.removeIfUnused().catch(onFailure);
    void keepClusterLease(host);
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
    const { clock, pacer, restMs } = this.context;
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
      maintenance.close();
      this.#rooms.delete(room.topic);
      this.clientLimits.roomClosed(room.topic);
      return;
    }

    maintenance.tick();
    if (room.isBusy) this.#busyRooms++;
  }

  // For the requests of other nodes.

  onOperations(topic: string, operations: readonly Forwardable[]): boolean {
    if (!this.#rooms.has(topic) && !this.context.memory.takesStates) return false;

    // A node that serves no rooms stays silent, so that the caller tries the next one.
    return this.#openStored(topic)?.submit(operations) ?? true;
  }

  onRefused(topic: string, ids: readonly string[]): void {
    this.#rooms.get(topic)?.room.refused(ids);
  }

  /** Opening reads the record, which sets the alarm for tasks and checks the members. A standby also needs the recent replies. */
  onAskedToOpen(topic: string): void {
    this.#openStored(topic)?.prepareToWrite();
  }

  #openStored(topic: string): OpenRoom | undefined {
    const route = this.routes.findStored(topic);
    const host = this.#host;
    if (route === undefined || host === undefined || !host.peers.haveCommonStore) return undefined;

    return this.#openAt(topic, route, host).room;
  }

  // For the watch of the store.

  openRooms(): Iterable<RoomMaintenance> {
    return this.#rooms.values();
  }

  onDue(topic: string, dueAtMs: number): boolean {
    const horizonMs = horizonMsOf(this.context);
    return this.#check(
      topic,
      dueAtMs,
      (host, requirements) => staggeredAtMs(host, requirements, dueAtMs) <= horizonMs,
    );
  }

  onSuspected(topic: string, dueAtMs: number): boolean {
    return this.#check(topic, dueAtMs, ({ peers, pubsub }, requirements) =>
      peers.rank(requirements).slice(0, SEARCHING_NODES).includes(pubsub.nodeName),
    );
  }

  /** Opens a room that the store lists, if this node should look at it now. Returns false if the node is too busy for that. */
  #check(
    topic: string,
    dueAtMs: number,
    shouldOpen: (host: RoomHost, requirements: Requirements) => boolean,
  ): boolean {
    const route = this.routes.findStored(topic);
    const host = this.#host;
    if (route === undefined || host === undefined || !host.peers.haveCommonStore) return true;

    // The list does not tell whether the room is migrated.
    const { pattern, definition } = route;
    if (!shouldOpen(host, { topic, pattern, stateVersion: definition.stateVersion })) return true;
    if (this.#busyRooms >= BUSY_ROOMS_MAX) return false;

    this.#openAt(topic, route, host).compareDueTime(dueAtMs);
    return true;
  }
}

/** Never rejects. */
async function keepClusterLease({ clusterLease, peers, storeHealth }: RoomHost): Promise<void> {
  if (peers.haveCommonStore) await clusterLease.keep().catch((cause: unknown) => storeHealth.failed(cause));
}

/** If a task or a member could not be released, the lease must run out, so that another node finds it. */
async function releaseProcessLease({ roomsWithMembers, context, leases }: RoomHost): Promise<void> {
  if (context.taskBudget.count > 0) return;

  await roomsWithMembers.removeIfUnused(0);
  if (!roomsWithMembers.isStored) await leases.release();
}

/** Copies field by field, and not with a spread, which V8 is slow to extend. */
function withDeadline(
  { kind, id, name, payload, assigns, epoch, member, caller, user, only }: EncodedAction,
  deadlineMs: number,
): ActionCall {
  const from = epoch === undefined ? "server" : "channel";
  return { kind, id, deadlineMs, name, payload, assigns, epoch, from, member, caller, user, only };
}

function unreadable(topic: string, { response }: Reply): SimurghError {
  return new SimurghError(
    "room_unavailable",
    `the state of ${topic} cannot be read: ${Object(response).reason}`,
  );
}
