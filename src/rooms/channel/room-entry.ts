import type { AttachedChannel } from "../../channels/attachment.js";
import { pushKeyOf } from "../../channels/client-identity.js";
import type { Payload } from "../../channels/delivery/broadcast.js";
import { Refusal } from "../../channels/delivery/refusal.js";
import { pushIdOf } from "../../channels/protocol/push-ref.js";
import { type KnownBlocks, REJOIN_PARAM, type RoomRejoin, roomEvents } from "../../channels/protocol/room.js";
import type { Cancel } from "../../shared/clock.js";
import { OK, Reply } from "../../shared/result.js";
import { SingleFlight } from "../../shared/single-flight.js";
import { failures } from "../failures.js";
import { isAlive } from "../instances.js";
import type { RoomMaintenance } from "../maintenance.js";
import { IDENTITY_BYTES_MAX, identityOf, memberIdOf } from "../members/identity.js";
import type { NodeRooms } from "../node-rooms.js";
import type { OpenRoom } from "../open-room.js";
import { idOfPushedCall } from "../operations.js";
import { twoDefinitions } from "../room-routes.js";
import { isNewerThanCode } from "../state/state.js";
import type { EndedRoom } from "../storage/ended-rooms.js";
import { moveToAnotherNode, sendRoomEvent } from "./channel-client.js";
import { takeRejoin } from "./rejoin-param.js";

const INVALID_REJOIN = new Refusal("invalid payload", {
  issues: [{ message: "expected { epoch }, with the epoch of the last room_state", path: [REJOIN_PARAM] }],
});

/** The room has ended during the join. The next join learns how the room has ended, or enters the next room. */
const ROOM_CHANGED = new Refusal("room changed", { retry_after_ms: 1 });

/** No room has this epoch, so an action with it never runs. */
const NO_EPOCH = "";

type Rejoin = Omit<RoomRejoin, "pushes" | "blocks">;
type UnansweredPushes = NonNullable<RoomRejoin["pushes"]>;

/** What has become of the room that a client was in before this join. */
type RejoinOutcome =
  | { readonly kind: "none" | "invalid" }
  /** `alive`: as far as the join knows yet. `gone`: the client goes on in the next room. */
  | { readonly kind: "alive" | "gone"; readonly rejoin: Rejoin }
  | { readonly kind: "ended"; readonly rejoin: Rejoin; readonly ended: EndedRoom };

/** The join of a channel with state: which of the topic's rooms the client enters, if any. */
export class RoomEntry {
  /** Undefined until `prepare`. */
  room: OpenRoom | undefined = undefined;
  readonly #rooms: NodeRooms;
  #outcome: RejoinOutcome = { kind: "none" };
  /** Empty from `prepare` on: the client chooses their size, and this object lives as long as the channel. */
  #unanswered: UnansweredPushes = [];
  /** Undefined after `takeBlocks`, for the same reason. */
  #blocks: KnownBlocks | undefined = undefined;
  #unfollow: Cancel | undefined = undefined;
  #member: string | undefined = undefined;
  #releaseMember: Cancel | undefined = undefined;
  /** Undefined until the first call in `join`, which most channels never make. */
  #admitting: SingleFlight<Reply | undefined> | undefined = undefined;

  constructor(rooms: NodeRooms) {
    this.#rooms = rooms;
  }

  /** Set if the join is meant only for the room of this epoch. */
  get epoch(): string | undefined {
    const outcome = this.#outcome;
    return outcome.kind === "alive" || outcome.kind === "ended" ? outcome.rejoin.epoch : undefined;
  }

  /** The id of the channel's member. Undefined if the channel has no members. */
  memberOf(channel: AttachedChannel): string | undefined {
    if (channel.callbacks.room?.members !== undefined)
      this.#member ??= memberIdOf(channel, this.#rooms.context.ids);
    return this.#member;
  }

  takeParams(given: Payload): Payload {
    const { rejoin, params } = takeRejoin(given);

    if (rejoin === "invalid") {
      this.#outcome = { kind: "invalid" };
    } else if (rejoin !== undefined) {
      this.#outcome = { kind: "alive", rejoin: { epoch: rejoin.epoch, anew: rejoin.anew } };
      this.#unanswered = rejoin.pushes;
      this.#blocks = rejoin.blocks;
    }
    return params;
  }

  /** What the client has of an earlier state. */
  takeBlocks(): KnownBlocks | undefined {
    const blocks = this.#blocks;
    this.#blocks = undefined;
    return blocks;
  }

  /** A call in `join` can begin the room. Several calls share one check, and keep their order. */
  admitCall(channel: AttachedChannel): Promise<Reply | undefined> {
    const maintenance = this.#rooms.open(channel.topic);
    if (maintenance instanceof Reply) return Promise.resolve(maintenance);

    this.#admitting ??= new SingleFlight();
    return this.#admitting.run(() => this.#admit(channel, maintenance));
  }

  /** Makes sure that the room exists, and that `clients` has a state that is as new as any that the client can have seen. */
  async prepare(channel: AttachedChannel): Promise<Reply | undefined> {
    const pushes = this.#unanswered;
    this.#unanswered = [];

    const { session, topic } = channel;
    const maintenance = this.#rooms.clientLimits.admitToRoom(session, topic) ?? this.#rooms.open(topic);
    if (maintenance instanceof Reply) return maintenance;

    const { room } = maintenance;
    if (room.definition !== channel.callbacks.room) throw twoDefinitions(channel.topic);
    this.room = room;
    this.#unfollow = maintenance.follow();

    await this.#rooms.openHistory(channel.topic);
    const refusal =
      (await this.#admit(channel, maintenance)) ?? (await this.#sendOutcome(channel, room, pushes));
    if (refusal !== undefined) return refusal;

    if (isNewerThanCode(room.record, room.definition)) {
      if (!this.#rooms.hasNewerPeer(room)) return room.refuseAsOutdated();

      moveToAnotherNode(channel);
      return failures.outdatedNode;
    }

    const beginsRoom = room.record?.status !== "open" && this.epoch === undefined;
    const reply = beginsRoom ? await maintenance.use() : OK;
    if (reply.status !== "ok") return reply;

    const enterRefusal = await this.#enter(channel, maintenance);
    if (enterRefusal !== undefined) return enterRefusal;

    if (!(await room.hasBoundaries())) return failures.historyUnavailable;
    await room.clients.prepareToAdd();
    if (this.#outcome.kind !== "alive") return undefined;

    // The room may have ended while the join waited for the pacer.
    return (await this.#findOutcome(room)) ?? this.#sendOutcome(channel, room, pushes);
  }

  close(): void {
    this.#releaseMember?.();
    this.#unfollow?.();
  }

  /** Makes the client a member, if the channel has members. Resolves with the refusal, if there is one. */
  async #enter(
    channel: AttachedChannel,
    { memberConnections, room }: RoomMaintenance,
  ): Promise<Reply | undefined> {
    const member = this.memberOf(channel);
    if (memberConnections === undefined || member === undefined || !channel.alive) return undefined;

    const { clientLimits, context } = this.#rooms;
    const { session, topic } = channel;
    const refusal = session.joinRefusal(topic) ?? clientLimits.admitAction(session);
    if (refusal !== undefined) return refusal;

    const identity = identityOf(channel);
    if (Buffer.byteLength(identity) > IDENTITY_BYTES_MAX) {
      context.logger.warn("room refused a client", {
        topic,
        limit: "bytes of a member's assigns",
        max: IDENTITY_BYTES_MAX,
        fix: "keep less data in the assigns",
      });
      return failures.assignsTooLarge;
    }

    const epoch = this.epoch ?? room.record?.epoch ?? NO_EPOCH;
    this.#releaseMember = memberConnections.hold(member);
    const reply = await memberConnections.enter(member, identity, epoch);
    clientLimits.countReply(session, reply);

    if (reply.status === "ok") {
      // From now on, the client belongs to this room, even if that ends before the reply to the join.
      this.#outcome = { kind: "alive", rejoin: { epoch } };
      return undefined;
    }

    const hasEnded = reply instanceof Refusal && reply.code === failures.ended.code;
    return hasEnded ? ROOM_CHANGED : reply;
  }

  /** Reads the room. If it does not exist, this client may be about to begin it. Resolves with the refusal, if there is one. */
  async #admit(
    { session, topic }: AttachedChannel,
    maintenance: RoomMaintenance,
  ): Promise<Reply | undefined> {
    if (this.#outcome.kind === "invalid") return INVALID_REJOIN;

    const { room } = maintenance;
    const failure =
      (await room.refresh()) ??
      // Checked again after the read: other joins of this client may have read large rooms meanwhile.
      this.#rooms.clientLimits.admitToRoom(session, topic) ??
      (await maintenance.postponeEnd()) ??
      (await this.#findOutcome(room));
    if (failure !== undefined || room.record?.status === "open" || this.epoch !== undefined) return failure;

    return room.definition.onlyExisting ? failures.notFound : this.#rooms.clientLimits.admitNewRoom(session);
  }

  async #findOutcome(room: OpenRoom): Promise<Reply | undefined> {
    if (this.#outcome.kind !== "alive") return undefined;

    const { rejoin } = this.#outcome;
    if (isAlive(room.record, rejoin.epoch)) return undefined;

    const ended = rejoin.anew ? undefined : await room.findEnded(rejoin.epoch);
    if (ended instanceof Reply) return ended;

    this.#outcome = ended === undefined ? { kind: "gone", rejoin } : { kind: "ended", rejoin, ended };
    return undefined;
  }

  /**
   * Tells the client that its earlier room has ended or is gone. This precedes the reply to the join, upon which clients send their waiting
   * pushes. Resolves with the refusal, if there is one.
   */
  async #sendOutcome(
    channel: AttachedChannel,
    room: OpenRoom,
    pushes: UnansweredPushes,
  ): Promise<Reply | undefined> {
    const outcome = this.#outcome;
    if (outcome.kind !== "gone" && outcome.kind !== "ended") return undefined;

    const { topic, writer, context } = channel;
    const replies = await Promise.all(
      pushes.map(async ([ref, event]) => {
        return { ref, reply: await this.#firstReplyTo(channel, ref, event) };
      }),
    );
    if (replies.some(({ reply }) => reply === failures.unavailable)) return failures.unavailable;

    const last = outcome.kind === "ended" ? outcome.ended.last : undefined;
    // A refused join gets no messages of the history.
    const recovered = channel.callbacks.history === undefined;
    const client = { assigns: context.assigns, member: this.memberOf(channel), user: channel.session.userId };
    const lastState = last && (await room.clients.lastStateFor(client, last, recovered));

    const denial = channel.session.joinRefusal(topic);
    if (denial !== undefined) return denial;

    if (lastState !== undefined) sendRoomEvent(channel, roomEvents.state, lastState);
    for (const { ref, reply } of replies) writer.reply(channel, ref, reply);
    if (outcome.kind === "ended") return failures.ended;

    writer.push(channel, roomEvents.lost, {});
    return undefined;
  }

  /** The action cannot run any more, so it needs no payload. If it has committed, this retry gets the first reply. */
  async #firstReplyTo(channel: AttachedChannel, ref: string, event: string): Promise<Reply> {
    const { topic, client, session, callbacks } = channel;
    const { clientLimits } = this.#rooms;
    const pushId = pushIdOf(ref);
    if (pushId === undefined || callbacks.room?.actions.get(event)?.isPublic !== true) return failures.ended;

    const denial = session.pushRefusal(topic, event);
    if (denial !== undefined) return denial;
    if (clientLimits.admitAction(session) !== undefined) return failures.ended;

    const pushKey = pushKeyOf(client, pushId, { joinRef: null, ref, topic, event, payload: null });
    const id = idOfPushedCall(pushKey, event, 0);
    const reply = await this.#rooms.call(topic, {
      id,
      name: event,
      payload: {},
      assigns: {},
      epoch: NO_EPOCH,
    });

    clientLimits.countReply(session, reply);
    return reply;
  }
}
