/**
 * The life cycle of a channel.
 *
 * If `join` has accepted a client, every path leads through the event `terminate` exactly once, and no other path does. That event
 * occurs when no other callback runs or waits.
 */

export type ChannelState =
  /** The params are checked. The application does not know the channel yet. */
  | "checking"
  /** `join` runs. */
  | "deciding"
  /** `join` has accepted the client. The reply waits for other nodes and for attachments. */
  | "accepted"
  | "joined"
  /** The client is gone, or the join has timed out, while `join` still runs. Its result decides whether `terminate` is due. */
  | "abandoned"
  /** The client is gone. The running callback and those that wait complete, but nothing that they send reaches the client. */
  | "draining"
  /** The client was told of the end, and waiting messages are dropped. The running callback completes. */
  | "stopping"
  /** `terminate` runs, and can still push to the client. */
  | "terminating"
  /** Nothing reaches the client. After `draining`, `terminate` runs in this state. */
  | "ended";

export type ChannelEvent =
  /** `join` is called. */
  | "ask"
  /** `join` has accepted the client. */
  | "accept"
  /** `join` has refused the client, or has crashed. */
  | "refuse"
  /** The reply `ok` to the join was sent. */
  | "answer"
  /** The channel has no client: it has disconnected or joined the topic again, or the join has failed outside of `join`. */
  | "lose"
  /** The channel ends and tells its client: after a leave, a stop, a crash, a full mailbox or a lost permission. */
  | "stop"
  /** `terminate` is called. */
  | "terminate"
  /** `terminate` has returned, or its promise has settled. */
  | "finish";

/** The next state for each event. An event that a row lacks cannot occur in that state. */
const transitions: Readonly<Record<ChannelState, { readonly [Event in ChannelEvent]?: ChannelState }>> = {
  checking: { ask: "deciding", lose: "ended" },
  deciding: { accept: "accepted", refuse: "ended", lose: "abandoned" },
  accepted: { answer: "joined", lose: "draining" },
  joined: { stop: "stopping", lose: "draining" },
  abandoned: { accept: "draining", refuse: "ended" },
  draining: { terminate: "ended" },
  stopping: { terminate: "terminating" },
  terminating: { finish: "ended" },
  ended: { finish: "ended" },
};

/** Throws if the event cannot occur in the state, which is a bug of this library. */
export function nextState(state: ChannelState, event: ChannelEvent): ChannelState {
  const next = transitions[state][event];
  if (next === undefined) throw new Error(`a channel in the state "${state}" cannot ${event}`);
  return next;
}

/** Whether the client waits for the reply to its join. */
export function isJoining(state: ChannelState): boolean {
  return state === "checking" || state === "deciding" || state === "accepted";
}

export function isAlive(state: ChannelState): boolean {
  return state === "joined" || isJoining(state);
}

/** Whether the mailbox takes new items. An abandoned `join` can still call `afterJoin`. */
export function acceptsItems(state: ChannelState): boolean {
  return isAlive(state) || state === "abandoned";
}

/** Whether pushes reach the client. */
export function reachesClient(state: ChannelState): boolean {
  return state === "joined" || state === "stopping" || state === "terminating";
}

/** Whether `join` runs, so that its result is still open. */
export function awaitsDecision(state: ChannelState): boolean {
  return state === "deciding" || state === "abandoned";
}

/** Whether `terminate` is due as soon as no other callback runs or waits. */
export function awaitsTerminate(state: ChannelState): boolean {
  return state === "draining" || state === "stopping";
}
