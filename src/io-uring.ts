/**
 * Simurgh does not send with io_uring: it speeds up only bursts, and needs a native package (see decision 2 in the manual). These names are
 * accepted for earlier programs, and have no effect.
 */

export interface SendBatch {
  readonly name: string;
}

/**
 * Returns a value for the option `sendBatch`.
 * @deprecated It has no effect.
 */
export function ioUring(): SendBatch {
  return { name: "io_uring" };
}
