import { constants, deflateRaw, deflateRawSync, inflateRawSync } from "node:zlib";
import type { Frame, FrameBatch } from "../../channels/frame.js";
import type { BufferTally } from "../../channels/transport.js";
import { BLOCK_END, BLOCKING_BYTES_MAX, type Inflated } from "./inflate-message.js";
import { NodeSink } from "./node-sink.js";
import { encodeWire, wireOf } from "./websocket-frames.js";

/** Compression would save less than the headers of a packet. */
const SMALL_BYTES = 256;

/** The size of the window has almost no effect on JSON. Clients may demand a small one. */
const DEFLATE = { finishFlush: constants.Z_SYNC_FLUSH, windowBits: 10 };

/** What clients with permessage-deflate receive. */
const wires = new WeakMap<Frame | FrameBatch, Uint8Array>();

/** Large frames that a thread has been given. All clients wait for the same result. */
const compressions = new WeakMap<Frame, Promise<void>>();

function compressedWireOf(frames: Frame | FrameBatch): Uint8Array {
  let wire = wires.get(frames);
  if (wire === undefined) {
    wire = "frames" in frames ? Buffer.concat(frames.frames.map(compressedWireOf)) : compress(frames);
    wires.set(frames, wire);
  }
  return wire;
}

function compress(frame: Frame): Uint8Array {
  if (frame.byteLength < SMALL_BYTES) return wireOf(frame);
  return wireOfDeflated(frame, deflateRawSync(frame.binary ?? frame.text ?? "", DEFLATE));
}

function wireOfDeflated(frame: Frame, deflated: Buffer): Uint8Array {
  return encodeWire(frame, deflated.subarray(0, -BLOCK_END.length));
}

/** The frames that a thread has to compress before `compressedWireOf` is quick. */
function largeFramesOf(frames: Frame | FrameBatch): readonly Frame[] {
  const all = "frames" in frames ? frames.frames : [frames];
  return all.filter((frame) => frame.byteLength > BLOCKING_BYTES_MAX && !wires.has(frame));
}

function compressInThread(frame: Frame): Promise<void> {
  const running = compressions.get(frame);
  if (running !== undefined) return running;

  const compression = new Promise<void>((resolve) => {
    deflateRaw(
      frame.binary ?? frame.text ?? "",
      { ...DEFLATE, chunkSize: BLOCKING_BYTES_MAX },
      (error, deflated) => {
        // The protocol allows any message without compression.
        wires.set(frame, error === null ? wireOfDeflated(frame, deflated) : wireOf(frame));
        resolve();
      },
    );
  });
  compressions.set(frame, compression);
  return compression;
}

/** A write that waits for a thread, and what must not overtake it. */
interface WaitingWrite {
  readonly frames: Frame | FrameBatch;
  readonly following: (() => void)[];
}

/**
 * Compresses frames, for clients with permessage-deflate. Only large frames go to the threads of `node:zlib`: the others would wait for
 * a thread much longer than their compression takes. Meanwhile the sink counts as full.
 */
export class DeflateSink extends NodeSink {
  #waiting: WaitingWrite | undefined = undefined;

  override write(frame: Frame): boolean {
    return this.#send(frame);
  }

  override writeAll(batch: FrameBatch): boolean {
    return this.#send(batch);
  }

  override ping(id?: number): void {
    if (this.#waiting === undefined) super.ping(id);
    else this.#waiting.following.push(() => this.ping(id));
  }

  override close(code: number, reason: string): void {
    if (this.#waiting === undefined) super.close(code, reason);
    else this.#waiting.following.push(() => this.close(code, reason));
  }

  override get queuedBytes(): number {
    return super.queuedBytes + (this.#waiting?.frames.byteLength ?? 0);
  }

  override countQueue(tally: BufferTally): void {
    super.countQueue(tally);
    if (this.#waiting !== undefined) tally.addFrame(this.#waiting.frames);
  }

  #send(frames: Frame | FrameBatch): boolean {
    if (this.#waiting !== undefined) {
      this.#waiting.following.push(() => this.#send(frames));
      return false;
    }

    const large = frames.byteLength > BLOCKING_BYTES_MAX ? largeFramesOf(frames) : undefined;
    if (large === undefined || large.length === 0) return this.writeBytes(compressedWireOf(frames));

    const waiting = { frames, following: [] };
    this.#waiting = waiting;
    void Promise.all(large.map(compressInThread)).then(() => this.#finish(waiting));
    return false;
  }

  #finish({ frames, following }: WaitingWrite): void {
    this.#waiting = undefined;
    // `ws` may have answered a close frame of the client meanwhile. Nothing may follow that.
    if (this.ws !== undefined && this.ws.readyState !== this.ws.OPEN) return;

    const hasRoom = this.writeBytes(compressedWireOf(frames));
    for (const call of following) call();
    if (hasRoom) this.drained();
  }

  /** A large message goes to `ws`, and from there to a thread. So does one with blocks after a final one. */
  protected override inflate(data: Buffer): Buffer | undefined {
    try {
      const options = {
        finishFlush: constants.Z_SYNC_FLUSH,
        maxOutputLength: Math.min(BLOCKING_BYTES_MAX, this.transport.settings.frameBytesMax),
        info: true,
      };

      // The types of Node do not know what `info` returns.
      const { buffer, engine } = inflateRawSync(
        Buffer.concat([data, BLOCK_END]),
        options,
      ) as unknown as Inflated;
      return engine.bytesWritten >= data.length ? buffer : undefined;
    } catch {
      return undefined;
    }
  }
}
