import type { EndpointAuth } from "../../auth/endpoint-auth.js";
import type { Clock } from "../../shared/clock.js";
import { SimurghError } from "../../shared/errors.js";
import type { RoomContext } from "../room-context.js";
import type { RoomStore } from "../store.js";

/** What an operator's change needs of the running nodes, besides the write to the store. */
export interface Nodes {
  /** Tells the nodes to read a room again. */
  tellOfCommit(room: string): Promise<void>;
  eraseHistory(topic: string): Promise<void>;
}

export type NodeAuth = Pick<EndpointAuth, "revocations" | "share">;

/** What runs an operator's command: a node, or the command line without a node. */
export interface AdminHost extends Pick<RoomContext, "ids" | "pacer"> {
  readonly store: RoomStore;
  readonly clock: Clock;
  readonly nodes: Nodes;
  /** The revocations of the node. Undefined on the command line. */
  readonly auth?: NodeAuth | undefined;
}

/** The time by the store's clock, if it has one. The machine of an operator may have a wrong clock. */
export async function nowMsOf({ store, clock }: Pick<AdminHost, "store" | "clock">): Promise<number> {
  return Math.floor((await store.now?.()) ?? clock.now());
}

export function lacksMethod(method: keyof RoomStore): SimurghError {
  return new SimurghError("store_unusable", `the store has no method ${method}: add it to your RoomStore`);
}
