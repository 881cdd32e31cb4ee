import type { RoomDefinition, RoomRoute } from "../channels/room-definition.js";
import { isStoreRefusal } from "../shared/errors.js";
import { Fifo } from "../shared/fifo.js";
import { pause } from "../shared/pause.js";
import type { Reply } from "../shared/result.js";
import { type Advance, Announcer } from "./clients/announcer.js";
import { Clients } from "./clients/clients.js";
import { HistorySender } from "./clients/history-sender.js";
import { Calls, type Silence } from "./cluster/calls.js";
import { Claims } from "./cluster/claims.js";
import { awaitsTimer, GUEST_LOOK_MS } from "./cluster/guest-writes.js";
import { codeFor, codeOf, type Need } from "./cluster/peers.js";
import { type BareNotice, CommitLink, type Notice } from "./cluster/wire.js";
import { FirstState } from "./commit/first-state.js";
import { NextCommit, type Proposal, type Writer } from "./commit/next-commit.js";
import { OperationQueue } from "./commit/operation-queue.js";
import { type LoggedReplies, RecentReplies, readReplies } from "./commit/recent-replies.js";
import { failures } from "./failures.js";
import { handOverLastTasks } from "./jobs/last-tasks.js";
import { Tasks } from "./jobs/tasks.js";
import { isLastRecord, isSameLife } from "./lives.js";
import { heapBytesOfMembers } from "./members/members.js";
import { type ActionCall, isForwardable, isRefusable, type Operation } from "./operations.js";
import { hasLastTasks, headOf, type RoomRecord, type StoredReply } from "./record.js";
import type { RoomHost } from "./room-host.js";
import { applyChanges } from "./state/changes.js";
import { isNewerThanCode } from "./state/state.js";
import { sizeAfter, sizeOf } from "./state/state-size.js";
import type { EndedRoom } from "./storage/ended-rooms.js";
import { Readers } from "./storage/readers.js";
import { derive, SMALL_STATE_BYTES } from "./storage/snapshots.js";
import { FORMAT_AGE_MS_MAX } from "./storage/store-format.js";
import { StoredRoom } from "./storage/stored-room.js";
import { WriteTurns } from "./storage/write-turns.js";

/** The pause after the store has failed. */
const RETRY_MS = 200;

/** While another node has its turn, the loop looks for news this often. */
const TURN_LOOK_MS = 5;

/** A commit asks the store for its time if the last answer is older. */
const CLOCK_AGE_MS_MAX = 3_000;

/** A node that is further behind reads the store instead. */
const NOTICES_MAX = 1_000;

/**
 * A room that this node uses. This file is the way from a push to its reply:
 *
 * 1. `call` remembers the caller, and `#send` passes the operation to the owner of the room, which may be this node.
 * 2. There, `submit` queues it. `#write` runs the waiting operations, which yields a new immutable record and its changes.
 * 3. `#commit` gives the changes to the store, and then to the other nodes, where `#follow` applies them.
 * 4. On each node, `#advance` gives them to the clients, and the reply to its caller.
 *
 * One loop does one thing at a time, and only this loop changes `record`. So a notice never overtakes a read, and after any doubt (a
 * gap, a refused write, a write without an answer) the next step is the same: read the store.
 */
export class OpenRoom {
  readonly topic: string;
  readonly definition: RoomDefinition;
  readonly clients: Clients;
  readonly tasks: Tasks;

  readonly #pattern: string;
  readonly #host: RoomHost;
  readonly #onAdvance: (advance: Advance) => void;
  readonly #calls: Calls;
  readonly #queue: OperationQueue;
  readonly #firstState: FirstState;
  readonly #replies: RecentReplies;
  readonly #readers: Readers;
  readonly #stored: StoredRoom;
  readonly #link: CommitLink;
  readonly #announcer: Announcer;
  readonly #historySender: HistorySender;
  readonly #notices = new Fifo<Notice | BareNotice>();
  readonly #turns = new WriteTurns();
  readonly #claims = new Claims((claim) => this.#link.claim(claim));

  #record: RoomRecord | undefined = undefined;
  #storeEpoch = "";
  /** `unread`: nothing is known yet. `doubtful`: the store may have a newer record. */
  #knowledge: "unread" | "doubtful" | "current" = "unread";
  #loop: "idle" | "running" | "closed" = "idle";
  #hasDueWork = false;
  /** What the node's memory counts for the state and the members. */
  #heldBytes = 0;

  constructor(topic: string, route: RoomRoute, host: RoomHost, onAdvance: (advance: Advance) => void) {
    const { context, pubsub, store } = host;
    this.topic = topic;
    this.definition = route.definition;
    this.#pattern = route.pattern;
    this.#host = host;
    this.#onAdvance = onAdvance;

    this.clients = new Clients(topic, route.definition, context);
    this.tasks = new Tasks(topic, route.definition, context, {
      update: (update) => this.call(update),
      end: (end) => this.submit([end]),
    });
    this.#calls = new Calls(context, (operations, silence) => this.#send(operations, silence));
    this.#queue = new OperationQueue(context);
    this.#firstState = new FirstState(topic, route.definition, context, () => this.#start());
    this.#replies = new RecentReplies(context);
    this.#readers = new Readers(context);
    this.#stored = new StoredRoom(store, topic, context);
    this.#link = new CommitLink(pubsub, topic, {
      onNotice: (notice) => this.#hear(notice),
      onClaim: (node, claim) => this.#claims.hear(node, claim, context.clock.monotonic()),
      onReplies: (replies) => this.#answerWithoutCommit(replies),
    });
    this.#announcer = new Announcer(topic, this.clients, host);
    this.#historySender = new HistorySender(topic, pubsub.history, context.logger);

    this.#start();
  }

  // 1. On the node of the caller.

  /** Resolves with the reply, whichever node commits the operation. Never rejects. */
  call(operation: Operation): Promise<Reply> {
    return this.#calls.call(operation);
  }

  /** Calls as many of a client's actions as can travel together, and at least the first. */
  callGroup(actions: readonly ActionCall[]): Promise<Reply>[] {
    return this.#calls.callGroup(actions);
  }

  /** Returns the name of the node that gets the operations, or their reply if none takes them. */
  #send(operations: readonly Operation[], silence: Silence | undefined): string | Reply {
    const { peers, inbox, pubsub } = this.#host;
    const submitHere = () => (this.submit(operations) ? pubsub.nodeName : failures.busy);
    if (!operations.every(isForwardable)) return submitHere();

    const writer = peers.chooseWriter(this.need(codeFor(operations)), silence);
    if (writer === undefined) return this.refuseAsOutdated();
    if (writer === pubsub.nodeName) return submitHere();

    // The reply comes with a commit, which this node must not miss.
    const send = (): void => inbox.send(writer, this.topic, operations);
    if (this.#knowledge !== "unread" && this.#link.isAnnounced) send();
    else void Promise.all([this.#readers.first, this.#link.announced]).then(send);
    return writer;
  }

  /** The reply if no linked node has the code for the stored state. */
  refuseAsOutdated(): Reply {
    this.#host.context.logger.error("room needs a newer release", {
      topic: this.topic,
      storedVersion: this.#record?.stateVersion,
      version: this.definition.stateVersion,
      fix: "deploy code with the stored version of the state, or with a higher one whose migrate converts it back",
    });
    return failures.outdatedNode;
  }

  /** The owner has no memory for these operations. */
  refused(ids: readonly string[]): void {
    this.#calls.refuse(ids, failures.busy);
  }

  // 2. On the node that writes.

  /** Queues operations for a commit on this node. Returns false, and takes none, if the node has no memory for them. */
  submit(operations: readonly Operation[]): boolean {
    const { memory } = this.#host.context;
    if (operations.some(isRefusable) && !memory.takesActions(this.#replies.bytes)) return false;

    for (const operation of operations) this.#queue.add(operation);
    this.#start();
    return true;
  }

  /** Commits what is due, such as timers, although no operation waits. */
  runDueWork(): void {
    this.#historySender.send(this.#record?.outbox ?? []);
    this.#hasDueWork = true;
    this.#start();
  }

  #start(): void {
    if (this.#loop !== "idle") return;

    this.#loop = "running";
    // Not at once: the caller may be in the middle of a dispatch, and more operations may arrive with the same packet.
    void Promise.resolve().then(() => this.#run());
  }

  async #run(): Promise<void> {
    while (this.#loop === "running") {
      if (this.#notices.length === 0 && !this.#wantsToRead && !this.#wantsToWrite) {
        this.#rest();
        return;
      }

      // Reads and writes take turns, so that a stream of joins cannot hold up the actions.
      try {
        if (this.#notices.length > 0) await this.#followNotices();
        if (this.#wantsToRead) await this.#read();
        if (this.#notices.length > 0) await this.#followNotices();
        if (this.#wantsToWrite && this.isCurrent && this.#loop === "running") await this.#write();
        if (!this.#wantsToWrite) this.#claims.withdraw();
      } catch (cause) {
        await this.#recoverFrom(cause);
      }
    }
  }

  get #wantsToRead(): boolean {
    return !this.isCurrent || this.#readers.size > 0;
  }

  get #wantsToWrite(): boolean {
    return (this.#queue.size > 0 || this.#hasDueWork) && !this.#isLoading;
  }

  get #isLoading(): boolean {
    return this.#replies.status === "loading" || this.#firstState.isLoading;
  }

  async #write(): Promise<void> {
    const { context, format, gatherer, peers } = this.#host;
    const { clock, pacer, taskBudget } = context;
    const base = this.#record;
    if (base !== undefined && hasLastTasks(base)) await handOverLastTasks(this.topic, base, this.#host);

    if (isNewerThanCode(base, this.definition) || this.#leavesRoomToOlderCode) {
      // Their callers send them to another node.
      this.#queue.clear();
      this.#hasDueWork = false;
      return;
    }

    this.prepareToWrite();
    if (this.#replies.status !== "complete") return;
    if (this.#claims.mustWait(clock.monotonic())) return this.#pause(TURN_LOOK_MS);

    this.#hasDueWork = false;
    const breakMs = this.#turns.breakBefore(clock.monotonic());
    if (breakMs > 0) await this.#pause(breakMs);
    if (!format.isKnown) await format.refresh();

    // Other clients may have sent operations, too, which then share the commit.
    const hasOtherClients = this.clients.size > 1 || !peers.isAlone;
    if (hasOtherClients) await gatherer.gather(this.#queue);

    // A paused virtual machine stops both of its clocks, so that only the commits of others show the pause.
    const isBehind = base !== undefined && base.committedAtMs > clock.now() + CLOCK_AGE_MS_MAX;
    if (clock.needsRefresh(isBehind ? 0 : CLOCK_AGE_MS_MAX)) await clock.refresh();

    const next = await pacer.run(() => this.#runOperations(base));

    if (next === undefined) return;
    if (next === "awaits timer") {
      this.#queue.dropExpired();
      this.#markDoubtful();
      return this.#pause(GUEST_LOOK_MS);
    }

    if (next.slowAction !== undefined) await next.slowAction;

    if (next.refusedJoins.length > 0) {
      this.#firstState.forget();
      this.#answerWithoutCommit(next.refusedJoins);
      this.#link.reply(next.refusedJoins);
    }

    const proposal = await pacer.run(() => this.#propose(next));
    if (proposal === undefined) {
      if (base !== undefined && isRemovable(base, clock.now())) await this.#remove(base);
      return;
    }

    try {
      await this.#commit(base, proposal);
    } finally {
      taskBudget.count -= proposal.newTasks;
    }
  }

  /** Checked by the writer, because a caller may not know all nodes. */
  get #leavesRoomToOlderCode(): boolean {
    const { peers, pubsub } = this.#host;
    const wouldMigrate =
      this.#record?.status === "open" && this.#record.stateVersion < this.definition.stateVersion;
    if (wouldMigrate && (peers.awaitsAnnouncements || this.#isGuest)) return true;
    if (!peers.haveOtherVersions) return false;

    const own = codeOf(this.definition);
    const needed = codeFor([...this.#queue.unexpired()].map(({ operation }) => operation));
    const known = needed.filter((name) => own.includes(name));
    return !peers.rank(this.need(known)).includes(pubsub.nodeName);
  }

  /** Returns undefined if an operation needs a first state that is being loaded. All operations then run again after the load. */
  #runOperations(base: RoomRecord | undefined): NextCommit | "awaits timer" | undefined {
    const next = new NextCommit(this.writer, this.#host.context, base);
    if (this.#isGuest && awaitsTimer(base, this.definition, this.#host.context.clock.now()))
      return "awaits timer";

    next.fireDueTimers();

    for (const { operation, queuedAtMs } of this.#queue.unexpired()) {
      if (!next.takes(queuedAtMs)) break;

      const earlierReply = this.#replies.get(operation.id);
      if (earlierReply === undefined) next.run(operation);
      else next.repeat(earlierReply);

      if (this.#firstState.isLoading) return undefined;
    }
    return next;
  }

  #answerWithoutCommit(replies: readonly StoredReply[]): void {
    for (const reply of replies) {
      const [id] = reply;
      this.#queue.delete(id);
      this.#calls.answer(reply);
    }
  }

  #propose(next: NextCommit): Proposal | undefined {
    const proposal = next.finish(this.#storeEpoch, this.#freeTasks);
    // Other rooms must not count on the same places while this commit is under way.
    this.#host.context.taskBudget.count += proposal?.newTasks ?? 0;
    return proposal;
  }

  // 3. To the store, and to the other nodes.

  async #commit(base: RoomRecord | undefined, proposal: Proposal): Promise<void> {
    const { context, endedRooms, gatherer, leases, peers, pubsub } = this.#host;
    const { clock, counters, memory, pacer } = context;
    const { commit, changes } = proposal;

    if (proposal.hasLeases) await leases.hold();
    if (base !== undefined && isLastRecord(base)) await endedRooms.keep(this.topic, base);
    const mayUseChanges = base?.status === "open" && isLarge(proposal.record);
    const record = mayUseChanges ? await this.#inStoreFormat(base, proposal) : proposal.record;

    const beganAtMs = clock.monotonic();
    const entry = await gatherer.track(this.#stored.write(base, record, commit));
    if (entry === undefined) {
      // Without an operation in the queue, the loop would withdraw its claim before the alarm asks again.
      this.#hasDueWork ||= proposal.hasLeases;
      counters.conflicts_total++;
      this.#claims.lost(clock.monotonic() - beganAtMs);
      this.#markDoubtful();
      return;
    }

    this.#turns.wrote(beganAtMs, clock.monotonic());
    peers.sawCommit(pubsub.nodeName);
    counters.commits_total++;
    counters.late_timers_total += proposal.lateTimers;
    counters.given_up_total += proposal.givenUp;
    memory.logged(entry.length);
    this.#hasDueWork ||= hasLastTasks(record);

    await pacer.run(() => {
      if (this.#loop === "closed") return;

      this.#advance(
        { record, commits: [commit], hasGap: false, diff: { from: base?.state, changes } },
        entry,
      );
      if (!peers.isAlone) this.#link.publish(record, commit, changes);
      this.#claims.withdraw();
      this.#historySender.send(record.outbox);
    });
    if (base !== undefined && isLarge(base) && !isLarge(record)) await this.#stored.removeSnapshots(record);
  }

  async #inStoreFormat(base: RoomRecord, { record, changes }: Proposal): Promise<RoomRecord> {
    const { context, format, store } = this.#host;
    // Snapshots would take further memory. A room that has one keeps to its two slots.
    if (base.derivation === undefined && context.memory.isFull(store)) return record;

    await format.refresh(FORMAT_AGE_MS_MAX);
    if (!format.writesChanges) return record;

    const derived = await this.#stored.asChanges(base, record, changes);
    // A switch to format 1 finds rooms by their snapshots. It has missed this room if the node was frozen before it stored one.
    await format.refresh(FORMAT_AGE_MS_MAX);
    return format.writesChanges ? derived : record;
  }

  #hear(notice: Notice | BareNotice): void {
    if (notice.from !== undefined && this.#host.peers.hasOtherStore(notice.from)) return;
    if (notice.from !== undefined) this.#host.peers.sawCommit(notice.from);

    if (this.#notices.length < NOTICES_MAX) this.#notices.push(notice);
    else this.#markDoubtful();

    this.#start();
  }

  async #followNotices(): Promise<void> {
    for (let notice = this.#notices.shift(); notice !== undefined; notice = this.#notices.shift()) {
      const heard = notice;
      if (!("commit" in heard)) {
        this.#markDoubtful();
        continue;
      }

      const advance = await this.#host.context.pacer.run(() => this.#follow(heard));
      if (advance !== undefined) await this.#host.context.pacer.run(() => this.#advance(advance));
    }
  }

  /** Undefined unless the notice is about the next commit. */
  #follow({ head, changes, snapshot, commit }: Notice): Advance | undefined {
    const base = this.#record;
    const isNext = this.#knowledge !== "unread" && commit.parent === (base?.tag ?? null);

    if (!isNext) {
      if (head.version > (base?.version ?? 0)) this.#markDoubtful();
      return undefined;
    }

    const state = applyChanges(base?.state ?? null, changes);
    const derivation = base && snapshot && derive(base, snapshot, changes);
    const record = Object.assign(headOf(head), derivation === undefined ? { state } : { state, derivation });

    this.#measure(record);

    return { record, commits: [commit], hasGap: false, diff: { from: base?.state, changes } };
  }

  // 4. On every node.

  /** `entry` is the JSON of the only commit, if this node has written it. */
  #advance(advance: Advance, entry?: string): void {
    const { record, commits, hasGap } = advance;
    // The store has answered after the node has stopped.
    if (this.#loop === "closed") return;

    this.#holdMemory(this.#measure(record) + heapBytesOfMembers(record));
    this.#firstState.forget();
    this.#record = record;
    if (record !== undefined) this.#storeEpoch = record.storeEpoch;
    if (hasGap) this.#replies.forget();

    for (const commit of commits) {
      if (commit.erasesRoom) this.#replies.forget();
      this.#replies.add(commit, entry);
      for (const [id] of commit.replies) this.#queue.delete(id);
    }

    this.#announcer.announce(advance, () => {
      for (const { replies } of commits) for (const reply of replies) this.#calls.answer(reply);
    });
    this.tasks.follow(record);
    this.#onAdvance(advance);
  }

  /** The memory of the next state. Only the first call takes time, so a call before `#advance` allows a pause between the two. */
  #measure(record: RoomRecord | undefined): number {
    return record === undefined ? 0 : sizeAfter(this.#record?.state ?? null, record.state).heapBytes;
  }

  // Reading the store.

  /** Reads the store, and sends the clients what is new. Resolves with the reason if that fails. */
  async refresh(): Promise<Reply | undefined> {
    if (this.#loop === "closed") return failures.timeout;

    // No commit after the read may be missed.
    await this.#link.announced;
    const read = this.#readers.wait();
    this.#start();

    return (await read) ?? new Promise((resolve) => this.#announcer.whenSent(() => resolve(undefined)));
  }

  /** Reads the store soon. */
  doubt(): void {
    this.#markDoubtful();
    this.#start();
  }

  #markDoubtful(): void {
    if (this.#knowledge === "current") this.#knowledge = "doubtful";
  }

  async #read(): Promise<void> {
    const answerReaders = this.#readers.beginRead();

    try {
      const isRead = this.#knowledge === "unread" ? await this.#readFirst() : await this.#readAgain();
      answerReaders(isRead ? undefined : failures.busy);
      if (!isRead) await this.#waitOrRest();
    } catch (cause) {
      this.#markDoubtful();
      throw cause;
    }
  }

  /** Resolves with false if the node has no memory for one more state. */
  #readFirst(): Promise<boolean> {
    const { memory, pacer } = this.#host.context;

    return memory.loadState(async () => {
      const { record, storeEpoch } = await this.#stored.read();
      await pacer.run(() => {
        this.#knowledge = "current";
        this.#advance({ record, commits: [], hasGap: false });
        this.#storeEpoch = storeEpoch;
        // The waiting calls have chosen their writer without knowing the version of the state.
        if (isNewerThanCode(record, this.definition) || this.#host.peers.haveOtherVersions)
          this.#calls.chooseAgain();
      });
    });
  }

  async #readAgain(): Promise<true> {
    const known = this.#record;
    // Doubts that arise during this read need another one.
    this.#knowledge = "current";

    const { record, storeEpoch } = await this.#stored.read(known);
    if (record?.tag !== known?.tag) {
      const steps = await this.#stored.stepsBetween(known, record);
      const missedEnd = await this.#findMissedEnd(known, record);
      await this.#host.context.pacer.run(() => this.#measure(record));
      await this.#host.context.pacer.run(() => this.#advance({ record, ...steps, missedEnd }));
    }

    this.#storeEpoch = storeEpoch;
    return true;
  }

  async #findMissedEnd(
    known: RoomRecord | undefined,
    record: RoomRecord | undefined,
  ): Promise<EndedRoom | undefined> {
    if (known?.status !== "open" || (record !== undefined && isSameLife(record, known.epoch)))
      return undefined;

    return this.#host.endedRooms.find(this.topic, known.epoch);
  }

  /** The room of an epoch, if `room.end()` has ended it. Resolves with the reason if the store does not tell. */
  async findEnded(epoch: string): Promise<EndedRoom | Reply | undefined> {
    const last = this.#record;
    if (last !== undefined && isLastRecord(last) && isSameLife(last, epoch)) return { last };

    try {
      return await this.#host.endedRooms.find(this.topic, epoch);
    } catch (cause) {
      this.#host.storeHealth.failed(cause);
      return failures.timeout;
    }
  }

  /** Loads the recent replies, beside the loop: that can take seconds, in which the clients must still get the commits of others. */
  prepareToWrite(): void {
    if (this.#replies.status !== "unknown" || !this.isCurrent) return;

    const tag = this.#record?.tag;
    if (tag === undefined) this.#replies.beginEmpty();
    else void this.#replies.load(() => this.#loadLog(), tag).then(() => this.#start());
  }

  /** Resolves with undefined after a failure. */
  async #loadLog(): Promise<LoggedReplies[] | undefined> {
    try {
      return await readReplies(await this.#stored.wholeLog(), this.#host.context.pacer);
    } catch (cause) {
      if (this.#loop === "closed") return undefined;

      // The room's alarm asks again for due work.
      this.#hasDueWork = false;
      this.#queue.dropExpired();
      this.#host.storeHealth.failed(cause);
      await this.#pause(RETRY_MS);
      return undefined;
    }
  }

  /**
   * A write that has failed may have succeeded in the store, so the next step is a read. A refused write needs none: if it has counted
   * after all, the next write conflicts with it.
   */
  async #recoverFrom(cause: unknown): Promise<void> {
    if (this.#loop === "closed") return;

    if (!isStoreRefusal(cause)) this.#markDoubtful();
    this.#host.storeHealth.failed(cause);
    await this.#waitOrRest();
  }

  /** Thousands of rooms must not all ask a store that is away. The node checks those that nobody waits for in batches. */
  async #waitOrRest(): Promise<void> {
    this.#queue.dropExpired();

    if (this.#queue.size > 0 || this.#readers.size > 0) await this.#pause(RETRY_MS);
    else if (this.#loop === "running") this.#rest();
  }

  #rest(): void {
    this.#loop = "idle";
    // A later join must not get a first state that was loaded long before.
    if (this.#queue.size === 0 && !this.#firstState.isLoading) this.#firstState.forget();
  }

  async #remove(record: RoomRecord): Promise<void> {
    if (isLastRecord(record)) await this.#host.endedRooms.keep(this.topic, record);
    await this.#stored.remove(record);
    this.#markDoubtful();
  }

  #holdMemory(bytes: number): void {
    this.#host.context.memory.hold(bytes - this.#heldBytes);
    this.#heldBytes = bytes;
  }

  #pause(delayMs: number): Promise<void> {
    return pause(this.#host.context.clock, delayMs);
  }

  // What the node asks.

  /** The newest record that this node knows. */
  get record(): RoomRecord | undefined {
    return this.#record;
  }

  /** The memory of the state, the members, and the calls of this node that wait. */
  get bytes(): number {
    return this.#heldBytes + this.#calls.bytes;
  }

  get isCurrent(): boolean {
    return this.#knowledge === "current";
  }

  get isBusy(): boolean {
    return this.#loop === "running" || this.#isLoading || this.#calls.size > 0;
  }

  get hasUnsentOutput(): boolean {
    return !this.#announcer.isIdle;
  }

  /** How many recent replies this node holds. It forgets the expired ones first. */
  countReplies(): number {
    this.#replies.forgetExpired();
    return this.#replies.size;
  }

  /** What a node must have to write this room. */
  need(actions?: readonly string[]): Need {
    const stateVersion = this.#record?.status === "open" ? this.#record.stateVersion : 0;
    return { topic: this.topic, pattern: this.#pattern, stateVersion, actions, jobs: this.#record?.jobs };
  }

  /** This node as the writer of the next commit. */
  get writer(): Writer {
    const { context, format, leases, peers, pubsub, store, storeHealth, uptime } = this.#host;
    const { topic, definition, tasks } = this;

    return {
      topic,
      definition,
      hasClients: this.clients.size > 0,
      isGuest: this.#isGuest,
      hasStoreFailedLately: storeHealth.hasFailedLately,
      writesFormat1: !format.writesChanges,
      firstState: () => this.#firstState.get(),
      uptimeMs: () => uptime.ms,
      stateBytesMax: format.stateBytesMax,
      recordBytesMax: store.recordBytesMax,
      hasMemoryToGrow: context.memory.takesStates,
      isStoreFull: context.memory.isFull(store),
      freeTasks: this.#freeTasks,
      dueAtMsOf: (job) => leases.dueAtMsOf(job),
      inherits: (job) => job.heir === pubsub.nodeName && job.lease === undefined,
      chooseHeir: () => (this.#host.isStopping() ? peers.youngest(this.need()) : undefined),
      hasOlderCode: (process) => peers.hasOlderCode(process, this.#pattern),
      holdsLease: (id) => tasks.holds(id),
      hasHistory: (event) => pubsub.history?.keeps(topic, event) === true,
      historyMs: pubsub.history?.ttlMs ?? Number.POSITIVE_INFINITY,
      isInHistory: (historyId) => this.#historySender.isStored(historyId),
    };
  }

  get #freeTasks(): number {
    return this.#host.isStopping() || this.#isGuest ? 0 : this.tasks.free;
  }

  get #isGuest(): boolean {
    return this.#host.clusterLease.isGuestIn(this.#pattern);
  }

  close(): void {
    this.#loop = "closed";
    this.#readers.close();
    this.#link.close();
    this.#queue.clear();
    this.#firstState.forget();
    this.#replies.forget();
    this.#holdMemory(0);

    // First the replies that the store has, then failures for the other calls.
    this.#announcer.close();
    this.#calls.abandon();
  }
}

function isLarge({ status, state }: RoomRecord): boolean {
  return status === "open" && sizeOf(state).jsonBytes > SMALL_STATE_BYTES;
}

function isRemovable({ status, outbox, expiresAtMs }: RoomRecord, nowMs: number): boolean {
  return status === "ended" && outbox.length === 0 && expiresAtMs !== null && expiresAtMs <= nowMs;
}
