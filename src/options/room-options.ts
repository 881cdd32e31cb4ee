/** The option `rooms` of an endpoint: limits of channels with state. Use the same on all nodes. */
export interface RoomOptions {
  /** Milliseconds after which an action or a join fails if the store does not answer. At most 30,000. Default: 8,000. */
  readonly timeoutMs: number;
  /**
   * Maximum bytes of a state as JSON. An action that makes the state larger is refused. The same limit applies to a room's members, and to
   * one action's broadcasts and reply. Default: 1,000,000 for the state, and 256,000 for the others.
   *
   * Above 1,000,000, the limits on the keys and objects of a state and of a client's payload grow in proportion. See docs/room-limits.md.
   */
  readonly stateBytesMax: number;
  /** Maximum actions that wait for one room on one node. Further actions are refused. Default: 1,000. */
  readonly waitingMax: number;
  /** Maximum timers and tasks of one room. An action that adds more is refused. Default: 1,000. */
  readonly timersMax: number;
  /** Maximum tasks that run on one node. Any more are queued, or start on another node. Default: 5,000. */
  readonly tasksMax?: number;
  /** Maximum rooms that one client can begin in a minute by joining them. Further joins are refused. Default: 300. */
  readonly newRoomsPerMinute?: number;
  /**
   * Maximum bytes of memory for all rooms of a node. Then joins and actions are refused. The memory store can take as much again.
   * Default: 1 GiB, or a sixth of the memory of the process if that is less.
   */
  readonly memoryBytesMax?: number;
  /** Accepts a store that can forget answered writes when it restarts, such as Redis with its default settings. Default: false. */
  readonly acceptDataLoss: boolean;
}

export const roomDefaults: Required<RoomOptions> = {
  timeoutMs: 8_000,
  stateBytesMax: 256_000,
  waitingMax: 1_000,
  timersMax: 1_000,
  tasksMax: 5_000,
  newRoomsPerMinute: 300,
  memoryBytesMax: 2 ** 30,
  acceptDataLoss: false,
};
