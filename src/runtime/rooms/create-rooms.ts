import type { Store } from "../../contracts/store.js";
import type { PubSub } from "../delivery/pubsub.js";
import type { NodeHistory } from "../history/node-history.js";
import type { SessionHost } from "../session/host.js";
import { NodeRooms } from "./node-rooms.js";
import { Pacer } from "./pacer.js";
import { Ids, type RoomContext, RoomCounters } from "./room-context.js";
import { RoomRoutes } from "./room-routes.js";

/** The rooms of a node, if one of its channels has state. */
export function createRooms(
  sockets: readonly SessionHost["socket"][],
  store: Store,
  pubsub: PubSub<NodeHistory>,
  context: Omit<RoomContext, "counters" | "ids" | "pacer">,
): NodeRooms | undefined {
  const routes = new RoomRoutes(sockets);
  if (routes.all.length === 0) return undefined;

  const ids = new Ids(context.random);
  const pacer = new Pacer(context.clock);
  return new NodeRooms(routes, store, pubsub, { ...context, counters: new RoomCounters(), ids, pacer });
}
