import type { Clock } from "../../shared/clock.js";
import { SimurghError } from "../../shared/errors.js";
import type { RoomContext } from "../room-context.js";
import type { RoomStore } from "../store.js";

/** How a change by an operator reaches what the store of rooms does not hold. */
export interface Nodes {
  /** Lets the nodes read a room again. */
  tellOfCommit(room: string): Promise<void>;
  eraseHistory(topic: string): Promise<void>;
}

/** A node, or a command without one. */
export interface AdminHost extends Pick<RoomContext, "ids" | "pacer"> {
  readonly store: RoomStore;
  readonly clock: Clock;
  readonly nodes: Nodes;
}

/** The time of the rooms. The machine of an operator may have a wrong clock. */
export async function nowMsOf({ store, clock }: AdminHost): Promise<number> {
  return Math.floor((await store.now?.()) ?? clock.now());
}

export function lacksMethod(method: keyof RoomStore): SimurghError {
  return new SimurghError("store_unusable", `the store has no method ${method}: add it to your RoomStore`);
}
