import type { Socket } from "node:net";
import { WebSocket } from "ws";
import { sum } from "../stats.js";

/** The connections of one client. */
export class Line {
  readonly #sockets: Socket[] = [];
  #latest: WebSocket | undefined = undefined;

  /** The class that the client must connect with. */
  readonly WebSocket = watchedWebSocket((webSocket, socket) => {
    this.#latest = webSocket;
    this.#sockets.push(socket);
  });

  /** Both directions of all TCP sockets so far, with their handshakes. */
  get bytes(): number {
    return sum(this.#sockets.map(bytesOf));
  }

  get bytesOfLatestConnection(): number {
    return sum(this.#sockets.slice(-1).map(bytesOf));
  }

  /** The client gets no further message on its present connection. */
  deafen(): void {
    this.#latest?.removeAllListeners("message");
  }

  cut(): void {
    this.#latest?.terminate();
  }
}

function bytesOf(socket: Socket): number {
  return socket.bytesRead + socket.bytesWritten;
}

function watchedWebSocket(connected: (webSocket: WebSocket, socket: Socket) => void) {
  return class extends WebSocket {
    constructor(url: string, protocols?: string[]) {
      super(url, protocols);
      this.once("upgrade", ({ socket }) => connected(this, socket));
    }
  } as new (
    url: string,
    protocols?: string[],
  ) => object; // A declaration file cannot name the class.
}
