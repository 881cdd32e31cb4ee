import type { PubSub } from "../channels/delivery/pubsub.js";
import type { SessionHost } from "../channels/host.js";
import type { NodeHistory } from "../history/node-history.js";
import { Beat } from "./jobs/beat.js";
import { RoomMemory } from "./limits/memory.js";
import { TaskBudget } from "./limits/task-budget.js";
import { UnchangedRooms } from "./limits/unchanged-rooms.js";
import { NodeRooms } from "./node-rooms.js";
import { Ids, type RoomContext, RoomCounters } from "./room-context.js";
import { RoomRoutes } from "./room-routes.js";
import { StoreClock } from "./storage/store-clock.js";
import type { Store } from "./store.js";

type NodeParts = Pick<
  RoomContext,
  | "clusterClock"
  | "random"
  | "logger"
  | "reportError"
  | "pacer"
  | "options"
  | "sizeLimits"
  | "restMs"
  | "clusterId"
  | "claim"
>;

/** The rooms of a node, if one of its channels has state. */
export function createRooms(
  sockets: readonly SessionHost["socket"][],
  store: Store,
  pubsub: PubSub<NodeHistory>,
  context: NodeParts,
): NodeRooms | undefined {
  const routes = new RoomRoutes(sockets, context.logger);
  if (routes.all.length === 0) return undefined;

  const { clusterClock, random, logger, options } = context;
  const clock = new StoreClock(clusterClock, logger);

  return new NodeRooms(routes, store, pubsub, {
    ...context,
    clock,
    counters: new RoomCounters(),
    ids: new Ids(random),
    memory: new RoomMemory(options.memoryBytesMax, clock, logger),
    taskBudget: new TaskBudget(),
    beat: new Beat(clock),
    unchangedRooms: UnchangedRooms.of(store),
    crashes: undefined,
  });
}
