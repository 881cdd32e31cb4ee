import type { Frame, FrameBatch } from "../channels/frame.js";
import type { Sink } from "../channels/transport.js";
import type { Mount } from "../sockets/mount.js";

interface LocalClient {
  received(data: string | ArrayBuffer): void;
  closed(code: number, reason: string): void;
}

/** The server's end of a connection in the same process. */
export class LocalSink implements Sink {
  readonly queuedBytes = 0;
  readonly incompleteBytes = 0;
  readonly #mount: Mount;
  readonly #client: LocalClient;
  #pongs = 0;

  constructor(mount: Mount, client: LocalClient) {
    mount.crashes ??= [];
    this.#mount = mount;
    this.#client = client;
  }

  /** Each check finds a pong. During a rest, the checks are too rare to send their ping before the timeout. */
  get bytesReceived(): number {
    if (this.#mount.websocket?.pings) this.#pongs += 1;
    return this.#pongs;
  }

  write({ text, binary }: Frame): boolean {
    this.#client.received(text ?? new Uint8Array(binary ?? []).buffer);
    return true;
  }

  writeAll({ frames }: FrameBatch): boolean {
    for (const frame of frames) this.write(frame);
    return true;
  }

  close(code: number, reason: string): void {
    this.#client.closed(code, reason);
  }

  terminate(): void {
    this.close(1006, "");
  }

  ping(): void {}
  countQueue(): void {}
  pause(): void {}
  resume(): void {}
}
