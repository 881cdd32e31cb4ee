import type { AttachedChannel } from "../../channels/attachment.js";
import { asJson } from "../../channels/delivery/payload.js";
import { encodeExactPush } from "../../channels/delivery/serializer.js";
import { closeCodes } from "../../channels/protocol/close-codes.js";
import {
  REMOVED_CLOSE,
  ROOM_ENDED_CLOSE,
  roomEvents,
  VIEW_CRASHED_CLOSE,
} from "../../channels/protocol/room.js";
import type { RoomName } from "../../history/boundaries.js";
import { stop } from "../../shared/result.js";
import type { Client, Dismissal } from "../clients/clients.js";
import { nameOfRoom } from "../instances.js";

/** A joined channel, as its room sees it. */
export class ChannelClient implements Client {
  readonly member: string | undefined;
  takesDiffs: boolean;
  isRemoved = false;
  /** The channel's calls run only in the room with this epoch. */
  epoch: string;
  /** The room that the client is shown. Unlike `epoch`, it doesn't wait for a running handler. */
  room: RoomName;
  readonly #channel: AttachedChannel;
  readonly #hasNewerPeer: () => boolean;

  constructor(
    channel: AttachedChannel,
    member: string | undefined,
    epoch: string,
    hasNewerPeer: () => boolean,
  ) {
    this.member = member;
    this.takesDiffs = channel.session.takesDiffs;
    this.#channel = channel;
    this.epoch = epoch;
    this.room = nameOfRoom(epoch);
    this.#hasNewerPeer = hasNewerPeer;
  }

  get assigns(): object {
    return this.#channel.context.assigns;
  }

  get user(): string | undefined {
    return this.#channel.session.userId;
  }

  get isBehind(): boolean {
    return this.#channel.writer.isBehind;
  }

  send(event: string, payload: object): void {
    if (this.#channel.alive) sendRoomEvent(this.#channel, event, payload);
  }

  mute(): void {
    this.#channel.mute();
  }

  /** The change goes through the mailbox, because the pushes that run or wait are meant for the room before. */
  changeEpoch(epoch: string, isNewInstance: boolean): void {
    // Only `simurgh/client` holds pushes back while it is joined.
    if (isNewInstance && this.#channel.session.clientName !== undefined) this.send(roomEvents.lost, {});

    this.room = nameOfRoom(epoch);
    this.#channel.post(() => {
      this.epoch = epoch;
    });
  }

  crash(cause: unknown): void {
    this.#channel.post(() => {
      this.#channel.call?.begin("view");
      throw cause;
    });
  }

  refuse(cause: unknown): void {
    this.#channel.closeAfterCallbacks(VIEW_CRASHED_CLOSE, { kind: "crashed", error: cause });
  }

  dismiss(reason: Dismissal): void {
    this.isRemoved ||= reason === "removed";

    // `simurgh/client` must get no reply without its state. It moves at once, and retries its pushes on a newer node.
    const lacksState = reason === "outdated" || reason === "ended by newer code";
    const movesAtOnce = lacksState && this.#channel.session.clientName !== undefined && this.#hasNewerPeer();

    if (movesAtOnce) moveToAnotherNode(this.#channel);
    else if (reason === "ended" || reason === "ended by newer code")
      this.#channel.closeAfterCallbacks(ROOM_ENDED_CLOSE);
    else if (reason === "removed") this.#channel.closeAfterCallbacks(REMOVED_CLOSE);
    else if (reason === "lost") this.#channel.post(() => stop("room changed"));
    else this.#move();
  }

  #move(): void {
    this.#channel.post(() => {
      if (!this.#hasNewerPeer()) return stop("room needs a newer release");

      moveToAnotherNode(this.#channel);
      return undefined;
    });
  }
}

/** `simurgh/client` must have the server's state, also where a text ends inside an emoji. Clients in other languages would fail on that. */
export function sendRoomEvent(channel: AttachedChannel, event: string, payload: object): void {
  const { writer, session } = channel;

  if (session.clientName === undefined) writer.push(channel, event, asJson(payload));
  else writer.send(encodeExactPush(channel, event, asJson(payload)));
}

/** As in a drain: the client connects again, and the load balancer chooses its node. */
export function moveToAnotherNode({ session }: AttachedChannel): void {
  session.close(closeCodes.draining, "room needs a newer release");
}
