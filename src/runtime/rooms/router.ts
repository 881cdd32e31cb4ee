import type { Dispatcher } from "./calls.js";
import { isForwardable, type Operation } from "./operations.js";
import type { Need } from "./peers.js";
import type { RoomHost } from "./room-host.js";

/** The room whose operations are routed. */
export interface RoutedRoom {
  readonly topic: string;
  /** Resolves when this node has read the room once, and the other nodes know that it listens. */
  readonly hearsCommits: Promise<unknown>;
  need(actions?: readonly string[]): Need;
  /** Commits an operation on this node. */
  submit(operation: Operation): void;
}

/** Chooses the node that commits a group of operations, and sends the group there. */
export class Router implements Dispatcher {
  readonly #room: RoutedRoom;
  readonly #host: RoomHost;

  constructor(room: RoutedRoom, host: RoomHost) {
    this.#room = room;
    this.#host = host;
  }

  get takesGroups(): boolean {
    return !this.#host.peers.hasOldNodes;
  }

  dispatch(operations: readonly Operation[]): string | undefined {
    const [owner] = this.#writersOf(operations);
    if (owner !== undefined) this.#sendTo(owner, operations);
    return owner;
  }

  redispatch(operations: readonly Operation[], silent: string, timeouts: number): string {
    const { peers, pubsub } = this.#host;
    peers.suspect(silent);

    // The next node in line comes first: it is the standby of a busy room, and all callers choose the same one.
    const writers = this.#writersOf(operations);
    const next = writers.find((node) => node !== silent) ?? silent;

    // If that one is silent too, as in a split, this node commits the operations itself, unless its code is too old.
    // While it is still reading the replies for that, another node gets a further chance.
    const commitsItself = timeouts > 1 && silent !== pubsub.nodeName && writers.includes(pubsub.nodeName);
    const writer = commitsItself ? pubsub.nodeName : next;

    this.#sendTo(writer, operations);
    return writer;
  }

  #writersOf(operations: readonly Operation[]): string[] {
    const { peers, pubsub } = this.#host;
    if (!operations.every(isForwardable)) return [pubsub.nodeName];

    const actions = operations.filter((operation) => operation.kind === "action");
    return peers.rank(this.#room.need(actions.map(({ name }) => name)));
  }

  #sendTo(node: string, operations: readonly Operation[]): void {
    const { inbox, pubsub } = this.#host;
    const room = this.#room;

    if (node === pubsub.nodeName || !operations.every(isForwardable)) {
      for (const operation of operations) room.submit(operation);
      return;
    }

    // The reply comes with a commit, which this node must not miss.
    void room.hearsCommits.then(() => inbox.send(node, room.topic, operations));
  }
}
