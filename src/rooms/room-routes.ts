import type { SessionHost } from "../channels/host.js";
import { isJoinable } from "../channels/joinable-topics.js";
import type { RoomDefinition, RoomRoute } from "../channels/room-definition.js";
import { compileRoutes, type TopicRoutes } from "../channels/routes.js";
import { invalid } from "../options/option-checks.js";
import { SimurghError } from "../shared/errors.js";
import type { Logger } from "../shared/logger.js";
import { finalTasksDefinition } from "./jobs/final-tasks.js";
import { endedTopicOf } from "./storage/system-keys.js";

/** Which topics are rooms. A topic is one room for all sockets, so they must agree on its code. */
export class RoomRoutes {
  /** The routes of channels with state. */
  readonly all: readonly RoomRoute[];
  /** For each socket. A route without state is in the table, too: it hides those after it. */
  readonly #tables: readonly TopicRoutes<{
    readonly pattern: string;
    readonly definition: RoomDefinition | undefined;
  }>[];
  /** By the pattern of the channel. */
  readonly #ofFinalTasks = new Map<string, RoomRoute>();

  constructor(sockets: readonly SessionHost["socket"][], logger: Logger) {
    const bySocket = sockets.map((socket) =>
      socket.routes.map(([pattern, { callbacks }]) => ({ pattern, definition: callbacks.room })),
    );

    this.#tables = bySocket.map((routes) => compileRoutes(routes.map((route) => [route.pattern, route])));
    this.all = bySocket
      .flat()
      .flatMap(({ pattern, definition }) => (definition ? [{ pattern, definition }] : []));

    for (const route of this.all) {
      const isRival = (other: RoomRoute): boolean =>
        other.pattern === route.pattern && other.definition !== route.definition;
      if (this.all.some(isRival)) throw twoDefinitions(route.pattern);

      this.#ofFinalTasks.set(route.pattern, {
        ...route,
        definition: finalTasksDefinition(route.definition, logger),
      });
    }
  }

  find(topic: string): RoomRoute | undefined {
    for (const table of this.#tables) {
      const { pattern = "", definition } = table.match(topic) ?? {};
      // The pattern `*` also matches the topics of the nodes, which clients cannot join.
      if (definition !== undefined && isJoinable(topic, pattern)) return { pattern, definition };
    }
    return undefined;
  }

  /** Like `find`, for a name that comes from the store or another node. That can also be a room of final tasks. */
  findStored(room: string): RoomRoute | undefined {
    const endedTopic = endedTopicOf(room);
    const route = this.find(endedTopic ?? room);

    return endedTopic === undefined || route === undefined ? route : this.#ofFinalTasks.get(route.pattern);
  }

  require(topic: string): RoomRoute {
    const route = this.find(topic);
    if (route !== undefined) return route;

    throw unknownRoom(topic);
  }
}

export function unknownRoom(topic: string): SimurghError {
  return new SimurghError("room_unknown", `no channel with .state(…) has the topic ${JSON.stringify(topic)}`);
}

export function twoDefinitions(topic: string): SimurghError {
  const fix =
    "use one channel for both, or add only handlers to it: a room has one state, and one set of actions";
  return invalid(`two sockets have different channels with state for ${topic}: ${fix}`);
}
