import type { ChannelLease } from "./channel-lease.js";
import type { UntypedClient } from "./untyped.js";

const byClient = new WeakMap<UntypedClient, Leases>();

/** The leases of one client. */
export class Leases {
  readonly active = new Set<ChannelLease>();
  /** Those whose components are about to subscribe. */
  readonly coming = new Set<ChannelLease>();
  #isReviewDue = false;

  static of(client: UntypedClient): Leases {
    const leases = byClient.get(client) ?? new Leases();
    byClient.set(client, leases);
    return leases;
  }

  /** Lets the components that were overruled claim their topics again, once all that go in this turn are gone. */
  reviewSoon(): void {
    if (this.#isReviewDue) return;
    this.#isReviewDue = true;

    queueMicrotask(() => {
      this.#isReviewDue = false;
      for (const lease of [...this.active]) if (lease.claim.isOverruled && lease.isPresent) lease.touch();
    });
  }
}
