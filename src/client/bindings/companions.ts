import { keyOf } from "../join-params.js";
import type { ChannelLease } from "./channel-lease.js";
import { read } from "./compare-params.js";
import type { ParamsClaim } from "./params-claim.js";

/** The components that had the topic when one was hidden. If that one has no params, they tell which ones it has shared. */
export class Companions {
  #leases: readonly ChannelLease[] = [];

  add(leases: readonly ChannelLease[]): void {
    this.#leases = [...new Set([...this.#leases, ...leases])].filter(({ canReturn }) => canReturn);
  }

  clear(): void {
    this.#leases = [];
  }

  /** Then nothing tells which of two pages the component belongs to. */
  get disagree(): boolean {
    return this.#leases.some(({ claim }) => claim.isOverruled);
  }

  get haveParams(): boolean {
    return this.#claims.some(({ hasParams }) => hasParams);
  }

  /** One that still has the params with this key. */
  lenderOf(key: string | undefined): ParamsClaim | undefined {
    if (this.disagree) return undefined;
    return this.#claims.find((claim) => claim.hasParams && keyOf(read(claim.current) ?? {}) === key);
  }

  get #claims(): ParamsClaim[] {
    return this.#leases
      .filter(({ canReturn, isCurrent }) => canReturn && isCurrent)
      .map(({ claim }) => claim);
  }
}
