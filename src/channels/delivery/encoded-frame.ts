import { Buffer } from "node:buffer";
import type { Frame, FrameBatch } from "../frame.js";

/** Escapes in JSON. The group matches an unpaired surrogate. */
const ESCAPE = /\\(?:ud[89ab][\da-f]{2}\\ud[c-f][\da-f]{2}|(ud[89a-f][\da-f]{2})|.)/gi;

/**
 * JSON with well-formed Unicode: an unpaired surrogate, such as `slice` can leave of an emoji, becomes U+FFFD. Clients
 * in other languages fail on it. `JSON.stringify` escapes only these in lower case.
 */
function wellFormed(json: string): string {
  if (!json.includes("\\ud")) return json;
  return json.replace(ESCAPE, (match, half?: string) => (half === undefined ? match : "\\ufffd"));
}

export class EncodedFrame implements Frame {
  readonly text: string | undefined;
  readonly binary: Uint8Array | undefined;
  readonly byteLength: number;
  wire: Uint8Array | undefined = undefined;
  countedBy = 0;

  /** `content` is JSON, or bytes that the caller must not change afterwards. `isExact`: unpaired surrogates stay. */
  constructor(content: string | Uint8Array, isExact = false) {
    const isText = typeof content === "string";
    if (isText) this.text = isExact ? content : wellFormed(content);
    else this.text = undefined;

    this.binary = isText ? undefined : content;
    this.byteLength = Buffer.byteLength(this.text ?? content);
  }
}

/** Frames for one write. Clients that receive the same frames share a batch. */
export class Batch implements FrameBatch {
  readonly frames: readonly Frame[];
  readonly byteLength: number;
  wire: Uint8Array | undefined = undefined;
  countedBy = 0;

  constructor(frames: readonly Frame[]) {
    this.frames = frames;
    this.byteLength = frames.reduce((sum, { byteLength }) => sum + byteLength, 0);
  }

  static join(items: readonly (Frame | Batch)[]): Batch {
    // `flatMap` takes many times as long.
    const frames: Frame[] = [];

    for (const item of items) {
      if (item instanceof Batch) for (const frame of item.frames) frames.push(frame);
      else frames.push(item);
    }
    return new Batch(frames);
  }
}
