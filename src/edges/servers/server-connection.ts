import type { Clock } from "../../contracts/clock.js";
import { settlesWithin } from "../../runtime/settles-within.js";
import { systemRandom } from "../system/random.js";
import type { BrokerConnect } from "./driver.js";

/** How long an attempt to connect, or a request, may take. */
export const SERVER_TIMEOUT_MS = 5_000;

/** For this time after an attempt has failed, requests fail with its error. */
const RETRY_MS = 200;

/** What a store needs to know about one kind of server. */
export interface Connector<Link> {
  /** Makes one attempt, and releases everything if it fails. */
  connect(request: BrokerConnect): Promise<Link>;
  /** Whether an error concerns only its request, so that the link can stay. */
  isHarmless(cause: unknown): boolean;
}

/** The link of a store to Redis or NATS. A link that fails is dropped, and the next request opens another one. */
export class ServerConnection<Link extends { destroy(): void }> {
  readonly #connector: Connector<Link>;
  readonly #clock: Clock;
  #state:
    | { readonly kind: "idle" }
    | { readonly kind: "linked"; readonly link: Promise<Link> }
    | { readonly kind: "failed"; readonly cause: unknown; readonly atMs: number }
    | { readonly kind: "closed" } = { kind: "idle" };

  constructor(connector: Connector<Link>, clock: Clock) {
    this.#connector = connector;
    this.#clock = clock;
  }

  /** Runs requests on the link. Rejects if there is none, or if they take too long. */
  async use<Result>(work: (link: Link) => Promise<Result>): Promise<Result> {
    const opening = this.#link();
    const link = await opening;

    try {
      const result = work(link);
      if (await settlesWithin(this.#clock, SERVER_TIMEOUT_MS, result)) return await result;
      throw new Error(`no answer within ${SERVER_TIMEOUT_MS} ms`);
    } catch (cause) {
      if (!this.#connector.isHarmless(cause)) this.#drop(opening);
      throw cause;
    }
  }

  close(): void {
    if (this.#state.kind === "linked") this.#drop(this.#state.link);
    this.#state = { kind: "closed" };
  }

  #link(): Promise<Link> {
    const state = this.#state;
    if (state.kind === "linked") return state.link;
    if (state.kind === "closed") throw new Error("the store is closed");
    if (state.kind === "failed" && this.#clock.monotonic() - state.atMs < RETRY_MS) throw state.cause;

    const drop = () => this.#drop(link);
    const link = this.#connector.connect({
      handler: { onMessage: () => {}, onRefused: () => {}, onLeaving: drop, onLost: drop },
      nodeName: "store",
      timeoutMs: SERVER_TIMEOUT_MS,
      clock: this.#clock,
      random: systemRandom,
    });
    this.#state = { kind: "linked", link };

    link.catch((cause: unknown) => {
      if (this.#isCurrent(link)) this.#state = { kind: "failed", cause, atMs: this.#clock.monotonic() };
    });
    return link;
  }

  #isCurrent(link: Promise<Link>): boolean {
    return this.#state.kind === "linked" && this.#state.link === link;
  }

  #drop(link: Promise<Link>): void {
    if (!this.#isCurrent(link)) return;

    this.#state = { kind: "idle" };
    // Those who wait for a link that does not open get its error.
    link.then((open) => open.destroy()).catch(() => {});
  }
}
