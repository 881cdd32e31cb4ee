import type { SocketLimits } from "../options/socket-limits.js";
import { isReserved } from "./delivery/reserved-names.js";
import type { Route, SessionHost } from "./host.js";
import { type Message, phx } from "./protocol/message.js";

/** Maximum characters of a topic or event in a log line, because clients choose it. */
export const LOGGED_LENGTH_MAX = 100;

/**
 * Whether clients may join a topic by the route of `pattern`. Reserved topics need a reserved pattern, as the dashboard has. UTF-8 cannot
 * encode an unpaired surrogate, so other nodes would receive another topic.
 */
export function isJoinable(topic: string, pattern = "*"): boolean {
  return topic.isWellFormed() && (!isReserved(topic) || isReserved(pattern));
}

/** The route of a topic that clients may join. Without one, the log has the patterns, which may be confidential. */
export function joinableRoute(
  { routes, socket, metrics, logger, path }: SessionHost,
  topic: string,
): Route | undefined {
  const route = typeof topic === "string" ? routes.match(topic) : undefined;
  // A channel in the connection's own topic would receive its heartbeats and tokens.
  if (route !== undefined && topic !== phx.topic && isJoinable(topic, route.pattern)) return route;

  metrics.unmatchedJoins++;
  logger.warn("topic without channel", {
    path,
    topic: (typeof topic === "string" ? topic : JSON.stringify(topic)).slice(0, LOGGED_LENGTH_MAX),
    patterns: socket.routes.map(([pattern]) => pattern).join(" "),
    fix:
      route === undefined
        ? "correct the topic in the client, or add a channel for it to the socket"
        : "a topic must not be phoenix, start with phx_ or contain half of an emoji",
  });
  return undefined;
}

/** The limit that refuses a join, with the reason for the client; undefined if none does. */
export function joinFault(
  { topic, joinRef, ref }: Message,
  { channelsMax, nameLengthMax }: SocketLimits,
  channels: number,
): { readonly limit: keyof SocketLimits; readonly reason: string } | undefined {
  if (channels >= channelsMax) return { limit: "channelsMax", reason: "too many channels joined" };
  if (topic.length > nameLengthMax) return { limit: "nameLengthMax", reason: "topic too long" };
  if (String(joinRef ?? ref).length > nameLengthMax)
    return { limit: "nameLengthMax", reason: "join_ref too long" };
  return undefined;
}
