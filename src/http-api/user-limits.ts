import type { EndpointCore } from "../endpoint/endpoint.js";
import type { LimitReports } from "../limits/limit-reports.js";
import { TokenBucket } from "../limits/token-bucket.js";
import { webSocketDefaults } from "../options/option-groups.js";
import { optionTables } from "../options/option-tables.js";
import { readOptions } from "../options/read-options.js";
import { socketLimitDefaults } from "../options/socket-limits.js";
import { ApiFailure, tooLarge } from "./failure.js";

/** Limits of one user of the HTTP API on one node. The default of each is the lowest value among the sockets. */
export interface ApiLimits {
  /** Messages per second. A request without messages counts as one. Above it, requests get 429. */
  readonly messagesPerS: number;
  /** Messages that a user may send at once after a pause. */
  readonly messagesBurstMax: number;
  /** Bytes of bodies per second. Above it, requests get 429. */
  readonly bytesPerS: number;
  /** Bytes that a user may send at once after a pause. */
  readonly bytesBurstMax: number;
  /** Reads of history or presence per second. Above it, requests get 429. Default: `joinsPerS`, as a read costs as much as a join. */
  readonly readsPerS: number;
  /** Reads that a user may send at once after a pause. Default: `joinsBurstMax`. */
  readonly readsBurstMax: number;
  /** Bytes of one payload. Above it, the request gets 413. Default: `frameBytesMax`. */
  readonly payloadBytesMax: number;
}

type Rate = "messagesPerS" | "bytesPerS" | "readsPerS";

/** Idle users are not removed while there are fewer users than this. */
const SWEEP_USERS_MIN = 1_000;

/** The limiters of the users who have called this node lately. */
export class UserLimiters {
  readonly #limits: ApiLimits;
  readonly #reports: LimitReports;
  readonly #byUser = new Map<string, UserLimiter>();
  #sweepAtSize = SWEEP_USERS_MIN;

  /** Throws `endpoint_config_invalid` for invalid limits. */
  constructor(core: EndpointCore, given: Partial<ApiLimits> | undefined) {
    const table = { ...optionTables.apiLimits, defaults: limitsOfSockets(core) };
    this.#limits = readOptions(table, given);
    this.#reports = core.guards.reports;
  }

  of(user: string): UserLimiter {
    if (this.#byUser.size >= this.#sweepAtSize) this.#removeIdle();

    const limiter = this.#byUser.get(user) ?? new UserLimiter(this.#limits, this.#reports);
    this.#byUser.set(user, limiter);
    return limiter;
  }

  #removeIdle(): void {
    for (const [user, limiter] of this.#byUser) {
      if (limiter.isIdle) this.#byUser.delete(user);
    }
    this.#sweepAtSize = Math.max(SWEEP_USERS_MIN, 2 * this.#byUser.size);
  }
}

export class UserLimiter {
  readonly #limits: ApiLimits;
  readonly #reports: LimitReports;
  readonly #buckets: Readonly<Record<Rate, TokenBucket>>;

  constructor(limits: ApiLimits, reports: LimitReports) {
    this.#limits = limits;
    this.#reports = reports;
    this.#buckets = {
      messagesPerS: new TokenBucket(limits.messagesPerS, limits.messagesBurstMax),
      bytesPerS: new TokenBucket(limits.bytesPerS, limits.bytesBurstMax),
      readsPerS: new TokenBucket(limits.readsPerS, limits.readsBurstMax),
    };
  }

  /** Whether a new limiter would have the same state. */
  get isIdle(): boolean {
    const nowMs = performance.now();
    return Object.values(this.#buckets).every((bucket) => bucket.isFull(nowMs));
  }

  /** Counts a request as one message. Throws an `ApiFailure` above a limit, as do the other methods. */
  chargeRequest(bodyBytes: number): void {
    this.#take("messagesPerS", 1);
    this.#take("bytesPerS", bodyBytes);
  }

  /** Counts the further messages of a request. They are sent in any case: the next request waits for them. */
  chargeFurtherMessages(count: number): void {
    const nowMs = performance.now();
    for (let charged = 0; charged < count; charged++) this.#buckets.messagesPerS.spend(1, nowMs);
  }

  chargeRead(): void {
    this.#take("readsPerS", 1);
  }

  checkPayload(bytes: number): void {
    const { payloadBytesMax } = this.#limits;
    if (bytes <= payloadBytesMax) return;

    this.#reports.exceeded("api.payloadBytesMax");
    throw tooLarge(`the payload is limited to ${payloadBytesMax} bytes`);
  }

  #take(rate: Rate, amount: number): void {
    const waitMs = this.#buckets[rate].take(amount, performance.now());
    if (waitMs === 0) return;

    this.#reports.exceeded(`api.${rate}`);
    const headers = { "retry-after": String(Math.ceil(waitMs / 1_000)) };
    throw new ApiFailure(429, "rate_limited", `${rate} is exceeded: try again in ${waitMs} ms`, headers);
  }
}

/** What a user may do through the API is no more than what the strictest socket allows. */
function limitsOfSockets({ mounts }: EndpointCore): ApiLimits {
  const lowest = (values: readonly number[], byDefault: number) =>
    values.length === 0 ? byDefault : Math.min(...values);
  const lowestLimit = (name: keyof typeof socketLimitDefaults) =>
    lowest(
      mounts.map(({ limits }) => limits[name]),
      socketLimitDefaults[name],
    );
  const frameSizes = mounts.map(({ websocket }) => (websocket ?? webSocketDefaults).frameBytesMax);

  return {
    messagesPerS: lowestLimit("messagesPerS"),
    messagesBurstMax: lowestLimit("messagesBurstMax"),
    bytesPerS: lowestLimit("bytesPerS"),
    bytesBurstMax: lowestLimit("bytesBurstMax"),
    readsPerS: lowestLimit("joinsPerS"),
    readsBurstMax: lowestLimit("joinsBurstMax"),
    payloadBytesMax: lowest(frameSizes, webSocketDefaults.frameBytesMax),
  };
}
