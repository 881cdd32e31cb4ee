import { type ClientChannel, createChannel } from "./channel.js";
import type { ConnectError } from "./errors.js";
import type { AnyChannelOptions, ChannelOptions, ConnectOptions } from "./options.js";
import { addressOf, isServer } from "./page.js";
import { type ConnectionStatus, Socket } from "./socket.js";
import type { AnyChannels, ChannelAt, ChannelsOf, TopicOf } from "./types.js";

/** A connection to a server, which is restored when it breaks. `App` is the type of the server's socket. */
export interface Client<App = unknown> {
  readonly status: ConnectionStatus;
  /** Why the server has refused the client, or why there has been no connection for some seconds. Undefined while there is one. */
  readonly error: ConnectError | undefined;
  /** The topic as the server defines it. Call `join` on it. */
  channel<Topic extends TopicOf<ChannelsOf<App>>>(
    topic: Topic,
    options?: ChannelOptions<ChannelAt<ChannelsOf<App>, Topic>>,
  ): ClientChannel<ChannelAt<ChannelsOf<App>, Topic>>;
  /**
   * Call it when the user or their claims change. Fetches a new token; without the option `token`, reconnects with the current cookies.
   * Refused topics are joined again. Unless the open connection keeps its identity, it closes, and the data of all channels is
   * cleared. Resolves when the server knows the user, or when a new connection is on its way.
   */
  renewToken(): Promise<void>;
  /** Closes the connection for good. */
  disconnect(): void;
  /** Calls `listener` after each change of `status` or `error` until the returned function is called. */
  onStatus(listener: () => void): () => void;
}

/**
 * Connects to a socket of a server. `App` is the type of the socket, imported from the server with `import type`:
 * `connect<App>("/socket")`. For other servers it is an interface that declares the channels. Call it once, outside of components.
 * During server rendering it opens no connection.
 */
export function connect<App extends object = AnyChannels>(
  url: string,
  options: ConnectOptions = {},
): Client<App> {
  return createClient(url, options, undefined);
}

/** `defaultTransport`: the `WebSocket` class of the runtime, if that is not the global one. */
export function createClient<App>(
  url: string,
  options: ConnectOptions,
  defaultTransport: ConnectOptions["transport"],
): Client<App> {
  const transport = options.transport ?? defaultTransport;
  const socket = createSocket(url, { ...options, ...(transport && { transport }) });

  // A server may only be rendering a page, which makes a client and never uses it. A program that brings a transport is not such a server.
  const mayBeRendering = isServer() && options.transport === undefined;
  if (!mayBeRendering) socket.activate();

  return clientOf(socket);
}

/** It does not connect yet. */
export function createSocket(url: string, options: ConnectOptions): Socket {
  for (const name of ["token", "user"] as const)
    if (typeof options[name] === "string")
      throw new TypeError(`\`${name}\` must be a function that returns it`);

  // A script may change its object for the next client.
  const { params = {} } = options;
  return new Socket(addressOf(url), {
    ...options,
    params: typeof params === "function" ? params : { ...params },
  });
}

export function clientOf<App>(socket: Socket): Client<App> {
  // A plain object with bound functions, so that it can be destructured, and wrapped by Vue.
  const client: object = {
    get status() {
      socket.activate();
      return socket.status;
    },
    get error() {
      socket.activate();
      return socket.error;
    },
    channel: (topic: string, options?: AnyChannelOptions) => createChannel(socket, topic, options),
    onStatus: (listener: () => void) => {
      socket.activate();
      return socket.statusListeners.add(listener);
    },
    renewToken: () => socket.renewal.signIn(),
    disconnect: () => socket.disconnect(),
  };
  // Its types only restrict the callers.
  return client as Client<App>;
}
