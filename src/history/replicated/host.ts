import type { KeptMessage } from "../store.js";
import type { NodeFrame } from "./frames.js";

/** What the history of a node needs from its surroundings. None of these functions may call the history. */
export interface HistoryHost {
  /** This node's name, unique in the cluster. */
  readonly name: string;
  /** Equal on nodes whose channels keep the same events. */
  readonly keeps: string | undefined;
  /** Linked nodes with subscribers of a topic, also if they do not know that it has history. */
  subscribed(topic: string): Iterable<string>;
  /** Whether the engine is still trying to reach nodes that may be running. A new node asks this before it leads topics. */
  isSearching(): boolean;
  /** Milliseconds that never go backwards. */
  now(): number;
  /** A new name for a leader's term or for this start of the node, unique in the cluster: a letter, then up to 19 letters and digits, lower case. */
  createEpoch(): string;
  /** Sends a frame to a linked node. Frames arrive in order, or the link is lost. */
  send(peer: string, topic: string, frame: NodeFrame): void;
  /** A broadcast for the clients of this node. */
  deliver(topic: string, message: KeptMessage, position: string): void;
  /** The clients of this node missed messages that cannot be sent any more. */
  missed(topic: string, position: string): void;
}
