import type { PubSub } from "../channels/delivery/pubsub.js";
import type { Cancel, Clock } from "../shared/clock.js";
import type { Logger } from "../shared/logger.js";
import type { NodeStatuses } from "./node-statuses.js";

/** Milliseconds between two checks for a conflict to log. */
const CHECK_MS = 1_000;

export interface KeyConflictContext {
  readonly pubsub: PubSub;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly statuses: NodeStatuses;
}

/**
 * Nodes that were started without a secret have each made up their key, and refuse each other's tokens. If they have tokens, only the
 * node that started first is ready: it then signs and verifies all of them, and the application stays up.
 */
export class KeyConflict {
  readonly #context: KeyConflictContext;
  /** Until then, this node may not have heard of the others. Monotonic. */
  #listensUntilMs = Number.POSITIVE_INFINITY;
  #isLogged = false;

  constructor(context: KeyConflictContext) {
    this.#context = context;
  }

  /** Call it when the statuses have started. Returns a function that stops it. */
  start(): Cancel {
    const { pubsub, clock, statuses } = this.#context;
    const listen = (): void => {
      this.#listensUntilMs = clock.monotonic() + statuses.heardWithinMs;
    };
    listen();

    const unwatch = pubsub.watch((event) => {
      if (event.type === "engine_up") listen();
    });
    const cancelChecks = clock.every(CHECK_MS, () => this.#logOnce());

    return () => {
      unwatch();
      cancelChecks();
    };
  }

  /** Whether a client that is sent to this node may have a token of another one. */
  get preventsReadiness(): boolean {
    const { pubsub, clock, statuses } = this.#context;
    const ownSinceMs = statuses.own?.madeUpKeySinceMs;
    if (ownSinceMs === undefined) return false;
    if (clock.monotonic() < this.#listensUntilMs) return true;

    // All nodes compare the same reported times, so a wrong clock does not make them disagree.
    return this.#rivals().some(
      ({ name, sinceMs }) => sinceMs < ownSinceMs || (sinceMs === ownSinceMs && name < pubsub.nodeName),
    );
  }

  /** The nodes that serve the same clients with a key of their own. */
  #rivals(): { readonly name: string; readonly sinceMs: number }[] {
    return this.#context.statuses
      .takingClients()
      .flatMap(({ name, madeUpKeySinceMs: sinceMs }) => (sinceMs === undefined ? [] : { name, sinceMs }));
  }

  #logOnce(): void {
    const { logger, statuses } = this.#context;
    const [rival] = statuses.own?.madeUpKeySinceMs === undefined ? [] : this.#rivals();

    if (rival !== undefined && !this.#isLogged) {
      logger.error("nodes without a secret refuse each other's tokens, so only the oldest is ready", {
        peer: rival.name,
        fix: "set SIMURGH_SECRET to the same value on all nodes, such as the output of: openssl rand -base64 32",
      });
    }
    this.#isLogged = rival !== undefined;
  }
}
