import { Window } from "happy-dom";
import type { Channel, Push, Socket, SocketConnectOption } from "phoenix";
import * as newest from "phoenix";
import { WebSocket } from "ws";
import { until } from "../wait.js";

/** An official client with one transport. */
export interface PhoenixVariant {
  readonly name: string;
  readonly transport: "websocket" | "longpoll";
  /** Whether payloads can be binary. */
  readonly binary: "both ways" | "to the server" | "not at all";
  connect(port: number, options?: Partial<SocketConnectOption>): Socket;
}

type Client = { readonly Socket: typeof Socket; readonly LongPoll: SocketConnectOption["transport"] };

// `ws` has the interface of a browser's WebSocket.
const webSocket = WebSocket as unknown as SocketConnectOption["transport"];

// The older client expects this global when it is loaded.
Object.assign(globalThis, { self: globalThis });
const oldest = await import("phoenix16");

/** Simulates the CORS rules of a browser for a page on another port. */
const page = new Window({ url: "http://127.0.0.1:1/" });

/**
 * Reconnects quickly, so that tests are fast. The delay grows, because the older client aborts slow connection
 * attempts.
 */
const reconnectDelayMs = (tries: number) => Math.min(20 * 2 ** tries, 2_000);
const reconnectOptions = { reconnectAfterMs: reconnectDelayMs, rejoinAfterMs: reconnectDelayMs };

function variant(
  version: string,
  client: Client,
  way: "WebSocket" | "long poll by fetch" | "long poll by XMLHttpRequest",
  binary: PhoenixVariant["binary"],
): PhoenixVariant {
  const websocket = way === "WebSocket";
  return {
    name: `phoenix ${version} over ${way}`,
    transport: websocket ? "websocket" : "longpoll",
    binary,
    connect(port, options = {}) {
      // The client uses XMLHttpRequest if it exists at the time of a request, and otherwise fetch.
      if (way === "long poll by XMLHttpRequest")
        Object.assign(globalThis, { XMLHttpRequest: page.XMLHttpRequest });
      else Reflect.deleteProperty(globalThis, "XMLHttpRequest");
      const transport = websocket ? webSocket : client.LongPoll;
      const socket = new client.Socket(`ws://127.0.0.1:${port}/socket`, {
        ...reconnectOptions,
        transport,
        ...options,
      });
      socket.connect();
      return socket;
    },
  };
}

/** The current client and one of 2022, with all their transports. */
export const phoenixVariants: readonly PhoenixVariant[] = [
  variant("newest", newest, "WebSocket", "both ways"),
  variant("newest", newest, "long poll by fetch", "to the server"),
  variant("newest", newest, "long poll by XMLHttpRequest", "to the server"),
  variant("1.6", oldest, "WebSocket", "both ways"),
  variant("1.6", oldest, "long poll by XMLHttpRequest", "not at all"),
];

/** The current client with WebSocket and a fallback to long poll. */
export function connectWithFallback(
  port: number,
  primary: object,
  sessionStorage: object,
  longPollFallbackMs: number,
): Socket {
  Reflect.deleteProperty(globalThis, "XMLHttpRequest");
  const socket = new newest.Socket(`ws://127.0.0.1:${port}/socket`, {
    ...reconnectOptions,
    transport: primary as SocketConnectOption["transport"],
    longPollFallbackMs,
    sessionStorage,
  });
  socket.connect();
  return socket;
}

/** The status and response of a push. */
export function outcome(push: Push): Promise<readonly [status: string, response: unknown]> {
  return new Promise((resolve) => {
    for (const status of ["ok", "error", "timeout"] as const) {
      push.receive(status, (response) => resolve([status, response]));
    }
  });
}

/** Joins and expects an ok reply. */
export async function joinTopic(socket: Socket, topic: string, params: object = {}): Promise<Channel> {
  const channel = socket.channel(topic, params);
  const [status] = await outcome(channel.join());
  if (status !== "ok") throw new Error(`join of ${topic}: ${status}`);
  return channel;
}

/** Collects the payloads of an event. */
export function collect(channel: Channel, event: string): unknown[] {
  const seen: unknown[] = [];
  channel.on(event, (payload) => void seen.push(payload));
  return seen;
}

/** Disconnects and waits until the connection is closed. */
export async function disconnect(socket: Socket): Promise<void> {
  socket.disconnect();
  await until(() => !socket.isConnected(), "the client is disconnected");
}
