import { lengthBytes } from "./wire.js";

/** Splits a byte stream into frames. Copies data only if a frame spans two chunks. */
export class FrameReader {
  /** Largest frame accepted, without its length. Raised after the peer is authenticated. */
  frameBytesMax: number;
  readonly #onFrame: (buffer: Buffer, start: number, end: number) => boolean;
  /** Chunks that end with an incomplete frame. */
  #chunks: Uint8Array[] = [];
  #size = 0;
  /** Bytes of the incomplete frame, or of its length if that is unknown. */
  #needed = lengthBytes;

  /** `onFrame` handles one frame: `buffer[start]` is its kind, the body ends before `end`. It returns false to stop reading. */
  constructor(frameBytesMax: number, onFrame: (buffer: Buffer, start: number, end: number) => boolean) {
    this.frameBytesMax = frameBytesMax;
    this.#onFrame = onFrame;
  }

  /** Reads the next chunk of the stream. Returns false if a frame is empty or too large; then nothing more can be read. */
  push(chunk: Uint8Array): boolean {
    this.#chunks.push(chunk);
    this.#size += chunk.length;
    if (this.#size < this.#needed) return true;

    const { buffer, byteOffset, byteLength } =
      this.#chunks.length === 1 ? chunk : Buffer.concat(this.#chunks);
    const whole = Buffer.from(buffer, byteOffset, byteLength);

    this.#needed = lengthBytes;
    let offset = 0;
    while (whole.length - offset >= this.#needed) {
      const start = offset + lengthBytes;
      const length = whole.readUInt32BE(offset);
      if (length === 0 || length > this.frameBytesMax) return false;

      this.#needed = lengthBytes + length;
      if (start + length > whole.length) break;
      if (!this.#onFrame(whole, start, start + length)) return true;

      offset = start + length;
      this.#needed = lengthBytes;
    }

    this.#size = whole.length - offset;
    this.#chunks = this.#size === 0 ? [] : [whole.subarray(offset)];
    return true;
  }
}
