import { backoffMs } from "../../shared/backoff.js";
import type { Cancel } from "../../shared/clock.js";
import type { MeshContext } from "./context.js";
import { harmless, refusals } from "./handshake.js";
import type { PeerAddress } from "./options.js";
import type { PeerLink } from "./peer-link.js";

/** How a dial fails when the host is reachable but nothing listens on the port. */
const connectionRefused = "refused";

/** Dials in progress. Further dials wait. */
const dialsMax = 32;

/**
 * - none: no dial failed, or the node at the address has stopped.
 * - left: the node has left the cluster, so it does not have to answer.
 * - silent: the node does not answer, so either node may be cut off.
 * - unmet: the node has not answered yet, and should be there.
 * - refused: the node does not accept this one.
 */
type DialProblem = "none" | "left" | "silent" | "unmet" | "refused";

/** A peer that this node dials while there is no link to it. */
export interface Target extends PeerAddress {
  /** From the options or `connect`, not only from discovery. */
  isListed: boolean;
  isFound: boolean;
  /** The address belongs to this node. */
  isSelf: boolean;
  /** The name of the node that answered last. */
  node: string | undefined;
  problem: DialProblem;
  failures: number;
  /** When dials began to fail, or may begin to. */
  sinceMs: number;
  /** Resolves when the first dial has failed, or has led to a link that carries messages. */
  readonly tried: Promise<void>;
  readonly onTried: () => void;
  cancel: Cancel;
}

function leadsTo(target: Target, name: string): boolean {
  return target.node === undefined ? target.names.includes(name) : target.node === name;
}

/** Dials the peers of this node, and dials again with backoff while a peer has no link. */
export class Dialer {
  /** When another node last answered; before that, the start of this node. */
  answeredMs: number;
  readonly #context: MeshContext;
  readonly #dial: (target: Target) => void;
  readonly #links: ReadonlyMap<string, PeerLink>;
  readonly #targets = new Map<string, Target>();
  readonly #dialling = new Set<Target>();
  /** Whether this node ever had a link. */
  #wasLinked = false;

  constructor(context: MeshContext, links: ReadonlyMap<string, PeerLink>, dial: (target: Target) => void) {
    this.#context = context;
    this.#links = links;
    this.#dial = dial;
    this.answeredMs = context.clock.monotonic();
  }

  get targets(): Iterable<Target> {
    return this.#targets.values();
  }

  has(target: Target): boolean {
    return this.#targets.get(target.key) === target;
  }

  get problems(): readonly DialProblem[] {
    return [...this.targets].map(({ problem }) => problem);
  }

  stateOf(target: Target): "waiting" | "dialling" | "linked" | "self" {
    if (target.isSelf) return "self";
    if (this.#linkOf(target) !== undefined) return "linked";
    return this.#dialling.has(target) ? "dialling" : "waiting";
  }

  /** Adds a peer from the options or `connect`, and dials it now. */
  add(peer: PeerAddress): void {
    const target = this.#targetOf(peer);
    target.isListed = true;
    this.#schedule(target, 0);
  }

  /** Replaces the peers that discovery has found. Links stay open. */
  setFound(peers: readonly PeerAddress[]): void {
    for (const target of this.targets) target.isFound = false;
    for (const peer of peers) this.#targetOf(peer).isFound = true;
  }

  /** Stops dialling a node. Returns the keys of its targets. */
  removeName(name: string): readonly string[] {
    const removed = [...this.targets].filter((target) => leadsTo(target, name));
    for (const target of removed) this.#remove(target);
    return removed.map(({ key }) => key);
  }

  stop(): void {
    for (const target of this.targets) this.#remove(target);
  }

  /**
   * A dial did not lead to a link. `failure`: a refusal, or why there was no answer. `name`: the node that answered, if
   * authenticated.
   */
  onFailed(target: Target, failure: string, name?: string): void {
    this.#dialling.delete(target);
    if (!this.has(target)) return;

    target.node = name ?? target.node;
    const link = this.#linkOf(target);
    target.problem = link === undefined ? this.#problemOf(target, failure) : "none";
    if (target.problem === "refused") this.answeredMs = this.#context.clock.monotonic();

    // If the peer's own connection is about to come up, `onUp` ends the first try.
    const isComingUp = link !== undefined && !link.up;
    if (!isComingUp) target.onTried();

    // Only an authenticated answer may stop this node from dialling.
    target.isSelf = failure === "self" && name !== undefined;
    if (failure === "leaving" && name !== undefined) this.#onLeft(target);
    else if (!target.isSelf) this.#retry(target);
  }

  /** A link to `name` opened. `target`: the one that led to it, if this node dialled. */
  onLinked(name: string, target: Target | undefined): void {
    this.#wasLinked = true;
    if (target === undefined) return;

    this.#dialling.delete(target);
    target.node = name;
    // Dialling continues until there is a direct link.
    if (this.#linkOf(target)?.relay !== undefined) this.#retry(target);
  }

  /** The link to `name` carries messages. */
  onUp(name: string): void {
    for (const target of this.targets) if (leadsTo(target, name)) target.onTried();
  }

  /** Another node has reached `name`. If that node had left, it is dialled now. */
  onRunning(name: string): void {
    for (const target of this.targets) {
      if (target.problem === "left" && leadsTo(target, name)) this.#schedule(target, 0);
    }
  }

  /** The link to `name` closed. A short-lived link counts as a failed attempt. */
  onUnlinked(name: string, hasLeft: boolean, lastedMs: number): void {
    const { clock, settings } = this.#context;
    this.answeredMs = clock.monotonic();
    for (const target of this.targets) {
      if (!leadsTo(target, name)) continue;
      target.onTried();
      target.problem = "none";
      target.sinceMs = clock.monotonic();

      if (lastedMs >= settings.timing.backoffMaxMs) target.failures = 0;
      if (hasLeft) this.#onLeft(target);
      else this.#retry(target);
    }
  }

  #problemOf(target: Target, failure: string): DialProblem {
    if (harmless.has(failure)) return "none";
    if (failure in refusals) return "refused";
    if (target.problem === "left") return "left";

    // A listed node that was never reached may have another address, or may not run yet.
    if (!this.#wasLinked && (target.isListed || failure !== connectionRefused)) return "unmet";
    return failure === connectionRefused ? "none" : "silent";
  }

  /** The link to the target's node, whichever side dialled. */
  #linkOf({ node, names }: Target): PeerLink | undefined {
    const name = (node === undefined ? names : [node]).find((one) => this.#links.has(one));
    return name === undefined ? undefined : this.#links.get(name);
  }

  #targetOf(peer: PeerAddress): Target {
    const known = this.#targets.get(peer.key);
    if (known !== undefined) return known;

    let onTried = () => {};
    const tried = new Promise<void>((resolve) => {
      onTried = resolve;
    });
    const target: Target = {
      ...peer,
      isListed: false,
      isFound: false,
      isSelf: false,
      node: undefined,
      problem: "none",
      failures: 0,
      sinceMs: this.#context.clock.monotonic(),
      tried,
      onTried,
      cancel: () => {},
    };

    this.#targets.set(peer.key, target);
    this.#schedule(target, 0);
    return target;
  }

  #remove(target: Target): void {
    target.cancel();
    this.#targets.delete(target.key);
    target.onTried();
  }

  #onLeft(target: Target): void {
    const { clock, settings } = this.#context;
    const { redialAfterLeaveMs } = settings.timing;
    target.problem = "left";
    target.failures = 0;
    target.sinceMs = clock.monotonic() + redialAfterLeaveMs;
    this.#schedule(target, redialAfterLeaveMs);
  }

  #retry(target: Target): void {
    const { settings, random } = this.#context;
    const { backoffBaseMs, backoffMaxMs } = settings.timing;
    const delayMs = backoffMs(target.failures, backoffBaseMs, backoffMaxMs, random.fraction());
    target.failures += 1;
    this.#schedule(target, delayMs);
  }

  #schedule(target: Target, delayMs: number): void {
    target.cancel();
    target.cancel = this.#context.clock.after(delayMs, () => this.#attempt(target));
  }

  #attempt(target: Target): void {
    const link = this.#linkOf(target);
    if (link?.up) target.onTried();

    // Dialling continues when the link closes, or when the dial has failed.
    const hasDirectLink = link !== undefined && link.relay === undefined;
    if (hasDirectLink || this.#dialling.has(target)) return;

    if (!target.isListed && !target.isFound) this.#remove(target);
    else if (this.#dialling.size >= dialsMax) this.#retry(target);
    else {
      this.#dialling.add(target);
      this.#dial(target);
    }
  }
}
