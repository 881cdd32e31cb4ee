import type { Caller } from "../channels/client-identity.js";
import type { QueuePlace } from "../channels/protocol/room.js";
import type { UntypedRoom } from "../channels/room-definition.js";
import { countPartsIn } from "../limits/message-memory.js";
import type { CallOptions } from "./room-types.js";

/** What a node asks of a room. Each operation gets one reply, which is stored under its id. */
export type Operation = Forwardable | TaskUpdate | TaskEnd;

/** Operations that are plain JSON, and can be sent to the owner of the room. */
export type Forwardable = ActionCall | Use | Enter | ConnectionChange;

export function isForwardable(operation: Operation): operation is Forwardable {
  return operation.kind !== "task-update" && operation.kind !== "task-end";
}

/** Whether a node without memory may refuse an operation. The others finish what the node has accepted before. */
export function isRefusable(operation: Operation): boolean {
  return isForwardable(operation) && operation.kind !== "connection";
}

interface Identified {
  readonly id: string;
  /**
   * When its caller gives up, by the wall clock. The operation is dropped after this time: a node that was frozen for minutes would
   * otherwise run it when its first reply is no longer stored.
   */
  readonly deadlineMs: number;
}

export interface ActionCall extends Identified {
  readonly kind: "action";
  readonly name: string;
  /** JSON text, so that an action that runs again gets a fresh copy. */
  readonly payload: string;
  readonly assigns: string;
  /** The action runs only in the room that has had this epoch. Undefined: in any room of the topic, which it may begin. */
  readonly epoch?: string | undefined;
  /** An action of a channel begins no room, even if an action before it in the same commit has ended the room of its `epoch`. */
  readonly from: "channel" | "server";
  /** The id of the member that calls the action. The action runs only while that member is in the room. */
  readonly member?: string | undefined;
  /** Only in a room with a `secretField`. Undefined for calls of the server. */
  readonly caller?: Caller | undefined;
  /** The user of the client, for `onError`. Undefined for calls of the server. */
  readonly user?: string | undefined;
  readonly only?: CallOptions["only"];
  /** The version of the state that `simurgh/client` has made the push for. The writer may run newer code than the client's node. */
  readonly pageVersion?: number | undefined;
  /** Set for an action that can wait for longer than the log remembers. Its `queue` is the key of a client. */
  readonly place?: QueuePlace | undefined;
  /** Set if a final task makes the call. See `final-task-calls.ts`. */
  readonly finalTask?: string | undefined;
}

/** Whether an operation is meant for whichever room the topic has, which may be one that is about to load. */
export function isForAnyRoom(operation: Operation): boolean {
  return (operation.kind === "action" || operation.kind === "use") && operation.epoch === undefined;
}

/** The id of an action that a push calls, after so many earlier calls of the same action. */
export function idOfPushedCall(pushKey: string, name: string, earlierCalls: number): string {
  return `push:${pushKey}/${earlierCalls}/${name}`;
}

/** Whether an id comes from the option `id` of a call, or from an `Idempotency-Key`. Its caller may retry it. */
export function hasCallersId(id: string): boolean {
  return id.startsWith("call:") || id.startsWith("api:");
}

/** A client is in the room. With `epoch`, it postpones the idle end. Without, it also creates the room. */
export interface Use extends Identified {
  readonly kind: "use";
  readonly epoch?: string | undefined;
}

/** A client joins at a process. Its member enters, or gets this identity if it is in the room already. */
export interface Enter extends Identified {
  readonly kind: "enter";
  readonly epoch: string;
  readonly process: string;
  readonly member: string;
  /** The user and the assigns, as JSON text. */
  readonly identity: string;
}

/** Whether a member has a channel at a process. It does nothing for a member that is not in the room. */
export interface ConnectionChange extends Identified {
  readonly kind: "connection";
  readonly process: string;
  /** Undefined: all members. */
  readonly member?: string;
  readonly isConnected: boolean;
}

/** Commits some of the waiting updates of a task. Its reply has an `UpdateOutcome`, unless the node has refused it or given up. */
export interface TaskUpdate extends Identified {
  readonly kind: "task-update";
  readonly lease: string;
  /** The signal of the attempt. */
  readonly signal: AbortSignal;
  /** See `TaskBudget.needCopies`. */
  readonly needsCopy: boolean;
  /** The oldest first. The list grows while the operation waits, so a commit that comes late takes more. */
  readonly updates: readonly { readonly change: (room: UntypedRoom) => unknown }[];
}

export interface UpdateOutcome {
  /** How many of the updates have committed. */
  readonly count: number;
  /** In an error reply: why the next one has failed. */
  readonly reason?: unknown;
}

export interface TaskEnd extends Identified {
  readonly kind: "task-end";
  readonly lease: string;
  /** `released`: the attempt has not failed, and a node should take the task again at once. `outdated`: see `OutdatedRoom`. */
  readonly outcome: "done" | "failed" | "released" | "outdated";
  /** Why it has failed. */
  readonly error?: string | undefined;
}

/** The memory of an operation that waits. */
export function heapBytesOf(operation: Operation): number {
  if (operation.kind === "enter") return OPERATION_BYTES + 2 * operation.identity.length;
  if (operation.kind !== "action") return OPERATION_BYTES;

  const { payload, assigns } = operation;
  return OPERATION_BYTES + 2 * (payload.length + assigns.length) + CONTAINER_BYTES * countPartsIn(payload);
}

export const OPERATION_BYTES = 500;

/** The session keeps the parsed push until its reply. This is half of an empty object, because both caller and writer count it. */
const CONTAINER_BYTES = 32;
