import { subscribe } from "node:diagnostics_channel";
import { Socket } from "node:net";

/** Bytes that this process has sent and received by TCP. */
export interface WireBytes {
  readonly sent: number;
  readonly received: number;
}

/** Counts the traffic of all further TCP sockets. Returns a function that reads the sums. */
export function watchWire(): () => WireBytes {
  const sockets: Socket[] = [];
  const keep = (message: unknown): void => {
    // The documented message of this channel.
    sockets.push((message as { readonly socket: Socket }).socket);
  };
  subscribe("net.server.socket", keep);

  // On Node 20, the channel `net.client.socket` misses `new Socket().connect()`, which `pg` uses.
  Socket.prototype.connect = new Proxy(Socket.prototype.connect, {
    apply(connect, socket: Socket, args) {
      sockets.push(socket);
      return Reflect.apply(connect, socket, args);
    },
  });

  return () => ({
    sent: sockets.reduce((sum, socket) => sum + socket.bytesWritten, 0),
    received: sockets.reduce((sum, socket) => sum + socket.bytesRead, 0),
  });
}
