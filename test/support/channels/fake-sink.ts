import type { Frame, FrameBatch } from "../../../src/channels/frame.js";
import type { BufferTally, Sink, SinkHandler } from "../../../src/channels/transport.js";

/** A sink that records its frames. The test can fill its buffer. */
export class FakeSink implements Sink {
  /** The frames of each call of `write` or `writeAll`. */
  readonly writes: (string | Uint8Array)[][] = [];
  closing: { readonly code: number; readonly reason: string } | undefined = undefined;
  terminated = false;
  paused = false;
  queuedBytes = 0;
  bytesReceived = 0;
  incompleteBytes = 0;
  pings = 0;
  /** The id of the last ping. */
  pingId: number | undefined = undefined;
  /** Fills the buffer: frames are queued and `write` returns false. */
  full = false;
  /** Receives `onClose` when the sink is closed. Undefined: the client does not respond. */
  closesAtOnce: SinkHandler | undefined = undefined;

  write(frame: Frame): boolean {
    return this.#record([frame]);
  }

  writeAll({ frames }: FrameBatch): boolean {
    return this.#record(frames);
  }

  #record(frames: readonly Frame[]): boolean {
    if (this.closing !== undefined || this.terminated) return true;
    this.writes.push(frames.map((frame) => frame.text ?? frame.binary ?? ""));
    if (!this.full) return true;
    this.queuedBytes += frames.reduce((sum, frame) => sum + frame.byteLength, 0);
    return false;
  }

  /** Empties the buffer. */
  empty(handler: { onDrain(): void }): void {
    this.full = false;
    this.queuedBytes = 0;
    handler.onDrain();
  }

  countQueue(tally: BufferTally): void {
    tally.add(this.queuedBytes);
  }

  ping(id?: number): void {
    this.pingId = id;
    this.pings += 1;
  }

  close(code: number, reason: string): void {
    if (this.closing !== undefined || this.terminated) return;
    this.closing = { code, reason };
    this.closesAtOnce?.onClose(code, reason);
  }

  terminate(): void {
    this.terminated = true;
  }

  pause(): void {
    this.paused = true;
  }

  resume(): void {
    this.paused = false;
  }

  /** All frames in order. */
  get frames(): (string | Uint8Array)[] {
    return this.writes.flat();
  }

  /** The text frames, parsed. */
  get messages(): unknown[] {
    return this.frames.filter((frame) => typeof frame === "string").map((text) => JSON.parse(text));
  }
}
