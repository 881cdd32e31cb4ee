import type { Socket } from "node:net";

/** Reads a connection until another reader takes over. Readers share the socket's listeners, because new ones take time and memory. */
export interface SocketReader {
  received(bytes: Buffer, socket: Socket): void;
  /** The client has ended its side. The connection stays open until the reader ends the other one. */
  ended(socket: Socket): void;
  closed(socket: Socket): void;
}

export interface ReadSocket extends Socket {
  reader?: SocketReader | undefined;
}

function onData(this: ReadSocket, bytes: Buffer): void {
  this.reader?.received(bytes, this);
}

function onEnd(this: ReadSocket): void {
  this.reader?.ended(this);
}

function onError(this: ReadSocket): void {
  this.destroy();
}

function onClose(this: ReadSocket): void {
  this.reader?.closed(this);
}

export function readWith(socket: ReadSocket, reader: SocketReader): void {
  if (socket.reader === undefined) {
    socket.on("data", onData).on("end", onEnd).on("error", onError).on("close", onClose);
  }

  socket.allowHalfOpen = true;
  socket.reader = reader;
}

/** Pauses the connection and leaves it to other code, unless this has happened already. */
export function release(socket: ReadSocket): void {
  if (socket.reader === undefined) return;

  socket.off("data", onData).off("end", onEnd).off("error", onError).off("close", onClose);
  socket.reader = undefined;
  socket.pause();
}
