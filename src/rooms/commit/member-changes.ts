import { admissionOf, logDenial } from "../../channels/admission-result.js";
import { LEAVE_AFTER_MS, type RoomDefinition } from "../../channels/room-definition.js";
import { type Reply, requireSync } from "../../shared/result.js";
import { failures } from "../failures.js";
import { retryDelayMs } from "../jobs/attempts.js";
import {
  bytesOfMembers,
  connectedMember,
  hasIdentity,
  visibleOf,
  withConnection,
  withoutConnection,
} from "../members/members.js";
import type { ConnectionChange, Enter } from "../operations.js";
import type { RoomMember } from "../record.js";
import type { RoomContext } from "../room-context.js";
import { DONE } from "./output.js";
import type { WorkingCopy } from "./working-copy.js";

/** The longest further wait that a member gets after a second outage. Otherwise a daily restart would put off a long wait for ever. */
const FURTHER_WAIT_MS_MAX = 60_000;

/** The shortest step by which a leave is put off while an outage lasts. */
const POSTPONEMENT_MS_MIN = 500;

export interface MemberWriter {
  readonly definition: RoomDefinition;
  /** For how long members have been able to connect without a break. */
  uptimeMs(): number;
}

/** What one commit does to the members of its room. Whether a member enters or leaves depends only on the record, so the two alternate. */
export class MemberChanges {
  readonly #room: WorkingCopy;
  readonly #writer: MemberWriter;
  readonly #context: RoomContext;
  readonly #nowMs: number;

  constructor(room: WorkingCopy, writer: MemberWriter, context: RoomContext, nowMs: number) {
    this.#room = room;
    this.#writer = writer;
    this.#context = context;
    this.#nowMs = nowMs;
  }

  enter({ member: id, process, identity }: Enter): Reply {
    const room = this.#room;
    const known = room.members.get(id);
    if (known !== undefined) return this.#reconnect(known, process, identity);

    const bytes = Buffer.byteLength(identity);
    const newcomer = connectedMember(id, { ...JSON.parse(identity), bytes, processes: [process] });

    room.members.set(id, newcomer);
    const reply = this.#refuseIfFull() ?? this.#runEnter(newcomer);
    if (reply.status === "ok") return DONE;

    room.members.delete(id);
    return reply;
  }

  /** The member takes the assigns of its latest connection. */
  #reconnect(known: RoomMember, process: string, identity: string): Reply {
    const room = this.#room;
    const connected = withConnection(known, process);
    if (hasIdentity(known, identity)) {
      room.members.set(known.id, connected);
      return DONE;
    }

    const bytes = Buffer.byteLength(identity);
    const updated = { ...connected, info: { ...connected.info, ...JSON.parse(identity), bytes } };
    room.members.set(known.id, updated);
    if (bytes <= known.info.bytes) return DONE;

    // A member that grows must pass the same limits as a newcomer.
    const reply =
      this.#refuseIfFull() ?? room.change({ kind: "enter", member: visibleOf(updated) }, () => {});
    if (reply.status !== "ok") room.members.set(known.id, known);
    return reply;
  }

  changeConnection({ member: id, process, isConnected }: ConnectionChange): void {
    const { members } = this.#room;
    const leaveAtMs = Math.ceil(this.#nowMs + this.#context.clock.lagMsMax + this.#afterMs);

    for (const member of id === undefined ? members.values() : [members.get(id)]) {
      if (member === undefined) continue;

      members.set(
        member.id,
        isConnected ? withConnection(member, process) : withoutConnection(member, process, leaveAtMs),
      );
    }
  }

  /** The waiting time of a member is over. */
  leave(member: RoomMember): void {
    const { members } = this.#room;

    if (member.isImported) {
      members.set(member.id, { ...member, isImported: false, leaveAtMs: this.#nowMs + this.#afterMs });
      return;
    }

    const owedMs = member.postponements === 0 ? this.#afterMs : Math.min(this.#afterMs, FURTHER_WAIT_MS_MAX);
    const leftMs = Math.floor(owedMs - this.#writer.uptimeMs());
    if (leftMs > 0) {
      members.set(member.id, this.#postponed(member, Math.max(leftMs, POSTPONEMENT_MS_MIN)));
      return;
    }

    const visible = visibleOf(member);
    const reply = this.#room.change({ kind: "leave", member: visible }, (room) => room.remove(visible));
    if (reply.status === "ok") return;

    // A leave is retried without a limit: otherwise the next enter of the member would follow an enter.
    const failedLeaves = (member.failedLeaves ?? 0) + 1;
    members.set(member.id, { ...this.#postponed(member, retryDelayMs(failedLeaves)), failedLeaves });
  }

  get #afterMs(): number {
    return this.#writer.definition.members?.afterMs ?? LEAVE_AFTER_MS;
  }

  #postponed(member: RoomMember, delayMs: number): RoomMember {
    return { ...member, postponements: member.postponements + 1, leaveAtMs: this.#nowMs + delayMs };
  }

  #refuseIfFull(): Reply | undefined {
    const { membersBytesMax } = this.#context.sizeLimits;
    if (bytesOfMembers(this.#room.members.values()) <= membersBytesMax) return undefined;

    return this.#room.refuse(failures.tooManyMembers, "rooms.stateBytesMax", membersBytesMax);
  }

  #runEnter(newcomer: RoomMember): Reply {
    const enter = this.#writer.definition.members?.enter;
    const member = visibleOf(newcomer);

    return this.#room.change({ kind: "enter", member }, (room) => {
      const result = admissionOf("enter", requireSync("enter", enter?.(room, member)));
      logDenial(result, room.topic, this.#context.logger);
      return result;
    });
  }
}
