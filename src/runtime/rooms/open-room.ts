import type { Cancel } from "../../contracts/clock.js";
import { dueAtOf, type RoomRecord } from "../../core/rooms/record.js";
import type { Reply } from "../result.js";
import type { RoomDefinition, RoomRoute } from "../session/room-definition.js";
import { Alarm } from "./alarm.js";
import { type AnnouncedRoom, Announcer } from "./announcer.js";
import { Calls } from "./calls.js";
import { dueWorkOf, findUnknownJob, LOOK_AHEAD_MS, turnAtMs } from "./due-work.js";
import { failures } from "./failures.js";
import { HistorySender } from "./history-sender.js";
import { Members } from "./members.js";
import type { Writer } from "./next-commit.js";
import type { ActionCall, Operation } from "./operations.js";
import type { Need } from "./peers.js";
import { type Advance, type Notice, Replica, type ReplicaListener } from "./replica.js";
import type { RoomHost } from "./room-host.js";
import { type RoutedRoom, Router } from "./router.js";
import { isNewerThanCode } from "./state.js";
import { type TaskHost, Tasks } from "./tasks.js";
import { CommitLink } from "./wire.js";

/** A room that nothing has used for this time is closed on this node. */
const UNUSED_MS = 10_000;

/** A room with this many recent replies has a standby, because another node could not read them quickly. */
const STANDBY_FROM_REPLIES = 10_000;

/** A timer or task that no node has run for this time is reported. */
const OVERDUE_MS = 10_000;

/**
 * A room that this node uses: it has clients in it, owns it, or runs one of its tasks. This class connects the parts.
 *
 * 1. `Calls` holds an action until its reply, and the `Router` sends it to the owner of the room.
 * 2. The owner's `Replica` runs it in a `Draft`, and writes that to the store.
 * 3. Every `Replica` hears of the commit through its `CommitLink`.
 * 4. The `Announcer` sends the broadcasts, the state through `Members`, and the reply through `Calls`.
 */
export class OpenRoom implements Writer, ReplicaListener, RoutedRoom, AnnouncedRoom, TaskHost {
  readonly topic: string;
  readonly definition: RoomDefinition;
  readonly members: Members;
  readonly hearsCommits: Promise<unknown>;
  /** When this node has last heard of the room, or asked the store; monotonic milliseconds. */
  checkedAtMs: number;

  readonly #pattern: string;
  readonly #host: RoomHost;
  readonly #replica: Replica;
  readonly #link: CommitLink;
  readonly #calls: Calls;
  readonly #announcer: Announcer;
  readonly #tasks: Tasks;
  readonly #historySender: HistorySender;
  /** For the next work that no client asks for. */
  readonly #alarm: Alarm;
  #onFirstRead: () => void = () => {};

  /** Channels and subscriptions that need the commits of the room. */
  #followers = 0;
  #usedAtMs: number;
  /** The operation `use` that is under way. It serves all clients of this node. */
  #using: Promise<Reply> | undefined = undefined;

  constructor(topic: string, { pattern, definition }: RoomRoute, host: RoomHost) {
    const { context, pubsub } = host;
    this.topic = topic;
    this.definition = definition;
    this.#pattern = pattern;
    this.#host = host;
    this.#usedAtMs = context.clock.monotonic();
    this.checkedAtMs = this.#usedAtMs;

    this.members = new Members(definition);
    this.#replica = new Replica(host.store, this, context, this);
    this.#link = new CommitLink(pubsub, topic, this.#replica);
    this.#calls = new Calls(new Router(this, host), context);
    this.#announcer = new Announcer(this, this.#calls, host);
    this.#tasks = new Tasks(this, context);
    this.#historySender = new HistorySender(topic, pubsub.history, context.logger);
    this.#alarm = new Alarm(context.clock, () => this.#runDueWork());

    const firstRead = new Promise<void>((resolve) => {
      this.#onFirstRead = resolve;
    });
    this.hearsCommits = Promise.all([firstRead, this.#link.announced]);
    this.#replica.doubt();
  }

  // What the node asks.

  get record(): RoomRecord | undefined {
    return this.#replica.record;
  }

  get runningTasks(): number {
    return this.#tasks.size;
  }

  get isBusy(): boolean {
    return this.#replica.isBusy || this.#calls.size > 0;
  }

  /** Whether this node must learn of every commit, also of one whose notice is lost. */
  get isFollowed(): boolean {
    return this.#followers > 0;
  }

  get isUnused(): boolean {
    const isNeeded = this.isFollowed || this.isBusy || this.#tasks.size > 0 || !this.#announcer.isIdle;
    return !isNeeded && this.#host.context.clock.monotonic() - this.#usedAtMs > UNUSED_MS;
  }

  /** What a node must have to write this room. */
  need(actions?: readonly string[]): Need {
    const stateVersion = this.record?.status === "open" ? this.record.stateVersion : 0;
    return { topic: this.topic, pattern: this.#pattern, stateVersion, actions };
  }

  /** Keeps the room open until the returned function is called. */
  follow(): Cancel {
    let isFollowing = true;
    this.#followers++;

    return () => {
      if (isFollowing) this.#followers--;
      isFollowing = false;
      this.#markUsed();
    };
  }

  /** Makes sure that the room exists, and that `members` has a state that is as new as any that a client can have seen. */
  async prepareJoin(): Promise<Reply | undefined> {
    const { history } = this.#host.pubsub;
    // The history must deliver the broadcasts of all commits after the read below.
    if (history?.has(this.topic)) await history.open(this.topic).finally(() => history.close(this.topic));
    await this.#link.announced;

    if (!(await this.refresh())) return failures.timeout;
    if (isNewerThanCode(this.record, this.definition)) return failures.outdatedNode;
    if (this.record?.status === "open") return undefined;

    const reply = await this.#use();
    return reply.status === "ok" ? undefined : reply;
  }

  /** Reads the store, and sends the clients what is new. Resolves with false if the store does not answer in time. */
  async refresh(): Promise<boolean> {
    this.#markUsed();
    if (!(await this.#replica.read())) return false;

    await new Promise<void>((resolve) => this.#announcer.whenSent(resolve));
    return true;
  }

  /** Resolves with the reply, whichever node commits the operation. Never rejects. */
  call(operation: Operation): Promise<Reply> {
    this.#markUsed();
    return this.#calls.call(operation);
  }

  /** See {@link Calls.callGroup}. */
  callGroup(actions: readonly ActionCall[]): Promise<Reply>[] {
    this.#markUsed();
    return this.#calls.callGroup(actions);
  }

  /** Commits an operation on this node. */
  submit(operation: Operation): void {
    this.#markUsed();
    this.#replica.submit(operation);
  }

  /** The owner expects this node to take over if it fails. */
  standBy(): void {
    this.#markUsed();
    this.#replica.prepareToWrite();
  }

  /** The store has this tag for the room. */
  compareTag(tag: string | undefined): void {
    this.checkedAtMs = this.#host.context.clock.monotonic();
    if (tag !== this.record?.tag || !this.#replica.isCurrent) this.#replica.doubt();
  }

  /** The store lists the room as due at this time. */
  compareDueTime(dueAtMs: number): void {
    const { topic, record } = this;
    const { clock, logger } = this.#host.context;
    this.#markUsed();

    if (record === undefined || dueAtOf(record) !== dueAtMs) {
      this.#replica.doubt();
      return;
    }

    const name = findUnknownJob(record, this, clock.now() - OVERDUE_MS);
    if (name === undefined) return;
    logger.warn("timer or task without code", { topic, name, fix: "add it to the channel again" });
  }

  tick(): void {
    this.members.catchUp();
    this.#keepForClients();
    this.#replica.forgetExpiredReplies();
    this.#keepStandby();
    this.#setAlarm();
  }

  releaseTasks(): void {
    this.#tasks.stop();
  }

  close(): void {
    this.#alarm.set(undefined);
    this.#replica.close();
    this.#link.close();
    // First the replies that the store has, then failures for the other calls.
    this.#announcer.close();
    this.#calls.abandon();
  }

  // What a draft asks.

  get hasClients(): boolean {
    return this.members.size > 0;
  }

  get hasStoreFailedLately(): boolean {
    return this.#host.storeHealth.hasFailedLately;
  }

  get takesTasks(): boolean {
    return !this.#host.isStopping();
  }

  holdsLease(id: string): boolean {
    return this.#tasks.holds(id);
  }

  hasHistory(event: string): boolean {
    return this.#host.pubsub.history?.keeps(this.topic, event) === true;
  }

  isInHistory(historyId: string): boolean {
    return this.#historySender.isStored(historyId);
  }

  // What the replica reports.

  advanced(advance: Advance): void {
    this.checkedAtMs = this.#host.context.clock.monotonic();
    this.#onFirstRead();

    this.#announcer.announce(advance);
    this.#tasks.follow(advance.record);
    if (advance.hasGap) this.#keepForClients();
    this.#setAlarm();
  }

  committed(notice: Notice): void {
    this.#link.publish(notice);
    this.#historySender.send(notice.record.outbox);
  }

  failed(cause: unknown): void {
    this.#host.storeHealth.failed(cause);
  }

  // Work that no client asks for.

  /** Postpones the idle end of a room with clients, and creates the room again if the store has lost it. */
  #keepForClients(): void {
    const { record, definition } = this;
    if (!this.hasClients) return;

    const leftMs = (record?.expiresAtMs ?? Number.POSITIVE_INFINITY) - this.#host.context.clock.now();
    const endsSoon = record?.status === "open" && leftMs < (definition.idleMs ?? 0);
    if (endsSoon || record === undefined) void this.#use();
  }

  /** The owner of a busy room keeps it open on itself and on the next node, so that neither has to read the replies again. */
  #keepStandby(): void {
    if (this.#replica.replyCount < STANDBY_FROM_REPLIES) return;

    const { peers, pubsub, inbox } = this.#host;
    const [owner, standby] = peers.rank(this.need());
    if (owner !== pubsub.nodeName) return;

    this.#markUsed();
    if (standby !== undefined) inbox.askToStandBy(standby, this.topic);
  }

  #use(): Promise<Reply> {
    const { ids, clock, options } = this.#host.context;
    const deadlineMs = clock.now() + options.timeoutMs;

    this.#using ??= this.call({ kind: "use", id: ids.next(), deadlineMs }).finally(() => {
      this.#using = undefined;
    });
    return this.#using;
  }

  /** Only for work that is due soon. A later tick sets the alarm for the rest. */
  #setAlarm(): void {
    const { ownAtMs, sharedAtMs } = dueWorkOf(this.record, this);
    const horizonMs = this.#host.context.clock.now() + LOOK_AHEAD_MS;

    const ownTurnAtMs = sharedAtMs > horizonMs ? sharedAtMs : turnAtMs(this.#host, this.need(), sharedAtMs);
    const atMs = Math.min(ownAtMs, ownTurnAtMs);
    this.#alarm.set(atMs > horizonMs ? undefined : atMs);
  }

  #runDueWork(): void {
    if (!this.#host.peers.haveCommonStore) return;

    this.#historySender.send(this.record?.outbox ?? []);
    this.#replica.runDueWork();
  }

  #markUsed(): void {
    this.#usedAtMs = this.#host.context.clock.monotonic();
  }
}
