/**
 * A receipt is the promise that a broadcast of the server returns. An arrow function such as `() => endpoint.broadcast(…)` returns it
 * without meaning to, so a callback that must be synchronous may return one.
 */
const receipts = new WeakSet<object>();

export function asReceipt(promise: Promise<void>): Promise<void> {
  receipts.add(promise);
  return promise;
}

export function isReceipt(promise: Promise<unknown>): boolean {
  return receipts.has(promise);
}

/** The receipt of all broadcasts that aren't stored. */
export const SENT = asReceipt(Promise.resolve());
