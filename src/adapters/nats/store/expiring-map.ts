import type { Clock } from "../../../shared/clock.js";

/** A map that forgets each value some time after it was set. It has no timer: calls free the memory of expired values. */
export class ExpiringMap<Value> {
  readonly #clock: Clock;
  readonly #lifetimeMs: number;
  readonly #entries = new Map<string, { readonly value: Value; readonly expiresAtMs: number }>();
  #nextSweepMs = 0;

  constructor(clock: Clock, lifetimeMs: number) {
    this.#clock = clock;
    this.#lifetimeMs = lifetimeMs;
  }

  get(key: string): Value | undefined {
    const entry = this.#entries.get(key);
    return entry !== undefined && entry.expiresAtMs > this.#clock.monotonic() ? entry.value : undefined;
  }

  set(key: string, value: Value): void {
    this.sweep();
    this.#entries.set(key, { value, expiresAtMs: this.#clock.monotonic() + this.#lifetimeMs });
  }

  delete(key: string): void {
    this.#entries.delete(key);
  }

  /** Removes the expired values, at most once in a lifetime. */
  sweep(): void {
    const nowMs = this.#clock.monotonic();
    if (nowMs < this.#nextSweepMs) return;

    this.#nextSweepMs = nowMs + this.#lifetimeMs;
    for (const [key, { expiresAtMs }] of this.#entries) if (expiresAtMs <= nowMs) this.#entries.delete(key);
  }
}
