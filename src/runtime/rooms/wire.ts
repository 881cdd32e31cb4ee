/** What nodes tell each other about rooms. All of it only saves time: a node that misses a message finds the same in the store. */

import type { Logger } from "../../contracts/logger.js";
import type { Broadcast } from "../delivery/broadcast.js";
import type { PubSub, Subscriber } from "../delivery/pubsub.js";
import { stackOf } from "../errors.js";
import type { Forwardable } from "./operations.js";
import type { Notice } from "./replica.js";

const commitsTopic = (room: string): string => `phx_room:${room}`;
const inboxTopic = (node: string): string => `phx_rooms:${node}`;

export interface CommitListener {
  hear(notice: Notice): void;
  /** There is a commit that only the store can tell. */
  doubt(): void;
}

/** The commits of one room, between the nodes that have it open. */
export class CommitLink implements Subscriber {
  /** Settles when the other nodes know that this one listens. Undefined if they know it at once. */
  readonly announced: Promise<void> | undefined;
  readonly #pubsub: PubSub;
  readonly #topic: string;
  readonly #listener: CommitListener;

  constructor(pubsub: PubSub, room: string, listener: CommitListener) {
    this.#pubsub = pubsub;
    this.#topic = commitsTopic(room);
    this.#listener = listener;
    this.announced = pubsub.subscribe(this.#topic, this);
  }

  publish(notice: Notice): void {
    try {
      this.#pubsub.broadcast(this.#topic, "commit", notice, this);
    } catch {
      // The notice is too large for the engine.
      this.#pubsub.broadcast(this.#topic, "changed", {}, this);
    }
  }

  receive({ event, payload }: Broadcast): void {
    // Only nodes can publish on this topic. A later format of notices gets another event.
    if (event === "commit") this.#listener.hear(payload as unknown as Notice);
    else this.#listener.doubt();
  }

  close(): void {
    this.#pubsub.unsubscribe(this.#topic, this);
  }
}

export interface InboxListener {
  onOperation(room: string, operation: Forwardable): void;
  /** This node is next in line for a busy room. */
  onStandby(room: string): void;
}

interface InboxPayload {
  readonly room: string;
  /** Only in the events `action` and `use`. */
  readonly operation: Forwardable;
  /** Only in the event `group`. */
  readonly operations: readonly Forwardable[];
}

/** What nodes ask of one other node: to commit operations, or to stand by. */
export class Inbox implements Subscriber {
  readonly #pubsub: PubSub;
  readonly #logger: Logger;
  readonly #listener: InboxListener;

  constructor(pubsub: PubSub, logger: Logger, listener: InboxListener) {
    this.#pubsub = pubsub;
    this.#logger = logger;
    this.#listener = listener;
  }

  async open(): Promise<void> {
    await this.#pubsub.subscribe(inboxTopic(this.#pubsub.nodeName), this);
  }

  /** The operations arrive in order, and all or none. If they do not arrive, their node sends them elsewhere after a while. */
  send(node: string, room: string, operations: readonly Forwardable[]): void {
    const [operation] = operations;
    const isAlone = operation !== undefined && operations.length === 1;

    try {
      // Nodes of 0.3.0 understand only the first form.
      if (isAlone) this.#pubsub.broadcast(inboxTopic(node), operation.kind, { room, operation });
      else this.#pubsub.broadcast(inboxTopic(node), "group", { room, operations });
    } catch (cause) {
      this.#logger.warn("action not sent to the owner of its room", { topic: room, error: stackOf(cause) });
    }
  }

  askToStandBy(node: string, room: string): void {
    this.#pubsub.broadcast(inboxTopic(node), "standby", { room });
  }

  receive({ event, payload }: Broadcast): void {
    // Only nodes can publish on this topic. A later kind of request gets another event.
    const { room, operation, operations } = payload as unknown as InboxPayload;

    if (event === "action" || event === "use") this.#passOn(room, [operation]);
    else if (event === "group") this.#passOn(room, operations);
    else if (event === "standby") this.#pubsub.afterDispatch(() => this.#listener.onStandby(room));
  }

  #passOn(room: string, operations: readonly Forwardable[]): void {
    this.#pubsub.afterDispatch(() => {
      for (const operation of operations) this.#listener.onOperation(room, operation);
    });
  }

  close(): void {
    this.#pubsub.unsubscribe(inboxTopic(this.#pubsub.nodeName), this);
  }
}
