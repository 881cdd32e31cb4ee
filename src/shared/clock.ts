/**
 * The source of time. The simulator replaces it.
 *
 * An implementation MUST run timers in the order of their due time. It MUST NOT run a timer early, after its
 * cancellation, or during the call that set it.
 */
export interface Clock {
  /** Wall clock, in milliseconds since 1970. May jump in either direction. */
  now(): number;
  /** Milliseconds since an arbitrary start. MUST NOT go backwards. */
  monotonic(): number;
  /** Runs `callback` once after `delayMs`. Returns a function that cancels it. Cancelling twice is allowed. */
  after(delayMs: number, callback: () => void): Cancel;
  /** Runs `callback` every `periodMs` until cancelled. */
  every(periodMs: number, callback: () => void): Cancel;
}

/** Cancels a timer or a subscription. */
export type Cancel = () => void;
