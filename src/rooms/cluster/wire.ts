/** What nodes tell each other about rooms. All of it only saves time: a node that misses a message finds the same in the store. */

import type { Broadcast } from "../../channels/delivery/broadcast.js";
import type { PubSub, Subscriber } from "../../channels/delivery/pubsub.js";
import { stackOf } from "../../shared/errors.js";
import { isDense } from "../../shared/json-in-steps.js";
import type { Logger } from "../../shared/logger.js";
import { type Encoded, encode } from "../codec.js";
import type { Forwardable } from "../operations.js";
import {
  type Commit,
  headOf,
  type RoomHead,
  type RoomRecord,
  type SnapshotName,
  type StoredReply,
} from "../record.js";
import type { Change } from "../state/changes.js";
import type { Claim } from "./claims.js";

/** A dense notice of this length would take too long to parse. The node reads the store instead, which it does with pauses. */
const HEAVY_FROM_LENGTH = 300_000;

export const commitsTopic = (room: string): string => `phx_room:${room}`;
const requestsTopic = (node: string): string => `phx_rooms:${node}`;

/** What a writer tells the other nodes about its commit. */
export interface Notice {
  readonly head: Encoded<RoomHead>;
  /** From the state of the record before. */
  readonly changes: readonly Change[];
  /** Set if the store holds the record in format 2. */
  readonly snapshot?: SnapshotName | undefined;
  readonly commit: Commit;
  /** The node that has made the commit. */
  readonly from: string;
}

/** A notice without content: there is a new commit, which the node must read from the store. */
export type BareNotice = Partial<Pick<Notice, "from">>;

interface CommitListener {
  onNotice(notice: Notice | BareNotice): void;
  onClaim(node: string, claim: Claim): void;
  /** A writer has given replies without a commit. */
  onReplies(replies: readonly StoredReply[]): void;
}

type SentClaim = Claim & { readonly from: string };
type SentReplies = { readonly replies: readonly StoredReply[] };

/** The commits of one room, between the nodes that have it open. */
export class CommitMessenger implements Subscriber {
  /** Settles when the other nodes know that this one listens. */
  readonly subscribed: Promise<void> | undefined;
  isSubscribed: boolean;
  readonly #pubsub: PubSub;
  readonly #topic: string;
  readonly #listener: CommitListener;

  constructor(pubsub: PubSub, room: string, listener: CommitListener) {
    this.#pubsub = pubsub;
    this.#topic = commitsTopic(room);
    this.#listener = listener;

    this.subscribed = pubsub.subscribe(this.#topic, this)?.then(() => {
      this.isSubscribed = true;
    });
    this.isSubscribed = this.subscribed === undefined;
  }

  publish(record: RoomRecord, commit: Commit, changes: readonly Change[]): void {
    const snapshot = record.derivation?.snapshot;
    const from = this.#pubsub.nodeName;

    try {
      this.#send("changes", { head: encode(headOf(record)), changes, snapshot, commit, from });
    } catch {
      // The notice is too large for the engine.
      this.#send("changed");
    }
  }

  claim(claim: Claim): void {
    this.#send("claim", { ...claim, from: this.#pubsub.nodeName });
  }

  reply(replies: readonly StoredReply[]): void {
    this.#send("replies", { replies });
  }

  #send(event: string, payload?: Notice | SentClaim | SentReplies): void {
    this.#pubsub.broadcast(this.#topic, event, payload ?? {}, this);
  }

  receive(broadcast: Broadcast): void {
    const { event, content } = broadcast;
    const isHeavy = typeof content === "string" && content.length >= HEAVY_FROM_LENGTH && isDense(content);
    if (isHeavy && event === "changes") {
      // A heavy notice is not parsed, but its sender is still needed: a notice from another store is ignored, and a commit shows that its
      // node works. Only the payload names the sender, and `JSON.parse` cannot read one field. Released nodes send the same format, so the
      // name cannot move to a header. `publish` writes `from` last, so the last match is that field, whatever the state contains.
      this.#listener.onNotice(JSON.parse(`{${content.slice(content.lastIndexOf('"from":'))}`));
      return;
    }

    // Only nodes can publish on this topic. A later format of notices gets another event.
    const payload = broadcast.payload as unknown as Notice & SentClaim & SentReplies;

    if (event === "changes") this.#listener.onNotice(payload);
    else if (event === "claim") this.#listener.onClaim(payload.from, payload);
    else if (event === "replies") this.#listener.onReplies(payload.replies);
    else this.#listener.onNotice({});
  }

  close(): void {
    this.#pubsub.unsubscribe(this.#topic, this);
  }
}

/** Tells all nodes that have a room open, also this one, of a commit that only the store has. */
export function publishBareNotice(pubsub: PubSub, room: string): void {
  pubsub.broadcast(commitsTopic(room), "changed", {});
}

export interface RequestListener {
  /** Returns false if this node has no memory for them. */
  onOperations(room: string, operations: readonly Forwardable[]): boolean;
  /** Another node has no memory for operations of this one. */
  onRefused(room: string, ids: readonly string[]): void;
  /** This node is next in line for a busy room, is the successor for its tasks, or should check its members. */
  onAskedToOpen(room: string): void;
}

interface RequestPayload {
  readonly room: string;
  /** Only in the events `action` and `use`. */
  readonly operation: Forwardable;
  /** Only in the event `group`. */
  readonly operations: readonly Forwardable[];
  /** The node that has sent the operations. */
  readonly from: string;
  /** Only in the event `refused`. */
  readonly ids: readonly string[];
}

/** What nodes ask of one other node: to commit operations, or to stand by. */
export class RequestMessenger {
  readonly #pubsub: PubSub;
  readonly #logger: Logger;
  #unsubscribe: (() => void) | undefined = undefined;

  constructor(pubsub: PubSub, logger: Logger) {
    this.#pubsub = pubsub;
    this.#logger = logger;
  }

  async open(listener: RequestListener): Promise<void> {
    const topic = requestsTopic(this.#pubsub.nodeName);
    const subscriber: Subscriber = { receive: (request) => this.#receive(request, listener) };

    this.#unsubscribe = () => this.#pubsub.unsubscribe(topic, subscriber);
    await this.#pubsub.subscribe(topic, subscriber);
  }

  /** The operations arrive in order, and all or none. If they do not arrive, their node sends them elsewhere after a while. */
  send(node: string, room: string, operations: readonly Forwardable[]): void {
    const from = this.#pubsub.nodeName;
    const [operation] = operations;
    const isAlone = operations.length === 1 && (operation?.kind === "action" || operation?.kind === "use");

    try {
      if (isAlone) this.#pubsub.broadcast(requestsTopic(node), operation.kind, { room, operation, from });
      else this.#pubsub.broadcast(requestsTopic(node), "group", { room, operations, from });
    } catch (cause) {
      this.#logger.warn("action not sent to the owner of its room", { topic: room, error: stackOf(cause) });
    }
  }

  askToOpen(node: string, room: string): void {
    this.#pubsub.broadcast(requestsTopic(node), "standby", { room });
  }

  #receive({ event, payload }: Broadcast, listener: RequestListener): void {
    // Only nodes can publish on this topic. A later kind of request gets another event.
    const { room, operation, operations, from, ids } = payload as unknown as RequestPayload;

    if (event === "action" || event === "use") this.#passOn(room, [operation], from, listener);
    else if (event === "group") this.#passOn(room, operations, from, listener);
    else if (event === "refused") this.#pubsub.afterDispatch(() => listener.onRefused(room, ids));
    else if (event === "standby") this.#pubsub.afterDispatch(() => listener.onAskedToOpen(room));
  }

  #passOn(room: string, operations: readonly Forwardable[], from: string, listener: RequestListener): void {
    this.#pubsub.afterDispatch(() => {
      const isTaken = listener.onOperations(room, operations);
      if (isTaken) return;

      this.#pubsub.broadcast(requestsTopic(from), "refused", { room, ids: operations.map(({ id }) => id) });
    });
  }

  close(): void {
    this.#unsubscribe?.();
  }
}
