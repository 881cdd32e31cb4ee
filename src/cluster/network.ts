/** The address of a node. */
export interface Address {
  readonly host: string;
  readonly port: number;
}

/** Callbacks of a {@link Link}. They never overlap. `onClose` is called exactly once, as the last one. */
export interface LinkHandler {
  /** Receives the next bytes, in order, in chunks of any size. The receiver may keep them. */
  onData(bytes: Uint8Array): void;
  /** Called when the queue that made `write` return false is empty. */
  onDrain(): void;
  /** The link is closed. `reason` is logged, for example "end", "reset", "refused" or "timeout". */
  onClose(reason: string): void;
}

/**
 * A byte stream between two nodes: TCP, TLS, or simulated.
 *
 * It MUST keep the order and MUST NOT repeat or skip bytes. Bytes in transit MAY be lost only when the link closes.
 * `write` after the end is ignored.
 */
export interface Link {
  /** The remote address, for the log. */
  readonly remote: string;
  /** Another node passes the bytes on. The same text at both ends, and different for each link. */
  readonly relay?: string;
  /**
   * Bytes accepted but not yet passed to the operating system. MUST include all bytes that the link still refers
   * to.
   */
  readonly queuedBytes: number;
  /**
   * Sends bytes. They must not be changed until `queuedBytes` is 0. Returns false above the high-water mark;
   * `onDrain` follows.
   */
  write(bytes: Uint8Array): boolean;
  /** Closes the link after the queue was sent. */
  end(): void;
  /** Closes the link at once and drops the queue. */
  destroy(): void;
}

/** A bound listening address. */
export interface Listener {
  readonly address: Address;
  close(): Promise<void>;
}

/** Connects nodes with each other. */
export interface Network {
  /**
   * Accepts links at an address. `onLink` returns the handler of each new link. Rejects when the address is not
   * available.
   */
  listen(address: Address, onLink: (link: Link) => LinkHandler): Promise<Listener>;
  /** Opens a link to an address. Rejects when there is no answer within `timeoutMs`. */
  dial(address: Address, timeoutMs: number, onLink: (link: Link) => LinkHandler): Promise<void>;
}
