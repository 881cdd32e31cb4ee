import { setTimeout as pause } from "node:timers/promises";
import { FULL_HEADER, SERVING_HEADER } from "../../../cluster/health.js";
import { type ProbeAnswer, type ProbeFailure, probe } from "../../../system/probe.js";
import { type BalancerServer, failedChecksMax, type ServerState } from "../balancer.js";

export interface Member {
  server: BalancerServer;
  health: ServerState;
  /** It accepts clients, but has no connection to the other servers. */
  isUnlinked: boolean;
  /** It refuses new sessions, but answers other requests. */
  isFull: boolean;
  /** When it began to accept connections, by `performance.now()`. Undefined while it is down. */
  sinceMs: number | undefined;
  failures: number;
}

const checkTimeoutMs = 1_000;

/** The initial share of the weight of a new server. */
const initialShare = 0.01;

export class Pool {
  readonly members: Member[] = [];
  readonly #slowStartMs: number;
  readonly #onState: (member: Member) => void;
  #firstIndex = 0;

  /**
   * A server that is new, or that was down, reaches its weight after `slowStartMs`. `onState` is called when the state
   * of a server changes.
   */
  constructor(slowStartMs: number, onState: (member: Member) => void) {
    this.#slowStartMs = slowStartMs;
    this.#onState = onState;
  }

  /** Adds a server, which is up until a check fails. */
  add(server: BalancerServer): Member {
    const sinceMs = performance.now();
    const member: Member = { server, health: "up", isUnlinked: false, isFull: false, sinceMs, failures: 0 };
    this.members.push(member);
    return member;
  }

  remove(member: Member): void {
    this.members.splice(this.members.indexOf(member), 1);
    member.server.process.kill();
  }

  get connections(): number {
    return this.members.reduce((sum, { server }) => sum + server.process.connections, 0);
  }

  /** Returns the least loaded available member that was not tried yet. A full one is the last resort: the connection may be for a poll. */
  pick(tried: ReadonlySet<Member>): Member | undefined {
    const nowMs = performance.now();
    // The order differs each time, for members with the same load.
    this.#firstIndex = (this.#firstIndex + 1) % Math.max(1, this.members.length);

    const byLoad = [...this.members.slice(this.#firstIndex), ...this.members.slice(0, this.#firstIndex)]
      .filter((member) => !tried.has(member) && member.server.weight > 0 && this.#isAvailable(member))
      .map((member) => ({ member, load: this.#loadOf(member, nowMs) }))
      .sort((one, other) => one.load - other.load);
    const best = byLoad.find(({ member }) => !member.isFull) ?? byLoad[0];
    return best?.member;
  }

  async check(member: Member, intervalMs: number): Promise<void> {
    while (this.members.includes(member)) {
      const dueMs = performance.now() + intervalMs;
      const { address, healthPort: port = address.port } = member.server;
      const answer = await probe({ host: address.host, port }, "/ready", checkTimeoutMs);
      // Ignored if the address has changed during the check.
      if (address === member.server.address) this.report(member, answer);

      await pause(Math.max(0, dueMs - performance.now()), undefined, { ref: false });
    }
  }

  report(member: Member, answer: ProbeAnswer | ProbeFailure): void {
    // A connection can fail after its server was removed. A shortage is a problem of this process.
    if (!this.members.includes(member) || answer === "shortage") return;

    member.failures = answer === "failed" ? member.failures + 1 : 0;
    const isFrozen = member.failures >= failedChecksMax;

    const { status = 0, headers = {} } = typeof answer === "string" ? {} : answer;
    member.isUnlinked = status !== 200 && headers[SERVING_HEADER] === "yes";
    member.isFull = headers[FULL_HEADER] === "yes";
    if (status > 0) this.#setHealth(member, status === 200 ? "up" : "draining");
    else if (answer === "refused" || isFrozen) this.#setHealth(member, "down");
  }

  #setHealth(member: Member, health: ServerState): void {
    if (member.health === health) return;

    member.health = health;
    if (health === "down") member.sinceMs = undefined;
    if (health === "up") member.sinceMs ??= performance.now();
    this.#onState(member);
  }

  /**
   * The number of connections after the next one, divided by the weight. The weight grows during the slow start. Otherwise a
   * new server, which has the fewest connections, would get every new client.
   */
  #loadOf({ server, sinceMs = Number.POSITIVE_INFINITY }: Member, nowMs: number): number {
    const share = this.#slowStartMs === 0 ? 1 : (nowMs - sinceMs) / this.#slowStartMs;
    return (server.process.connections + 1) / (server.weight * Math.min(1, Math.max(initialShare, share)));
  }

  /** Unlinked servers get clients only if no server is up, for example because the broker is down. */
  #isAvailable({ health, isUnlinked }: Member): boolean {
    if (health === "up") return true;
    return isUnlinked && !this.members.some((other) => other.health === "up" && other.server.weight > 0);
  }
}
