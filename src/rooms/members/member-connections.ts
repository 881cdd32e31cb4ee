import type { Cancel } from "../../shared/clock.js";
import { OK, type Reply } from "../../shared/result.js";
import { failures } from "../failures.js";
import { instanceIdOf, isAlive } from "../instances.js";
import type { ConnectionChange, Enter, Operation } from "../operations.js";
import type { RoomMember, RoomRecord } from "../record.js";
import type { RoomHost } from "../room-host.js";
import { hasIdentity, isConnectedAt, membersOf } from "./members.js";

interface TrackedRoom {
  readonly topic: string;
  readonly record: RoomRecord | undefined;
  call(operation: Operation): Promise<Reply>;
  refresh(): Promise<Reply | undefined>;
}

type Request = Omit<Enter, "id" | "deadlineMs"> | Omit<ConnectionChange, "id" | "deadlineMs">;

/**
 * Which members of a room are connected at this process. It compares its channels with each record, and corrects the record. So a lost
 * or late operation does no harm, and neither does a node that has taken this one for dead.
 */
export class MemberConnections {
  readonly #room: TrackedRoom;
  readonly #host: RoomHost;
  readonly #process: string;
  /** By member: how many of its channels are joining or joined. */
  readonly #channels = new Map<string, number>();
  /** By member. Each has one operation under way at most, so that they keep their order. */
  readonly #requests = new Map<string, Promise<Reply>>();
  /** Members whose last operation has failed, and may still commit. */
  readonly #unsettled = new Set<string>();
  /** The members of the newest record. */
  #members: readonly RoomMember[] = [];
  /** By member of that record: whether it's connected here. */
  #recorded = new Map<string, boolean>();
  #checkedEpoch: string | undefined = undefined;
  #isClosed = false;

  constructor(room: TrackedRoom, host: RoomHost) {
    this.#room = room;
    this.#host = host;
    this.#process = host.context.ids.process;
  }

  /** Whether the record may have a member at this process. */
  get isActive(): boolean {
    return this.#channels.size > 0 || this.#unsettled.size > 0 || this.isBusy;
  }

  get isBusy(): boolean {
    return this.#requests.size > 0;
  }

  /** Counts a channel of a member until the returned function is called, once. */
  hold(member: string): Cancel {
    this.#channels.set(member, (this.#channels.get(member) ?? 0) + 1);

    return () => {
      const left = (this.#channels.get(member) ?? 0) - 1;
      if (left > 0) this.#channels.set(member, left);
      else this.#channels.delete(member);

      this.#correct(member);
    };
  }

  /** Call `hold` first. Resolves with `ok` when the member is in the room of this epoch with this identity, and connected here. Never rejects. */
  async enter(member: string, identity: string, epoch: string): Promise<Reply> {
    while (this.#requests.has(member)) await this.#requests.get(member);

    if (this.#isRecorded(member, identity) && isAlive(this.#room.record, epoch)) return OK;
    // The client has gone while it waited.
    if (!this.#channels.has(member)) return failures.unavailable;

    return this.#request(member, { kind: "enter", process: this.#process, member, identity, epoch });
  }

  follow(record: RoomRecord | undefined): void {
    const members = membersOf(record);

    // The same members need no check: a channel that enters or is released corrects the record itself.
    if (members !== this.#members) {
      this.#members = members;
      this.#recorded = new Map(members.map((member) => [member.id, isConnectedAt(member, this.#process)]));
      for (const member of this.#recorded.keys()) this.#correct(member);
    }

    if (record !== undefined && record.epoch !== this.#checkedEpoch) void this.#checkOtherProcesses(record);
  }

  /** Retries the operations that have failed. That keeps the room busy, so it gets the next tick too. */
  tick(): void {
    for (const member of this.#unsettled) if (!this.#requests.has(member)) this.#report(member);
  }

  /** Disconnects the members of a process that has died. Resolves with false if that must be tried again. */
  async disconnectProcess(process: string): Promise<boolean> {
    if ((await this.#room.refresh()) !== undefined) return false;
    if (!membersOf(this.#room.record).some((member) => isConnectedAt(member, process))) return true;

    const reply = await this.#call({ kind: "connection", process, isConnected: false });
    return reply.status === "ok";
  }

  close(): void {
    this.#isClosed = true;
  }

  #isRecorded(member: string, identity: string): boolean {
    if (this.#recorded.get(member) !== true) return false;
    return membersOf(this.#room.record).some((one) => one.id === member && hasIdentity(one, identity));
  }

  #correct(member: string): void {
    if (this.#requests.has(member) || this.#unsettled.has(member)) return;

    const isConnectedHere = this.#channels.has(member);
    const isRecordWrong = this.#recorded.has(member) && this.#recorded.get(member) !== isConnectedHere;
    if (isRecordWrong) this.#report(member);
    if (!this.isActive) this.#host.roomsWithMembers.delete(this.#room.topic);
  }

  #report(member: string): void {
    const isConnected = this.#channels.has(member);
    void this.#request(member, { kind: "connection", process: this.#process, member, isConnected });
  }

  #request(member: string, request: Request): Promise<Reply> {
    const replied = this.#call(request).then((reply) => {
      const isSettled = request.kind === "enter" ? reply !== failures.unavailable : reply.status === "ok";
      if (!isSettled) this.#unsettled.add(member);
      else if (reply.status === "ok") this.#unsettled.delete(member);

      this.#requests.delete(member);
      this.#correct(member);
      return reply;
    });

    this.#requests.set(member, replied);
    return replied;
  }

  async #call(request: Request): Promise<Reply> {
    const { roomsWithMembers, context, storeHealth } = this.#host;
    const { topic, record } = this.#room;

    try {
      if (request.kind === "enter" || request.isConnected)
        await roomsWithMembers.add(topic, record?.storeEpoch ?? "");
    } catch (cause) {
      storeHealth.failed(cause);
      return failures.unavailable;
    }
    if (this.#isClosed) return failures.unavailable;

    const deadlineMs = context.clock.now() + context.options.timeoutMs;
    return this.#room.call({ ...request, id: context.ids.next(), deadlineMs });
  }

  /** A store that has gone back in time can name a process that no longer has members in the room, or has stopped long ago. */
  async #checkOtherProcesses(record: RoomRecord): Promise<void> {
    const { requestMessenger, leases, peers, storeHealth } = this.#host;
    const processes = new Set(membersOf(record).flatMap(({ info }) => info.processes));
    const mayHaveGoneBack = record.epoch !== instanceIdOf(record.epoch);

    this.#checkedEpoch = record.epoch;
    processes.delete(this.#process);

    try {
      for (const process of processes) {
        const node = peers.nodeOf(process);
        if (node !== undefined && mayHaveGoneBack) requestMessenger.askToOpen(node, this.#room.topic);

        const isGone = node === undefined && (await leases.read(process)) === undefined;
        if (isGone && !(await this.disconnectProcess(process))) this.#checkedEpoch = undefined;
      }
    } catch (cause) {
      this.#checkedEpoch = undefined;
      storeHealth.failed(cause);
    }
  }
}
