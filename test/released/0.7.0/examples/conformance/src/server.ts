import { createEndpoint, type Endpoint, type EndpointOptions } from "simurgh";
import { people, realtime } from "./realtime.js";
import { clients, room } from "./room.js";

/** Options of {@link createConformanceServer}. */
export interface ConformanceOptions extends Omit<EndpointOptions, "sockets"> {
  /** Duration of a long poll in milliseconds. Default 10,000. */
  readonly windowMs?: number;
}

/** A server for the recorded transcripts at `/socket`, with WebSocket and long poll. */
export function createConformanceServer({
  windowMs = 10_000,
  ...options
}: ConformanceOptions = {}): Endpoint {
  const mount = {
    socket: clients.channel("room:*", room).channel("realtime:*", realtime),
    longpoll: { windowMs },
  };
  return createEndpoint({ presence: people, ...options, sockets: { "/socket": mount } });
}
