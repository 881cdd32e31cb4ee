import { SimurghError } from "../../shared/errors.js";
import type { TopicRoutes } from "../routes.js";

/** Nodes use topics with this prefix, and the protocol uses events with it. */
const RESERVED_PREFIX = "phx_";

/** Topics with this prefix carry messages of the HTTP API between nodes. */
export const API_PREFIX = `${RESERVED_PREFIX}api:`;

/** Topics with this prefix belong to the dashboard. */
export const DASHBOARD_PREFIX = `${RESERVED_PREFIX}dashboard:`;

/** A broadcast of this event closes the connections whose id is its topic. */
export const DISCONNECT_EVENT = "disconnect";

/** `simurgh/client` makes this event when it has missed something in a room. A page could not tell it from one that was sent. */
const GAP_EVENT = "room_gap";

/** Whether a topic or an event has the prefix of the nodes and the protocol. */
export function isReserved(name: string): boolean {
  return name.startsWith(RESERVED_PREFIX);
}

/** Throws `name_reserved` unless the event may be sent to the clients of a room. */
export function checkRoomEvent(event: string): void {
  if (event !== GAP_EVENT) return;

  const message = `${GAP_EVENT} tells a page that it missed something, and cannot be sent in a room`;
  throw new SimurghError("name_reserved", message);
}

type SocketRoutes = TopicRoutes<{
  readonly pattern: string;
  readonly callbacks: { readonly room?: object | undefined };
}>;

/**
 * The topics and events that the application cannot use, because it may have taken a name from a user. A topic is the same for all
 * sockets, so the channels of all sockets count.
 */
export class ReservedNames {
  readonly #sockets: SocketRoutes[] = [];

  addSocket(routes: SocketRoutes): void {
    this.#sockets.push(routes);
  }

  /** Whether a topic belongs to the nodes. The application can claim a reserved topic with a reserved pattern, but not with `*`. */
  isInternal(topic: string): boolean {
    if (!isReserved(topic)) return false;
    // The dashboard has such patterns, but is not the application.
    if (topic.startsWith(DASHBOARD_PREFIX)) return true;

    const isClaimed = this.#sockets.some((routes) => isReserved(routes.match(topic)?.pattern ?? ""));
    return !isClaimed;
  }

  isRoom(topic: string): boolean {
    return this.#sockets.some((routes) => routes.match(topic)?.callbacks.room !== undefined);
  }

  /** Throws `name_reserved` unless the application may use the topic. */
  checkTopic(topic: string): void {
    if (this.isInternal(topic)) {
      throw new SimurghError("name_reserved", "topics that start with phx_ are reserved for the nodes");
    }
  }

  /** Throws `name_reserved` unless the application may broadcast the event in the topic. */
  checkMessage(topic: string, event: string): void {
    this.checkTopic(topic);
    // The event first, so that other broadcasts do not search the routes.
    if (event === GAP_EVENT && this.isRoom(topic)) checkRoomEvent(event);
  }
}
