import type { HealthPort } from "../../src/cluster/health.js";
import type { Address, Link, LinkHandler, Listener, Network } from "../../src/cluster/network.js";
import type { Prng } from "../support/prng.js";
import type { Wire } from "./link-end.js";
import { LinkEnd } from "./link-end.js";
import type { NetworkConditions } from "./network-conditions.js";
import type { Process } from "./process.js";
import type { Scheduler } from "./scheduler.js";

const ordinaryBytesPerMs = 2_000;

type OnLink = (link: Link) => LinkHandler;

/** A listener with its open connections. */
interface OpenPort {
  readonly process: Process;
  readonly onLink: OnLink;
  readonly ends: Set<LinkEnd>;
  onEmpty: (() => void) | undefined;
}

/** Both ends of a connection. */
export interface Connection {
  readonly ends: readonly [LinkEnd, LinkEnd];
  readonly hosts: readonly [string, string];
  readonly wire: Wire;
}

function keyOf({ host, port }: Address): string {
  return `${host}:${port}`;
}

/** A dial in progress. */
interface Attempt {
  readonly process: Process;
  readonly from: string;
  readonly to: Address;
  readonly onLink: OnLink;
  settled: boolean;
  resolve(): void;
  reject(reason: string): void;
}

/** A simulated network that implements the `Network` contract. */
export class SimNetwork {
  readonly #scheduler: Scheduler;
  readonly #conditions: NetworkConditions;
  readonly #chance: Prng;
  readonly #listeners = new Map<string, OpenPort>();
  /** Hosts that have disappeared. */
  readonly #dark = new Set<string>();
  readonly #connections = new Set<Connection>();
  #ids = 0;

  constructor(scheduler: Scheduler, conditions: NetworkConditions, chance: Prng) {
    this.#scheduler = scheduler;
    this.#conditions = conditions;
    this.#chance = chance;
  }

  /** Connections with at least one open end, oldest first. */
  get connections(): ReadonlySet<Connection> {
    return this.#connections;
  }

  /** The network of a process on `host`. */
  of(process: Process, host: string): Network {
    return {
      listen: (address, onLink) => this.#listen(process, address, onLink),
      dial: (address, timeoutMs, onLink) => this.#dial(process, host, address, timeoutMs, onLink),
    };
  }

  /**
   * The health port of a process on `host`. It reports a running process as not blocked. A frozen or unreachable one
   * does not respond.
   */
  healthOf(process: Process, host: string): HealthPort {
    return {
      port: 1,
      ask: (to, timeoutMs) =>
        new Promise((resolve) => {
          this.#scheduler.after(timeoutMs * 1_000, () => process.handle(() => resolve(undefined)));
          const way = this.#conditions.path(host, to.host);
          this.#scheduler.after(way.latencyUs, () => {
            const wayBack = this.#conditions.path(to.host, host);
            if (way.cut || wayBack.cut || this.#dark.has(to.host) || !this.#runsOn(to.host)) return;
            this.#scheduler.after(wayBack.latencyUs, () => process.handle(() => resolve(0)));
          });
        }),
    };
  }

  #runsOn(host: string): boolean {
    for (const [key, { process }] of this.#listeners) {
      if (key.startsWith(`${host}:`) && process.alive && !process.frozen) return true;
    }
    return false;
  }

  /** Number of connections and listeners that a process has open. */
  heldBy(process: Process): number {
    let held = 0;
    for (const { ends } of this.#connections) {
      // Without a handler, the process has not accepted the connection yet.
      for (const end of ends) if (end.process === process && !end.closed && end.handler) held += 1;
    }
    for (const listener of this.#listeners.values()) if (listener.process === process) held += 1;
    return held;
  }

  /** Closes everything that a process had open, and notifies the other ends. */
  release(process: Process): void {
    this.#removeListeners(process);
    for (const { ends } of [...this.#connections]) {
      for (const end of ends) if (end.process === process) end.abandon();
    }
  }

  /** Removes a host. The other ends of its connections are not notified. */
  darken(process: Process, host: string): void {
    this.#removeListeners(process);
    this.#dark.add(host);
    for (const connection of [...this.#connections]) {
      if (connection.ends.every((end) => end.process !== process)) continue;
      connection.wire.dead = true;
      for (const end of connection.ends) if (end.process === process) end.abandon();
    }
  }

  /** The host is available again. */
  lighten(host: string): void {
    this.#dark.delete(host);
  }

  /** Breaks a connection and notifies both ends. */
  break(connection: Connection): void {
    for (const end of connection.ends) {
      this.#scheduler.after(this.#chance.between(0, 5_000), () => end.reset());
    }
  }

  #removeListeners(process: Process): void {
    for (const [key, listener] of this.#listeners)
      if (listener.process === process) this.#listeners.delete(key);
  }

  #listen(process: Process, address: Address, onLink: OnLink): Promise<Listener> {
    const key = keyOf(address);
    return new Promise((resolve, reject) => {
      process.handleNext(() => {
        if (this.#listeners.has(key)) return reject(new Error("address in use"));
        const listener: OpenPort = { process, onLink, ends: new Set(), onEmpty: undefined };
        this.#listeners.set(key, listener);
        resolve({ address, close: () => this.#close(key, listener) });
      });
    });
  }

  /** Stops listening. Resolves when all accepted connections are closed, as in Node. */
  #close(key: string, listener: OpenPort): Promise<void> {
    if (this.#listeners.get(key) === listener) this.#listeners.delete(key);
    return new Promise((resolve) => {
      listener.onEmpty = () => listener.process.handleNext(resolve);
      if (listener.ends.size === 0) listener.onEmpty();
    });
  }

  #dial(process: Process, from: string, to: Address, timeoutMs: number, onLink: OnLink): Promise<void> {
    return new Promise((resolve, rejectWith) => {
      const settle = (act: () => void) => {
        if (attempt.settled) return;
        attempt.settled = true;
        act();
      };
      const reject = (reason: string) => settle(() => rejectWith(new Error(reason)));
      const attempt: Attempt = {
        process,
        from,
        to,
        onLink,
        settled: false,
        resolve: () => settle(resolve),
        reject,
      };
      this.#scheduler.after(timeoutMs * 1_000, () => process.handle(() => reject("timeout")));
      const path = this.#conditions.path(from, to.host);
      this.#scheduler.after(path.latencyUs + this.#chance.between(0, path.jitterUs), () =>
        this.#onDial(attempt),
      );
    });
  }

  /** A dial arrives at the host. */
  #onDial(attempt: Attempt): void {
    const { process, from, to } = attempt;
    const way = this.#conditions.path(from, to.host);
    const wayBack = this.#conditions.path(to.host, from);
    if (way.cut || this.#dark.has(to.host)) return;
    const listener = this.#listeners.get(keyOf(to));
    const answerUs = wayBack.latencyUs + this.#chance.between(0, wayBack.jitterUs);
    if (listener === undefined || way.refusals > 0) {
      this.#scheduler.after(answerUs, () => {
        if (!wayBack.cut) process.handle(() => attempt.reject("refused"));
      });
      return;
    }
    const { ends, wire } = this.#connect(attempt, listener);
    const [near, far] = ends;
    far.arriveNotBefore(this.#scheduler.nowUs + answerUs);
    listener.process.handle(() => {
      if (!far.closed) far.handler = listener.onLink(far);
    });
    this.#scheduler.after(answerUs, () => {
      if (wayBack.cut) {
        // The response is lost, so only one side has the connection.
        wire.dead = true;
        return near.abandon();
      }
      process.handle(() => {
        if (near.closed) return attempt.reject("reset");
        if (attempt.settled) return near.abandon();
        near.handler = attempt.onLink(near);
        attempt.resolve();
      });
      if (!process.alive) near.abandon();
    });
  }

  #connect({ process, from, to }: Attempt, listener: OpenPort): Connection {
    this.#ids += 1;
    const way = this.#conditions.path(from, to.host);
    const wayBack = this.#conditions.path(to.host, from);
    // Large enough for ordinary load.
    const carriedBytes = ((way.latencyUs + way.jitterUs) / 1_000) * ordinaryBytesPerMs;
    const wire: Wire = {
      id: this.#ids,
      scheduler: this.#scheduler,
      chance: this.#chance,
      systemBytesMax: Math.max(carriedBytes, this.#chance.pick([2_048, 16_384, 65_536, 262_144]) ?? 0),
      highWaterBytes: this.#chance.pick([0, 1_024, 16_384]) ?? 0,
      dead: false,
      onClosed: (end) => {
        if (listener.ends.delete(end) && listener.ends.size === 0) listener.onEmpty?.();
        if (connection.ends.every(({ closed }) => closed)) this.#connections.delete(connection);
      },
    };
    const near = new LinkEnd(wire, process, keyOf(to), way, wayBack);
    const far = new LinkEnd(wire, listener.process, `${from}:${40_000 + wire.id}`, wayBack, way);
    near.peer = far;
    far.peer = near;
    const connection: Connection = { ends: [near, far], hosts: [from, to.host], wire };
    this.#connections.add(connection);
    listener.ends.add(far);
    this.#scheduler.note("connect", wire.id, from, to.host);
    return connection;
  }
}
