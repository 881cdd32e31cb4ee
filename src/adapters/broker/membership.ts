import type { PubSubHost } from "../../cluster/pubsub-adapter.js";
import { readRecord } from "../../shared/json.js";
import { randomText } from "../../shared/random.js";
import type { BrokerTiming } from "../shared/broker-options.js";

/**
 * The format of what nodes send each other through a broker. Nodes announce the highest version that they read, so a later release can
 * write the lowest version of all nodes until a deploy ends.
 */
export const wireVersion = 1;

/** The most nodes to list. Nodes beyond this limit still exchange messages as usual. */
const nodesMax = 4_096;
const announcementBytesMax = 2_048;
/** A node without an announcement for this number of periods is removed. */
const silentPeriods = 3;

interface Member {
  /** Identifies one start of the node. */
  readonly incarnation: string;
  /** Whether it offers to replicate the history. */
  readonly replicates: boolean;
  /** The longest time between two of its announcements. 0: it announces itself in every period, and expects that of the others. */
  readonly idlePeriodMs: number;
  silentPeriods: number;
}

/** The nodes of the cluster, as they announce themselves. Brokers do not list their clients. */
export class Membership {
  /** Identifies this start of the engine. */
  readonly incarnation: string;
  readonly #host: PubSubHost;
  readonly #timing: BrokerTiming;
  readonly #publish: (data: Uint8Array) => void;
  /** By name. Includes another node with the name of this one. */
  readonly #members = new Map<string, Member>();
  /** For how long this node has received announcements without a break. */
  #listenedPeriods = 0;
  #sinceAnnouncedMs = 0;
  /** The other nodes expect announcements by this period. */
  #announcedIdlePeriodMs = 0;
  /** Another node does not know this one, and should not wait for a whole idle period. */
  #owesAnnouncement = false;

  /** `publish` sends an announcement to all nodes. */
  constructor(host: PubSubHost, timing: BrokerTiming, publish: (data: Uint8Array) => void) {
    this.#host = host;
    this.#timing = timing;
    this.incarnation = randomText(host.random, 8, "hex");
    this.#publish = publish;
  }

  names(): string[] {
    return [...this.#members.keys()].filter((node) => node !== this.#host.nodeName);
  }

  /** Whether another node with the same name was announced recently. */
  get hasDuplicateName(): boolean {
    return this.#members.has(this.#host.nodeName);
  }

  /** Whether a node matches. While this node may not have heard all of them, `matches` is also asked for one without a name. */
  mayHave(matches: (node?: string) => boolean): boolean {
    return (
      (this.#listenedPeriods <= silentPeriods && matches()) || this.names().some((node) => matches(node))
    );
  }

  /** Undefined for an unknown node. */
  replicates(node: string): boolean | undefined {
    return this.#members.get(node)?.replicates;
  }

  /** The shortest idle period of all nodes. So a node with a long one stays in the list of a node without one. */
  get idlePeriodMs(): number {
    let shortestMs = this.#timing.idlePeriodMs;
    for (const { idlePeriodMs } of this.#members.values()) shortestMs = Math.min(shortestMs, idlePeriodMs);
    return shortestMs;
  }

  announce(kind: "alive" | "leave"): void {
    this.#sinceAnnouncedMs = 0;
    this.#owesAnnouncement = false;

    const { idlePeriodMs } = this.#timing;
    this.#announcedIdlePeriodMs = idlePeriodMs;

    const announcement = {
      kind,
      node: this.#host.nodeName,
      incarnation: this.incarnation,
      version: wireVersion,
      ...(idlePeriodMs > 0 && { idlePeriodMs, isNew: this.#listenedPeriods === 0 }),
    };
    this.#publish(Buffer.from(JSON.stringify(announcement)));
  }

  /** Announces this node at the next tick, also within an idle period. */
  announceSoon(): void {
    this.#owesAnnouncement = true;
  }

  /** Announces this node and removes silent ones. Call it once per period. Silence counts only while the broker answers. */
  tick(isBrokerAnswering: boolean): void {
    const { announcePeriodMs } = this.#timing;
    this.#sinceAnnouncedMs += announcePeriodMs;
    const isDue = this.#sinceAnnouncedMs >= Math.min(this.idlePeriodMs, this.#announcedIdlePeriodMs);
    if (this.#owesAnnouncement || isDue) this.announce("alive");

    if (isBrokerAnswering) this.#listenedPeriods += 1;

    for (const [node, member] of this.#members) {
      member.silentPeriods = isBrokerAnswering ? member.silentPeriods + 1 : 0;

      const periodsBetween = Math.max(1, member.idlePeriodMs / announcePeriodMs);
      if (member.silentPeriods > silentPeriods * periodsBetween) this.#remove(node, "silent");
    }
  }

  /** Handles an announcement, which any client of the broker may have sent. */
  receive(data: Uint8Array): void {
    const text = data.length > announcementBytesMax ? "" : Buffer.from(data).toString();
    const { kind, node, incarnation, history, idlePeriodMs, isNew } = readRecord(text);
    if (typeof node !== "string" || typeof incarnation !== "string") {
      this.#host.logger.warn("invalid announcement of a node ignored", {
        bytes: data.length,
        fix: "check that only this cluster publishes under its prefix",
      });
      return;
    }
    if (incarnation === this.incarnation) return;

    if (kind === "leave") {
      this.#onLeave(node, incarnation);
      return;
    }

    if (isNew === true) this.#owesAnnouncement = true;
    this.#onAlive(node, {
      incarnation,
      replicates: history === true,
      idlePeriodMs: typeof idlePeriodMs === "number" ? Math.max(0, idlePeriodMs) : 0,
      silentPeriods: 0,
    });
  }

  #onLeave(node: string, incarnation: string): void {
    if (this.#members.get(node)?.incarnation === incarnation) this.#remove(node, "left");
  }

  #onAlive(node: string, member: Member): void {
    if (this.#members.get(node)?.incarnation === member.incarnation) {
      this.#members.set(node, member);
      return;
    }

    this.#remove(node, "restarted");
    this.#add(node, member);
  }

  clear(reason: string): void {
    this.#listenedPeriods = 0;
    for (const node of this.#members.keys()) this.#remove(node, reason);
  }

  #add(node: string, member: Member): void {
    if (this.#members.size >= nodesMax) return;
    this.#members.set(node, member);
    this.#owesAnnouncement = true;

    if (node !== this.#host.nodeName) this.#host.changed({ type: "node_up", node });
    else this.#host.logger.error("duplicate node name", { node, fix: "give each node a unique name" });
  }

  #remove(node: string, reason: string): void {
    if (!this.#members.delete(node) || node === this.#host.nodeName) return;
    this.#host.changed({ type: "node_down", node, reason });
  }
}
