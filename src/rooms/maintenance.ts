import { Refusal } from "../channels/delivery/refusal.js";
import type { RoomRoute } from "../channels/room-definition.js";
import type { Cancel } from "../shared/clock.js";
import type { Reply } from "../shared/result.js";
import { SingleFlight } from "../shared/single-flight.js";
import { dueAtOf } from "./codec.js";
import { Alarm } from "./jobs/alarm.js";
import { ROOM_LEASE_MS } from "./jobs/attempts.js";
import {
  dueWorkOf,
  findUnknownJob,
  hasSameWork,
  horizonMsOf,
  LOOK_AHEAD_MS,
  staggeredAtMs,
} from "./jobs/due-work.js";
import { MemberConnections } from "./members/member-connections.js";
import { OpenRoom } from "./open-room.js";
import { headOf, type RoomHead, type RoomRecord } from "./record.js";
import type { RoomHost } from "./room-host.js";
import { saveWorkAtMs } from "./saves/save-mark.js";

/** How long a room that nothing uses stays open on this node. */
const UNUSED_MS = 10_000;

/** The longest time for which a quiet room skips its ticks. */
const QUIET_MS_MAX = 60_000;

/** A room with this many recent replies has a standby, because another node could not read them quickly. */
const STANDBY_FROM_REPLIES = 10_000;

/** How long a timer or task can be overdue before it is reported. */
export const OVERDUE_MS = 10_000;

/** The memory of an open room without its state. */
const ROOM_BYTES = 8_000;

/** All that an open room needs although no client asks for it: its due work, its idle end, its standby, and its closing. */
export class RoomMaintenance {
  readonly room: OpenRoom;
  /** Undefined if the channel has no members. */
  readonly memberConnections: MemberConnections | undefined;
  /** When this node has last heard of the room, or asked the store; monotonic milliseconds. */
  checkedAtMs: number;
  /** Actions and other operations that any node has committed since the room was opened here. */
  operations = 0;
  /** Until this time of the wall clock, a tick would find nothing to do. Each use and each commit resets it. */
  quietUntilMs = 0;

  readonly #host: RoomHost;
  readonly #alarm: Alarm;
  #usedAtMs: number;
  /** The operation `use` that is under way. It serves all clients of this node. */
  readonly #using = new SingleFlight<Reply>();
  /** During a rest, ticks are too rare to postpone the idle end for the clients. So the end is held back until a client goes. */
  #holdsEnd = false;
  /** What the alarm was last set for, without the state. */
  #alarmRecord: RoomHead | undefined = undefined;
  #onNextAdvance: (() => void) | undefined = undefined;

  constructor(topic: string, route: RoomRoute, host: RoomHost) {
    const { clock, memory } = host.context;
    this.#host = host;
    this.#usedAtMs = clock.monotonic();
    this.checkedAtMs = this.#usedAtMs;
    memory.hold(ROOM_BYTES);

    this.room = new OpenRoom(topic, route, host, ({ record, commits }) => {
      for (const { replies, repeated } of commits)
        this.operations += replies.length - (repeated?.length ?? 0);
      this.checkedAtMs = clock.monotonic();
      this.quietUntilMs = 0;
      this.memberConnections?.follow(record);
      if (record?.status !== "open") this.#keepForClients();
      if (host.isStopping()) this.#tellSuccessors();
      if (!hasSameWork(this.#alarmRecord, record)) this.#setAlarm();
      this.#onNextAdvance?.();
    });
    this.memberConnections = route.definition.members && new MemberConnections(this.room, host);
    this.#alarm = new Alarm(clock, () => {
      if (host.peers.haveCommonStore) this.room.runDueWork();
    });
  }

  /** Whether this node must learn of every commit, also of one whose notice is lost. */
  get isWatched(): boolean {
    const { clients, tasks, isCurrent } = this.room;
    return clients.isFollowed || tasks.size > 0 || !isCurrent || this.memberConnections?.isActive === true;
  }

  /** The memory of the room, without its recent replies, which have a limit of their own. */
  get bytes(): number {
    return ROOM_BYTES + this.room.bytes;
  }

  get isBusy(): boolean {
    return this.room.isBusy || this.memberConnections?.isBusy === true;
  }

  get isInUse(): boolean {
    const { clients, isBusy, tasks, hasUnsentOutput } = this.room;
    if (clients.isFollowed || isBusy || tasks.size > 0 || hasUnsentOutput) return true;
    return this.memberConnections?.isActive === true;
  }

  get isUnused(): boolean {
    const { room } = this;
    const { clock, memory, restMs } = this.#host.context;
    if (this.isInUse) return false;

    // A write with an unknown outcome may have given this node a task, which it must find.
    const keptMs = room.isCurrent || room.record === undefined ? UNUSED_MS : ROOM_LEASE_MS;
    return clock.monotonic() - this.#usedAtMs > (memory.takesStates ? keptMs : LOOK_AHEAD_MS) + restMs();
  }

  /** Resolves when the room has its next record. It serves only the latest caller. */
  nextAdvance(): Promise<void> {
    return new Promise((resolve) => {
      this.#onNextAdvance = resolve;
    });
  }

  markUsed(): void {
    this.#usedAtMs = this.#host.context.clock.monotonic();
    this.quietUntilMs = 0;
  }

  /** Keeps the room open, and its commits coming, until the returned function is called. */
  follow(): Cancel {
    const unfollow = this.room.clients.follow();

    return () => {
      if (this.#holdsEnd) void this.postponeEnd();
      unfollow();
      this.markUsed();
      this.#host.context.unchangedRooms.offer(this.room.topic);
    };
  }

  /** Creates the room, or postpones its idle end. */
  use(): Promise<Reply> {
    const { ids, clock, options } = this.#host.context;
    const deadlineMs = clock.now() + options.timeoutMs;
    const { record } = this.room;
    const epoch = record?.status === "open" ? record.epoch : undefined;
    this.markUsed();

    return this.#using.run(() => this.room.call({ kind: "use", id: ids.next(), deadlineMs, epoch }));
  }

  /** Lets an open room stay for `idleMs` from now. If the end is near, waits for the commit, and resolves with the reason if that fails. */
  async postponeEnd(): Promise<Reply | undefined> {
    const { clock, options } = this.#host.context;
    const { record, definition } = this.room;
    if (record?.status !== "open") return undefined;

    const leftMs = this.#endAtMsOf(record) - clock.now();
    if (leftMs >= (definition.idleMs ?? 0) || record.members.length > 0) return undefined;

    const using = this.use();
    // If this commit fails, the next ticks try again.
    if (leftMs > options.timeoutMs) return undefined;

    const reply = await using;
    return reply.status === "ok" ? undefined : reply;
  }

  /** The store has this tag for the room. */
  compareTag(tag: string | undefined): void {
    const { room } = this;
    this.checkedAtMs = this.#host.context.clock.monotonic();
    if (tag !== room.record?.tag || !room.isCurrent) room.markStale();
  }

  /** The store lists the room as due at this time. */
  compareDueTime(dueAtMs: number): void {
    const { topic, record, definition } = this.room;
    const { clock, logger } = this.#host.context;

    if (record === undefined || dueAtOf(record) !== dueAtMs) {
      this.room.markStale();
      return;
    }

    const name = findUnknownJob(record, definition, clock.now() - OVERDUE_MS);
    if (name === undefined) return;
    logger.warn("timer or task without code", { topic, name, fix: "add it back to the channel" });
  }

  tick(): void {
    this.room.clients.catchUp();
    this.memberConnections?.tick();
    this.#keepForClients();
    this.#keepStandby();
    this.#setAlarm();
    this.quietUntilMs = this.#isQuiet ? this.#nextWorkAtMs() : 0;
  }

  /** Whether only the passing of time can give a tick work. The times of tasks also depend on other processes. */
  get #isQuiet(): boolean {
    const { clients, record, definition, tasks, hasUnsentOutput } = this.room;
    if (!clients.isFollowed || this.#holdsEnd || this.isBusy) return false;
    if (hasUnsentOutput || clients.areBehind) return false;
    if (tasks.size > 0 || this.room.countReplies() >= STANDBY_FROM_REPLIES) return false;

    if (record?.status !== "open") return clients.size === 0;
    if (definition.save !== undefined && saveWorkAtMs(record, this.room.writer) !== undefined) return false;
    return !record.jobs.some(({ name }) => definition.tasks.has(name));
  }

  /** When a tick must forget replies, set the alarm, or postpone the idle end. */
  #nextWorkAtMs(): number {
    const { record, definition, repliesExpireInMs } = this.room;
    const latestMs = this.#host.context.clock.now() + Math.min(repliesExpireInMs, QUIET_MS_MAX);
    if (record === undefined) return latestMs;

    const alarmAtMs = (dueAtOf(record) ?? Number.POSITIVE_INFINITY) - LOOK_AHEAD_MS;
    const postponeAtMs =
      record.members.length > 0 ? latestMs : this.#endAtMsOf(record) - (definition.idleMs ?? 0);
    return Math.min(latestMs, alarmAtMs, postponeAtMs);
  }

  /** A room from before `idleMs` was set has no end yet, and gets one with its next commit. */
  #endAtMsOf({ expiresAtMs }: RoomRecord): number {
    return expiresAtMs ?? (this.room.definition.idleMs === undefined ? Number.POSITIVE_INFINITY : 0);
  }

  close(): void {
    this.#alarm.set(undefined);
    this.memberConnections?.close();
    this.room.close();
    this.#host.context.memory.hold(-ROOM_BYTES);
    this.#host.context.unchangedRooms.offer(this.room.topic);
  }

  /** Postpones the idle end of a room with clients. If that has come too late, or the store has lost the room, it begins the next. */
  #keepForClients(): void {
    const { record, clients, hasUnsentOutput } = this.room;
    this.#holdsEnd = clients.size > 0 && record?.status === "open" && this.#host.context.restMs() > 0;
    if (clients.size === 0 || this.#holdsEnd) return;

    if (record?.status === "open") void this.postponeEnd();
    // Unsent output may close the channels.
    else if (!hasUnsentOutput) void this.#beginForClients();
  }

  /** Begins the next room. If the application forbids that, the clients join again, and learn the reason from the reply. */
  async #beginForClients(): Promise<void> {
    const { clients, definition } = this.room;
    if (definition.onlyExisting) {
      clients.dismiss("lost");
      return;
    }

    // After any other failure, the next tick tries again.
    const reply = await this.use();
    const isRefusedByApplication = reply.status !== "ok" && !(reply instanceof Refusal);
    if (isRefusedByApplication) clients.dismiss("lost");
  }

  /** The owner of a busy room keeps it open on itself and on the next node, so that neither has to read the replies again. */
  #keepStandby(): void {
    const { room } = this;
    if (room.countReplies() < STANDBY_FROM_REPLIES) return;

    const { peers, pubsub, requestMessenger } = this.#host;
    const [owner, standby] = peers.rank(room.requirements());
    if (owner !== pubsub.nodeName) return;

    this.markUsed();
    if (standby !== undefined) requestMessenger.askToOpen(standby, room.topic);
  }

  /** The store lists a handed-over task only when any node may take it, so its successor needs a message. */
  #tellSuccessors(): void {
    const { topic, record } = this.room;
    const successors = new Set(record?.jobs.flatMap(({ heir }) => heir ?? []));

    for (const successor of successors) this.#host.requestMessenger.askToOpen(successor, topic);
  }

  /** Sets the alarm only for work that is due soon. A later tick sets the alarm for the rest. */
  #setAlarm(): void {
    const { room } = this;
    this.#alarmRecord = room.record?.jobs.length ? headOf(room.record) : undefined;
    const isHeld = this.#holdsEnd && room.clients.size > 0;
    const record = isHeld && room.record ? { ...room.record, expiresAtMs: null } : room.record;
    if (record === undefined || (dueAtOf(record) === undefined && room.definition.save === undefined)) {
      this.#alarm.set(undefined);
      return;
    }

    const { ownAtMs, sharedAtMs } = dueWorkOf(record, room.writer);
    const horizonMs = horizonMsOf(this.#host.context);

    const sharedHereAtMs =
      sharedAtMs > horizonMs ? sharedAtMs : staggeredAtMs(this.#host, room.requirements(), sharedAtMs);
    const atMs = Math.min(ownAtMs, sharedHereAtMs);
    this.#alarm.set(atMs > horizonMs ? undefined : atMs);
  }
}
