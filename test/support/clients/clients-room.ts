import type { Socket, SocketConnectOption } from "phoenix";
import { afterEach } from "vitest";
import { channel } from "../../../src/channels/channel-definition.js";
import type { EndpointOptions } from "../../../src/endpoint/endpoint-types.js";
import { error, stop } from "../../../src/shared/result.js";
import { refuse, socket } from "../../../src/sockets/socket-definition.js";
import type { AnyEvents, AssignsOf } from "../channels/any-events.js";
import { type Listening, useEndpoints } from "../channels/endpoints.js";
import { disconnect, type PhoenixVariant } from "./phoenix-clients.js";

/** The arguments of `terminate`, as "topic kind". */
export const ends: string[] = [];

const users = socket({
  connect: ({ params, authToken }) => (params.refuse ? refuse() : { user: params.user, authToken }),
  id: ({ assigns }) => (typeof assigns.user === "string" ? `user:${assigns.user}` : undefined),
});

const room = channel<AnyEvents, AssignsOf<typeof users>>()
  .join((ch, params) => {
    if (ch.topic === "room:denied") return error({ reason: "unauthorized" });
    return { topic: ch.topic, params, transport: ch.socket.transport, vsn: ch.socket.vsn, ...ch.assigns };
  })
  .on("ping", (_ch, payload) => payload)
  .on("fail", () => error({ reason: "bad" }))
  .on("silent", () => {})
  .on("shout", (ch, payload) => ch.broadcast("shout", { payload }))
  .on("whisper", (ch, payload) => {
    ch.broadcastFrom("shout", { payload });
    return {};
  })
  .on("ask", (ch) => ch.push("question", { n: 42 }))
  .on("crash", () => {
    throw new Error("as asked");
  })
  .on("stop", () => stop("normal", { bye: true }))
  .on("measure", (_ch, payload) => ({ bytes: payload instanceof Uint8Array ? payload.length : -1 }))
  .on("reverse", (_ch, payload) => (payload instanceof Uint8Array ? payload.toReversed() : new Uint8Array()))
  .on("bytes", (ch) => ch.broadcast("bytes", new Uint8Array([1, 2, 3])))
  .terminate((ch, { kind }) => void ends.push(`${ch.topic} ${kind}`));

/** A server for the official clients, with both transports. */
export const clientsOptions: EndpointOptions = {
  sockets: {
    "/socket": { socket: users.channel("room:*", room), longpoll: { windowMs: 5_000 } },
  },
};

/** Starts servers and clients, and stops both after each test. Call it within `describe`. */
export function useClients(open: PhoenixVariant["connect"]): {
  serve(port?: number): Promise<Listening>;
  connect(port: number, options?: Partial<SocketConnectOption>): Socket;
  /** Adds a client, so that it is stopped after the test. */
  keep(client: Socket): Socket;
} {
  const start = useEndpoints();
  const clients: Socket[] = [];
  // Hooks run in reverse order. Clients must stop first, or they would reconnect.
  afterEach(() => Promise.all(clients.splice(0).map(disconnect)));
  const keep = (client: Socket) => {
    clients.push(client);
    return client;
  };
  return {
    serve: (port) => start(clientsOptions, port),
    connect: (port, options) => keep(open(port, options)),
    keep,
  };
}
