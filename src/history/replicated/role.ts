import type { Entry, MessageLog } from "../log/message-log.js";
import type { Retention } from "../log/retention.js";
import type { Position } from "../position.js";
import type { Announcer } from "./announcer.js";
import type { Cluster } from "./cluster.js";
import type { Log, TopicFrame } from "./frames.js";
import type { HistoryHost } from "./host.js";
import type { Segment } from "./segment.js";

/** What all topics of a node share. */
export interface NodeContext {
  readonly host: HistoryHost;
  readonly cluster: Cluster;
  readonly announcer: Announcer;
  readonly retention: Retention;
}

/** What a role can do with the copy of its topic. `TopicCopy` describes each member. */
export interface RoleTopic {
  readonly log: MessageLog | undefined;
  tail: Segment | undefined;
  waitedAfter: number;
  readonly tailEntries: readonly Entry[];
  send(peer: string, frame: TopicFrame): void;
  beginTerm(): void;
  onReady(): void;
  deliver(entry: Entry): void;
  merge(frame: Log): Position | undefined;
  replaceLog(base: Position, terms: readonly Position[]): MessageLog;
  reportGap(): void;
}

/** What this node does for a topic: it leads, or it follows one leader. A new role begins when the leader changes. */
export interface Role {
  readonly leader: string;
  /** Whether it takes pushes. */
  readonly isReady: boolean;
  /** Whether it answers joins. */
  readonly canServe: boolean;
  /** Whether it has nothing to do until something happens. */
  readonly isIdle: boolean;
  /** Whether a position that the log does not know can still arrive, although all peers have answered a ping. */
  mayReceive(position: Position): boolean;
  publish(id: string, data: Uint8Array): void;
  receive(peer: string, frame: TopicFrame): void;
  end(): void;
}
