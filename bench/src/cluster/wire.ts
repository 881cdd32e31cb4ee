import { subscribe } from "node:diagnostics_channel";
import { Socket } from "node:net";

/** Bytes that this process has sent and received by TCP. */
export interface WireBytes {
  readonly sent: number;
  readonly received: number;
}

/** Counts the traffic of all further TCP sockets. Returns a function that reads the sums, without the connections to some ports. */
export function watchWire(): (ignoredPorts?: readonly number[]) => WireBytes {
  /** With the port of the listening side, which a closed socket no longer knows. */
  const ports = new Map<Socket, number | undefined>();
  const keep = (message: unknown): void => {
    // The documented message of this channel.
    const { socket } = message as { readonly socket: Socket };
    ports.set(socket, socket.localPort);
  };
  subscribe("net.server.socket", keep);

  // On Node 20, the channel `net.client.socket` misses `new Socket().connect()`, which `pg` uses.
  Socket.prototype.connect = new Proxy(Socket.prototype.connect, {
    apply(connect, socket: Socket, args) {
      socket.once("connect", () => ports.set(socket, socket.remotePort));
      return Reflect.apply(connect, socket, args);
    },
  });

  return (ignoredPorts = []) => {
    const sockets = [...ports.keys()].filter(
      (socket) => !ignoredPorts.some((port) => port === ports.get(socket)),
    );
    return {
      sent: sockets.reduce((sum, socket) => sum + socket.bytesWritten, 0),
      received: sockets.reduce((sum, socket) => sum + socket.bytesRead, 0),
    };
  };
}
