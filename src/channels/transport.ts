import type { Frame, FrameBatch } from "./frame.js";

/** Measures the memory that connections use. Shared data is counted once. */
export interface BufferTally {
  /** A unique number. */
  readonly id: number;
  /** Adds bytes that belong to one connection only. */
  add(bytes: number): void;
  addFrame(frame: Frame | FrameBatch): void;
  /** Adds encoded frames that wait to be sent. */
  addChunk(chunk: Uint8Array): void;
}

/**
 * Sends to one client. Implemented by the transports.
 *
 * Frames MUST arrive complete and in order. After `close` or `terminate` all calls are ignored. No call ever
 * throws.
 */
export interface Sink {
  /** Writes a frame. Returns false if the client's buffer is full; `SinkHandler.onDrain` follows. */
  write(frame: Frame): boolean;
  /** Writes several frames at once. Returns the same as `write`. */
  writeAll(batch: FrameBatch): boolean;
  /** Bytes written but not yet accepted by the client's system. */
  readonly queuedBytes: number;
  /** Bytes of an incomplete incoming message. Always 0 if the runtime does not report them. */
  readonly incompleteBytes: number;
  /** Adds the memory that the queue uses. */
  countQueue(tally: BufferTally): void;
  /** Bytes received from the client so far. Distinguishes idle clients from active ones. */
  readonly bytesReceived: number;
  /**
   * Sends a ping after everything written before. The client's system answers, which increases `bytesReceived`. With an `id`, from 0 to
   * 255, the answer also calls `SinkHandler.onPong`.
   */
  ping(id?: number): void;
  /** Closes the connection with a code and a reason, after everything written before. */
  close(code: number, reason: string): void;
  /** Closes the connection at once, without a close frame, and drops the queue. */
  terminate(): void;
  /** Stops reading from the client until `resume`. Frames that were already read MAY still be delivered. */
  pause(): void;
  resume(): void;
  /** True if `pause` holds the client back, however much it sends. Only then do large frames wait while the node is busy. */
  readonly hasBackpressure?: boolean;
  /** True if the client cannot read binary frames, which are then left out. */
  readonly dropsBinary?: boolean;
}

/** The side that closed a connection first. A lost connection counts for the client. */
export type ClosedBy = "client" | "server";

/** Callbacks of a transport. `onClose` is called exactly once, as the last one. */
export interface SinkHandler {
  /** `byteLength` is the size of the text in UTF-8. Default: its number of characters. */
  onText(text: string, byteLength?: number): void;
  /** The receiver may keep the bytes. */
  onBinary(bytes: Uint8Array): void;
  onDrain(): void;
  /** The client has answered the ping with this id, or claims so. */
  onPong?(id: number): void;
  /** `by` is "server" if the transport itself has closed the connection, for example at a limit. Default: "client". */
  onClose(code: number, reason: string, by?: ClosedBy): void;
}
