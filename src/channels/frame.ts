/**
 * An encoded message, shared by all connections that receive it. It MUST NOT be changed. `wire` is used by the
 * transport.
 */
export interface Frame {
  /** The content of a text frame. Undefined for a binary frame. */
  readonly text: string | undefined;
  /** The content of a binary frame. Undefined for a text frame. */
  readonly binary: Uint8Array | undefined;
  /** Size that counts against queue limits. */
  readonly byteLength: number;
  /** The frame with the header of the transport. Set by the first transport that sends it. */
  wire: Uint8Array | undefined;
  /** The `id` of the last `BufferTally` that counted this frame. */
  countedBy: number;
}

/** Frames that are sent in one write, shared by all connections that receive them. It MUST NOT be changed. */
export interface FrameBatch extends Pick<Frame, "byteLength" | "wire" | "countedBy"> {
  readonly frames: readonly Frame[];
}
