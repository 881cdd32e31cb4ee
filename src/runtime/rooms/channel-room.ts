import type { Cancel } from "../../contracts/clock.js";
import { closeCodes } from "../../core/protocol/close-codes.js";
import type { Message } from "../../core/protocol/message.js";
import { roomEvents } from "../../core/protocol/room.js";
import { Refusal } from "../delivery/refusal.js";
import { OK, Reply, stop } from "../result.js";
import { ActionRunner } from "../session/action-runner.js";
import type { AttachedChannel, ChannelAttachment } from "../session/attachment.js";
import type { Call } from "../session/call.js";
import type { Member } from "./clients/members.js";
import { isNewerThanCode } from "./commit/state.js";
import { failures } from "./failures.js";
import type { ActionRequest, EncodedAction, NodeRooms } from "./node-rooms.js";
import type { OpenRoom } from "./open-room.js";
import { twoDefinitions } from "./room-routes.js";
import { WaitingPushes } from "./waiting-pushes.js";

/**
 * `store unavailable` for an action that cannot have counted ahead of the client's earlier actions with this reply. Only then may
 * `simurgh/client` repeat those. An action that arrives just after their replies runs, and can count although the store does not answer.
 */
const UNAVAILABLE_IN_ORDER = new Refusal(failures.timeout.response.reason, { in_order: true });

/** An action that a client has pushed, until its reply. */
interface PushedAction {
  readonly action: EncodedAction;
  readonly resolve: (reply: Reply) => void;
}

/** Connects a channel with state to its room. */
export class ChannelRoom extends ActionRunner implements ChannelAttachment {
  readonly #rooms: NodeRooms;
  readonly #waiting: WaitingPushes;
  /** Undefined until the join has opened the room. */
  #room: OpenRoom | undefined = undefined;
  #unfollow: Cancel | undefined = undefined;
  #member: ChannelMember | undefined = undefined;
  /** The actions that the running handler has called, in order. */
  #called: { readonly by: Call; readonly names: string[] } | undefined = undefined;
  #admitting: Promise<Reply | undefined> | undefined = undefined;
  /** Defined while `callInOrder` collects actions. */
  #collected: PushedAction[] | undefined = undefined;

  constructor(rooms: NodeRooms) {
    super();
    this.#rooms = rooms;
    this.#waiting = new WaitingPushes(rooms.memory);
  }

  /** Makes sure that the room exists, and that `members` has a state that is as new as any that the client can have seen. */
  async prepareJoin(channel: AttachedChannel): Promise<Reply | undefined> {
    const upkeep = this.#rooms.open(channel.topic);
    if (upkeep instanceof Reply) return upkeep;

    const { room } = upkeep;
    if (room.definition !== channel.callbacks.room) throw twoDefinitions(channel.topic);
    this.#room = room;
    this.#unfollow = upkeep.follow();

    await this.#rooms.openHistory(channel.topic);
    const refusal = await this.#admit(channel, room);
    if (refusal !== undefined) return refusal;

    if (isNewerThanCode(room.record, room.definition)) {
      if (this.#rooms.hasNewerPeer(room)) moveToAnotherNode(channel);
      return failures.outdatedNode;
    }

    const reply = room.record?.status === "open" ? OK : await upkeep.use();
    if (reply.status !== "ok") return reply;

    await room.members.prepareToAdd();
    return undefined;
  }

  /** Reads the room. If it does not exist, this client is about to begin it. Resolves with the refusal, if there is one. */
  async #admit({ session }: AttachedChannel, room: OpenRoom): Promise<Reply | undefined> {
    const failure = await room.refresh();
    if (failure !== undefined || room.record?.status === "open") return failure;

    return this.#rooms.clientLimits.admitNewRoom(session);
  }

  onJoined(channel: AttachedChannel): void {
    const room = this.#room;
    if (room === undefined || channel.session.ended) return;

    channel.session.watchLag();
    this.#member = new ChannelMember(channel, () => this.#rooms.hasNewerPeer(room));
    if (room.members.hasState) room.members.add(this.#member);
    // The room has ended or changed since the join has read it. The client joins again.
    else channel.post(() => stop("room changed"));
  }

  consume(channel: AttachedChannel, { event, ref }: Message): boolean {
    if (event !== roomEvents.wantDiffs || this.#member === undefined) return false;

    this.#member.takesDiffs = true;
    if (ref !== null) channel.writer.reply(channel, ref, OK);
    return true;
  }

  holdPush(push: Message, frame: string | Uint8Array): Reply | undefined {
    return this.#waiting.add(push, frame) ? undefined : failures.busy;
  }

  releasePush(push: Message): void {
    this.#waiting.delete(push);
  }

  releasePushes(): void {
    this.#waiting.clear();
  }

  callAction(channel: AttachedChannel, name: string, payload: unknown): Promise<Reply> {
    const collected = this.#collected;
    if (collected === undefined) return this.#callAlone(channel, name, payload);

    const { clientLimits } = this.#rooms;
    const refusal = clientLimits.admitAction(channel.session) ?? clientLimits.admitPayload(payload);
    const action = refusal ?? this.#rooms.encode(this.#requestOf(channel, name, payload));
    if (action instanceof Reply) return Promise.resolve(action);
    return new Promise((resolve) => collected.push({ action, resolve }));
  }

  callInOrder(channel: AttachedChannel, callActions: () => void): Promise<Reply | undefined> {
    const collected: PushedAction[] = [];

    this.#collected = collected;
    callActions();
    this.#collected = undefined;

    return this.#sendInGroups(channel, collected);
  }

  onEnd(): void {
    if (this.#member !== undefined) this.#room?.members.remove(this.#member);
    this.#unfollow?.();
  }

  async #callAlone(channel: AttachedChannel, name: string, payload: unknown): Promise<Reply> {
    const request = this.#requestOf(channel, name, payload);
    const refusal =
      this.#rooms.clientLimits.admitAction(channel.session) ??
      (this.#member === undefined ? await this.#admitFromJoin(channel) : undefined);

    return refusal ?? this.#forClient(channel, await this.#rooms.call(channel.topic, request));
  }

  /** A call in `join` can begin the room. Several calls share one check, and keep their order. */
  #admitFromJoin(channel: AttachedChannel): Promise<Reply | undefined> {
    const upkeep = this.#rooms.open(channel.topic);
    if (upkeep instanceof Reply) return Promise.resolve(upkeep);

    this.#admitting ??= this.#admit(channel, upkeep.room).finally(() => {
      this.#admitting = undefined;
    });
    return this.#admitting;
  }

  /** Counts a reply for the client's limit, and brings the client up to date first. */
  #forClient(channel: AttachedChannel, reply: Reply): Reply {
    this.#rooms.clientLimits.countReply(channel.session, reply);
    if (this.#member !== undefined) this.#room?.members.catchUpWith(this.#member);

    return withResponse(channel, reply);
  }

  /** Only one group is under way at a time, because a message between nodes can be lost while the next one arrives. */
  async #sendInGroups(channel: AttachedChannel, unanswered: PushedAction[]): Promise<Reply | undefined> {
    // Set from the first `store unavailable` on.
    let laterReply: Reply | undefined;

    while (unanswered.length > 0 && laterReply === undefined) {
      const actions = unanswered.map(({ action }) => action);

      for (const replied of this.#rooms.callGroup(channel.topic, actions)) {
        const reply = await replied;
        const isUnavailable = reply === failures.timeout;

        unanswered.shift()?.resolve(isUnavailable ? (laterReply ?? reply) : this.#forClient(channel, reply));
        if (isUnavailable)
          laterReply = channel.session.clientName === undefined ? reply : UNAVAILABLE_IN_ORDER;
      }
    }

    if (laterReply !== undefined) for (const { resolve } of unanswered) resolve(laterReply);
    return laterReply;
  }

  #requestOf(channel: AttachedChannel, name: string, payload: unknown): ActionRequest {
    // While `join` runs, the room may not exist yet.
    const from = this.#member === undefined ? "server" : "channel";
    return { id: this.#idOf(channel, name), name, payload, assigns: channel.context.assigns, from };
  }

  /** A handler that runs again for a repeated push gives its calls the same ids. */
  #idOf({ call, pushKey }: AttachedChannel, name: string): string | undefined {
    if (call === undefined || pushKey === undefined) return undefined;

    if (this.#called?.by !== call) this.#called = { by: call, names: [] };
    const earlierCalls = this.#called.names.filter((called) => called === name).length;
    this.#called.names.push(name);
    return `push:${pushKey}/${earlierCalls}/${name}`;
  }
}

class ChannelMember implements Member {
  takesDiffs = false;
  readonly #channel: AttachedChannel;
  readonly #hasNewerPeer: () => boolean;

  constructor(channel: AttachedChannel, hasNewerPeer: () => boolean) {
    this.#channel = channel;
    this.#hasNewerPeer = hasNewerPeer;
  }

  get assigns(): object {
    return this.#channel.context.assigns;
  }

  get isBehind(): boolean {
    return this.#channel.writer.isBehind;
  }

  send(event: string, payload: object): void {
    this.#channel.push(event, payload);
  }

  crash(cause: unknown): void {
    this.#channel.post(() => {
      throw cause;
    });
  }

  /** Through the mailbox, so that the action that has ended the room gets its reply first. */
  close(): void {
    this.#channel.post(() => stop());
  }

  move(): void {
    this.#channel.post(() => {
      if (!this.#hasNewerPeer()) return stop("room needs a newer release");

      moveToAnotherNode(this.#channel);
      return undefined;
    });
  }
}

/** Phoenix clients expect a response in each reply. */
function withResponse({ session }: AttachedChannel, reply: Reply): Reply {
  const lacksResponse = reply.status === "ok" && reply.response === undefined;
  return lacksResponse && session.clientName === undefined ? OK : reply;
}

/** As in a drain: the client connects again, and the load balancer chooses its node. */
function moveToAnotherNode({ session }: AttachedChannel): void {
  session.close(closeCodes.draining, "room needs a newer release");
}
