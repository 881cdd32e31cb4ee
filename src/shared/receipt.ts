/**
 * A receipt is the promise that a broadcast of the server returns. An arrow function such as `() => endpoint.broadcast(…)` returns it
 * without meaning to, so a callback that must be synchronous may return one.
 */
const RECEIPT = Symbol("receipt");

export function asReceipt(promise: Promise<void>): Promise<void> {
  return Object.assign(promise, { [RECEIPT]: true });
}

export function isReceipt(promise: Promise<unknown>): boolean {
  return RECEIPT in promise;
}

/** The receipt of all broadcasts that aren't stored. */
export const SENT = asReceipt(Promise.resolve());
