import { SessionAuth } from "../auth/session-auth.js";
import type { EndpointCore } from "../endpoint/endpoint.js";
import type { Cancel } from "../shared/clock.js";

/** How long periodic work keeps its usual pace after each call of a test client. */
const AWAKE_MS = 60_000;

/** The period of that work afterwards. */
const REST_MS = 300_000;

/** Until their endpoints stop. */
const running = new Set<FakeTime>();

/** Lets the periodic work of an endpoint rest while a test skips a long time. */
export class FakeTime {
  readonly #core: EndpointCore;
  /** A rest sets the endpoint's timers anew. They must not move to fake timers that a later test installs, and then discards. */
  readonly #fakeClock: unknown;
  /** Of the timer that begins or ends a rest. */
  #cancelTimer: Cancel | undefined = undefined;

  constructor(core: EndpointCore) {
    this.#core = core;
    this.#fakeClock = core.clock.fakeTimers();
    if (this.#fakeClock === undefined) return;

    running.add(this);
    for (const other of this.#othersAtStore()) other.wake();
  }

  /** Call it before a client acts or looks. */
  wake(): void {
    const { clock, state } = this.#core;
    this.#cancelTimer?.();
    clock.wake();

    const isFake = this.#fakeClock !== undefined && this.#fakeClock === clock.fakeTimers();
    this.#cancelTimer =
      isFake && state !== "stopped" ? clock.after(AWAKE_MS, () => this.#restIfAlone()) : undefined;
  }

  stop(): void {
    running.delete(this);
    this.#cancelTimer?.();
    this.#core.clock.wake();
  }

  /** Other nodes, and the servers of a store or an outbox, would take a resting endpoint for dead. */
  #restIfAlone(): void {
    const { clock, pubsub, store, outbox } = this.#core;
    const hasNoServers = pubsub.engine === "local" && store?.name === "memory" && outbox === undefined;
    if (!hasNoServers || this.#othersAtStore().length > 0) return;

    clock.rest(REST_MS);
    const leftMs = this.#nextTokenCheckAtMs() - clock.now();
    if (Number.isFinite(leftMs)) this.#cancelTimer = clock.after(leftMs, () => this.wake());
  }

  /** Rooms set timers for what is due during a rest. Tokens have none, so the rest must end for them. */
  #nextTokenCheckAtMs(): number {
    const timesS = [...this.#core.clients()].flatMap((client) => client.attachment(SessionAuth)?.dueS ?? []);
    return Math.min(...timesS) * 1_000;
  }

  #othersAtStore(): FakeTime[] {
    return [...running].filter((other) => other !== this && other.#core.store === this.#core.store);
  }
}
