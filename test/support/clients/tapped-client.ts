import { onTestFinished } from "vitest";
import { WebSocket } from "ws";
import { type ConnectOptions, connect } from "../../../src/client.js";

/** One direction of a connection. */
class Lane {
  /** All frames that have entered, also those that wait or were lost. */
  readonly frames: string[] = [];
  #waiting: (() => void)[] = [];
  #holdsFrom: string | undefined;

  count(text: string): number {
    return this.frames.filter((frame) => frame.includes(text)).length;
  }

  /** Holds the next frame that contains `text`, and all after it. */
  hold(text = ""): void {
    this.#holdsFrom = text;
  }

  releaseOne(): void {
    this.#waiting.shift()?.();
  }

  release(): void {
    this.#holdsFrom = undefined;
    while (this.#waiting.length > 0) this.releaseOne();
  }

  drop(): void {
    this.#holdsFrom = undefined;
    this.#waiting = [];
  }

  pass(frame: string, deliver: () => void): void {
    this.frames.push(frame);

    const beginsHold = this.#holdsFrom !== undefined && frame.includes(this.#holdsFrom);
    if (beginsHold || this.#waiting.length > 0) this.#waiting.push(deliver);
    else deliver();
  }
}

/** Changes a text frame of the server. Undefined drops it. */
export type Rewrite = (frame: string) => string | undefined;

/** Empties the reply to the first heartbeat, so that the client takes the server for Phoenix. */
export const greetingAsPhoenix: Rewrite = (frame) => frame.replace(/\{[^{}]*"frame_bytes"[^{}]*\}/, "{}");

/** A `simurgh/client` whose frames the test can count, hold and lose. */
export function tappedClient<App extends object>(
  port: number,
  rewrite: Rewrite = (frame) => frame,
  options: ConnectOptions = {},
) {
  const up = new Lane();
  const down = new Lane();
  const sockets: WebSocket[] = [];

  class Transport extends WebSocket {
    constructor(url: string, protocols?: string[]) {
      super(url, protocols);
      sockets.push(this);
    }

    override emit(event: string, ...values: unknown[]): boolean {
      const [data, isBinary] = values;
      if (event !== "message" || isBinary) return super.emit(event, ...values);

      const frame = rewrite(String(data));
      if (frame !== undefined) down.pass(frame, () => super.emit(event, frame, false));
      return true;
    }

    override send(frame: string): void {
      up.pass(frame, () => super.send(frame));
    }
  }

  const client = connect<App>(`ws://127.0.0.1:${port}/socket`, { ...options, transport: Transport });
  onTestFinished(() => client.disconnect());

  /** The held frames are lost. */
  function cut(): void {
    sockets.at(-1)?.terminate();
    up.drop();
    down.drop();
  }
  return { client, up, down, cut };
}
