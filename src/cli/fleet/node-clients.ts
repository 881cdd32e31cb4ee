import type { ChildProcess, SendHandle } from "node:child_process";
import type { Socket } from "node:net";
import { AdmissionQueue } from "../../limits/admission-queue.js";
import { systemClock } from "../../system/clock.js";
import { sendable } from "../../system/tcp-handles.js";
import type { ServerProcess } from "../balancer/balancer.js";
import type { NodeCommand } from "./messages.js";

/** Clients that give up stay in this queue, because nothing reads their connections. So it can keep its order longer than a node does. */
const LONG_WAIT_MS = 5_000;

interface PendingClient {
  readonly socket: Socket;
  readonly settle: (isTaken: boolean) => void;
}

/**
 * The clients that the embedded load balancer passes to the current process of a node. The process takes one in each turn of its event
 * loop. The others wait here and not in the queue of Node.js, which would pass on the oldest ones first, long after they have given up.
 */
export class NodeClients implements ServerProcess {
  #child: ChildProcess | undefined;
  #takesHandles = false;
  #lastId = 0;
  /** Open connections, as the process has reported them. */
  #open = 0;
  readonly #waiting = new AdmissionQueue<PendingClient>(systemClock, LONG_WAIT_MS);
  /** The connections that were sent, and that the process has not confirmed yet. By their id. */
  readonly #sent = new Map<number, PendingClient>();
  #isSending = false;

  /** Sets the current process. Undefined: it has exited. */
  setProcess(child: ChildProcess | undefined, takesHandles = false): void {
    this.#child = child;
    this.#takesHandles = takesHandles;
    this.#open = 0;
    this.#isSending = false;

    for (const client of [...this.#sent.values(), ...this.#waiting]) {
      this.#waiting.delete(client);
      client.settle(false);
    }
    this.#sent.clear();
  }

  get connections(): number {
    return this.#open + this.#sent.size + this.#waiting.size;
  }

  async takeOver(socket: Socket): Promise<boolean> {
    if (this.#child?.connected !== true) return false;

    const isTaken = await new Promise<boolean>((settle) => {
      const client = { socket, settle };
      // After a timeout. For example, the process gets no message if it has too many open files.
      socket.once("close", () => this.#forget(client));
      this.#waiting.add(client);
      this.#sendNext();
    });

    // Closes the connection in this process only.
    if (isTaken) socket.destroy();
    return isTaken;
  }

  #sendNext(): void {
    const child = this.#child;
    const client = this.#isSending ? undefined : this.#waiting.peek();
    if (child === undefined || client === undefined) return;

    const id = ++this.#lastId;
    this.#waiting.delete(client);
    this.#sent.set(id, client);
    this.#isSending = true;

    sendClient(child, id, this.#takesHandles ? sendable(client.socket) : client.socket, () => {
      if (this.#child !== child) return;
      this.#isSending = false;
      this.#sendNext();
    });
  }

  /** The process has taken over all connections up to the id `taken`. */
  report(open: number, taken: number): void {
    this.#open = open;
    for (const [id, client] of this.#sent) if (id <= taken) this.#forget(client);
  }

  #forget(client: PendingClient): void {
    this.#waiting.delete(client);
    for (const [id, sent] of this.#sent) if (sent === client) this.#sent.delete(id);
    client.settle(true);
  }

  kill(): void {
    this.#child?.kill("SIGKILL");
  }
}

/**
 * Sends a connection, which also stays open in this process. Node.js writes it when the process has received the one before, and then calls
 * `onWritten`. If the process has just exited, the event "exit" follows.
 */
function sendClient(child: ChildProcess, id: number, connection: SendHandle, onWritten: () => void): void {
  const command: NodeCommand = { type: "simurgh:client", id };
  child.send(command, connection, { keepOpen: true }, onWritten);
}
