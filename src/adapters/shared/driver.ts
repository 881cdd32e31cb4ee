import type { PubSubHost } from "../../cluster/pubsub-adapter.js";
import type { HistoryListener, HistoryStore } from "../../history/store.js";
import type { HistoryLimits } from "../../options/history-limits.js";
import type { Clock } from "../../shared/clock.js";
import type { Logger } from "../../shared/logger.js";
import type { Random } from "../../shared/random.js";
import type { BrokerSettings } from "./broker-options.js";

/** A message for all links that have subscribed to its name. The bytes must not be changed after it was published. */
export interface BrokerMessage {
  readonly name: string;
  readonly data: Uint8Array;
  /** A copy of a message of the history, for nodes that don't keep its topic. The others recognize it. */
  readonly isCopy?: boolean;
}

export interface BrokerLinkHandler {
  /**
   * A message for a subscribed name, except those that this link has published. The receiver may keep the bytes. MUST NOT
   * throw. `isCopy`: see {@link BrokerMessage}; undefined when it is none.
   */
  onMessage(name: string, data: Uint8Array, isCopy?: () => boolean): void;
  /** The server stops soon, and another one should be used. */
  onLeaving(): void;
  /** The link has failed. Called at most once, and not after `destroy`. */
  onLost(reason: string): void;
  /** The broker refused an operation, such as `publish NAME`. The link stays open. */
  onRefused(operation: string, reason: string): void;
}

/** One connection to a broker. It never reconnects: the engine creates a new link instead. */
export interface BrokerLink {
  /** The broker's address, for the log. */
  readonly remote: string;
  /** Largest message that the broker accepts, in bytes. */
  readonly messageBytesMax: number;
  /** Published bytes that the broker has not confirmed. */
  readonly pendingBytes: number;
  /**
   * Resolves when every later message at the same broker is delivered here. Rejects when the link is lost. Names that
   * the broker denies are reported by `onRefused`.
   */
  subscribe(names: readonly string[]): Promise<void>;
  unsubscribe(name: string): void;
  /** Sends a message. MUST keep the order for each name. */
  publish(message: BrokerMessage): void;
  /** Resolves when the broker has received everything published so far. Rejects when the link is lost. */
  settled(): Promise<void>;
  /** Closes the link at once and drops the queue. */
  destroy(): void;
  /**
   * Messages that the broker did not read, because it closed the link after a message with more than `bytesMax`. Undefined: the broker
   * does not do that.
   */
  unread?(bytesMax: number): readonly BrokerMessage[];
}

export interface BrokerConnect {
  readonly handler: BrokerLinkHandler;
  readonly nodeName: string;
  readonly timeoutMs: number;
  readonly clock: Clock;
  readonly random: Random;
  /** Only for the link of an engine. It limits the rate of its lines. */
  readonly logger?: Logger;
}

/** What a link needs of its node. */
export type LinkHost = Pick<PubSubHost, "nodeName" | "clock" | "random" | "logger">;

export interface HistoryRequest {
  readonly host: LinkHost;
  readonly settings: BrokerSettings;
  readonly listener: HistoryListener;
  readonly limits: Partial<HistoryLimits> | undefined;
}

/** Connects to one kind of broker with its client library. */
export interface BrokerDriver<Link extends BrokerLink = BrokerLink> {
  /** Name of the engine, for logs and health. */
  readonly engine: string;
  /** Separates the parts of a name. */
  readonly separator: string;
  /**
   * Makes one attempt, which takes about `timeoutMs` at most and releases everything if it fails. Rejects with
   * `engine_refused` if a retry cannot help, otherwise with `engine_unreachable`.
   */
  connect(request: BrokerConnect): Promise<Link>;
  /** Resolves with undefined if the broker cannot keep messages. Rejects like `connect`. */
  createHistory?(request: HistoryRequest): Promise<HistoryStore | undefined>;
}
