import type { RoomDefinition } from "../channels/room-definition.js";
import type { Reply } from "../shared/result.js";
import type { Silence } from "./cluster/calls.js";
import { capabilitiesFor, type Requirements } from "./cluster/peers.js";
import type { CommitMessenger } from "./cluster/wire.js";
import { failures } from "./failures.js";
import { isForwardable, type Operation } from "./operations.js";
import type { Replica } from "./replica.js";
import type { RoomHost } from "./room-host.js";

interface RoutedRoom {
  readonly topic: string;
  readonly definition: RoomDefinition;
  requirements(capabilities: readonly string[]): Requirements;
  submit(operations: readonly Operation[]): boolean;
}

/** Sends operations to the owner of a room, which may be this node. If no reply comes, `Calls` retries, and the next node is chosen. */
export class Router {
  readonly #room: RoutedRoom;
  readonly #replica: Replica;
  readonly #messenger: CommitMessenger;
  readonly #host: RoomHost;

  constructor(room: RoutedRoom, replica: Replica, messenger: CommitMessenger, host: RoomHost) {
    this.#room = room;
    this.#replica = replica;
    this.#messenger = messenger;
    this.#host = host;
  }

  /** Returns the name of the node that gets the operations, or their reply if none takes them. */
  send(operations: readonly Operation[], silence: Silence | undefined): string | Reply {
    const { peers, requestMessenger, pubsub } = this.#host;
    const submitHere = () => (this.#room.submit(operations) ? pubsub.nodeName : failures.busy);
    if (!operations.every(isForwardable)) return submitHere();

    const owner = peers.chooseWriter(this.#room.requirements(capabilitiesFor(operations)), silence);
    if (owner === undefined) return this.refuseAsOutdated();
    if (owner === pubsub.nodeName) return submitHere();

    // The reply comes with a commit, which this node must not miss.
    const send = (): void => requestMessenger.send(owner, this.#room.topic, operations);
    if (this.#replica.hasBeenRead && this.#messenger.isSubscribed) send();
    else void Promise.all([this.#replica.readers.first, this.#messenger.subscribed]).then(send);
    return owner;
  }

  /** The reply if no linked node has the code for the stored state. */
  refuseAsOutdated(): Reply {
    this.#host.context.logger.error("room needs a newer release", {
      topic: this.#room.topic,
      storedVersion: this.#replica.record?.stateVersion,
      version: this.#room.definition.stateVersion,
      fix: "deploy code with the stored state version, or with a higher one whose migrate converts it back",
    });
    return failures.outdatedNode;
  }
}
