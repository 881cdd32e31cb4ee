import { afterBoundary, endingOfBoundary, type RoomName, untilEnd } from "./boundaries.js";
import type { Resumed } from "./log/replay.js";
import { ENDED_ROOM, roomOf } from "./room-label.js";

/** For each topic. A message is late by seconds, so only the latest rooms matter. */
const NAMES_MAX = 256;

/** What this node knows of a topic's room from its record. */
export interface CurrentRoom {
  /** The room that this node's clients are in. */
  readonly instance: string | undefined;
  /** The latest rooms that have ended before that one. */
  readonly predecessors: readonly string[] | undefined;
}

interface Context {
  /** Undefined if this node doesn't have the topic open. */
  messagesOf(topic: string): readonly Message[] | undefined;
  roomOf(topic: string): CurrentRoom | undefined;
  isKept(message: Message): boolean;
}

interface Message {
  readonly id: string;
}

/** What one reader may see of a topic. */
export interface View {
  isShown(message: Message): boolean;
  /** Removes what lies beyond the boundaries of the reader's room. */
  cut(read: Resumed): Resumed;
  /** Whether `cut` can remove something from messages that are all shown. */
  readonly isOver: boolean;
}

/** The rooms that have ended in the topics that this node has open, and what that hides. */
export class EndedInstances {
  readonly #context: Context;
  /** The instances and epochs that boundaries have named. Topics without rooms are never loaded. */
  readonly #names = new Map<string, Set<string>>();

  constructor(context: Context) {
    this.#context = context;
  }

  /** From now on, the topic's boundaries are remembered even if the history drops them. The node MUST have its messages. */
  load(topic: string): void {
    const messages = this.#names.has(topic) ? undefined : this.#context.messagesOf(topic);
    if (messages === undefined) return;

    this.#names.set(topic, new Set());
    for (const { id } of messages) this.note(topic, id);
  }

  /** Call it for each new message. */
  note(topic: string, id: string): void {
    const ending = endingOfBoundary(id);
    const names = ending && this.#names.get(topic);
    if (ending === undefined || names === undefined) return;

    names.add(ending.instance).add(ending.epoch);
    for (const oldest of names) if (names.size > NAMES_MAX) names.delete(oldest);
  }

  close(topic: string): void {
    this.#names.delete(topic);
  }

  /** Whether a channel has broadcast this message in a room that has ended. */
  isOfEndedRoom(topic: string, id: string): boolean {
    const room = roomOf(id);
    return room === ENDED_ROOM || (room !== undefined && this.#hasEnded(topic, room));
  }

  /** `reader` is undefined for a user of the HTTP API, who reads the latest room. */
  viewOf(topic: string, reader: RoomName | undefined): View {
    const { isKept } = this.#context;
    const isOwn = (id: string) => reader !== undefined && roomOf(id) === reader.instance;
    // No client has missed what a channel broadcast although it knew that its room had ended.
    const wasForClients = (message: Message) => isKept(message) && roomOf(message.id) !== ENDED_ROOM;

    // The history can know of the end before the room does. A restored room has another epoch.
    const isOver =
      reader !== undefined && (this.#isNamed(topic, reader.epoch) || this.#hasEnded(topic, reader.instance));

    return {
      isShown: (message) => isKept(message) && (isOwn(message.id) || !this.isOfEndedRoom(topic, message.id)),
      cut: (read) => afterBoundary(isOver ? untilEnd(read, reader.instance) : read, wasForClients),
      isOver,
    };
  }

  #hasEnded(topic: string, instance: string): boolean {
    const current = this.#context.roomOf(topic);
    // Its own clients may still be here, and a restore can bring the room back.
    if (instance === current?.instance) return false;

    return current?.predecessors?.includes(instance) === true || this.#isNamed(topic, instance);
  }

  #isNamed(topic: string, name: string): boolean {
    this.load(topic);
    return this.#names.get(topic)?.has(name) === true;
  }
}
