import { closeCodes } from "../channels/protocol/close-codes.js";
import type { Clock } from "../shared/clock.js";
import { CountBy } from "./count-by.js";
import { type Handlers, RouteMetrics } from "./route-metrics.js";

const connectResults = ["ok", "refused", "token_refused", "overloaded", "abandoned", "crashed"] as const;

/**
 * How a connection attempt ended. `refused`: by the application, or for its origin, subprotocol or version. `overloaded`: by
 * a limit of the node. `abandoned`: the client has left before the answer.
 */
export type ConnectResult = (typeof connectResults)[number];

const OWN_CODES: ReadonlySet<number> = new Set(Object.values(closeCodes));
/** From here on clients may use any close code. */
const FREE_CODES_FROM = 3_000;

/** What a node counts by transport, result, close code or route. The number of series depends on the application alone. */
export class NodeMetrics {
  readonly connects = {
    websocket: new CountBy<ConnectResult>(connectResults),
    longpoll: new CountBy<ConnectResult>(connectResults),
  };
  /** By who closed the connection first. */
  readonly closes = { client: new CountBy<string>(), server: new CountBy<string>() };
  readonly routes = new Map<string, RouteMetrics>();
  /** Joins of topics that no pattern matches. */
  unmatchedJoins = 0;
  readonly clock: Clock;

  constructor(clock: Clock) {
    this.clock = clock;
  }

  /** The metrics of a topic pattern, which the sockets of a node share. */
  route(pattern: string, handlers: Handlers): RouteMetrics {
    const route = this.routes.get(pattern) ?? new RouteMetrics(this.clock);
    this.routes.set(pattern, route);
    route.declare(handlers);
    return route;
  }

  closed(by: keyof NodeMetrics["closes"], code: number): void {
    const isKnown = code < FREE_CODES_FROM || OWN_CODES.has(code);
    this.closes[by].add(isKnown ? String(code) : "other");
  }
}
