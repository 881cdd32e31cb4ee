import type { PubSubHost } from "../../cluster/pubsub-adapter.js";
import { type HistoryLinks, historyTickMs, MemoryHistory } from "../../history/replicated/memory-history.js";
import type { HistoryListener } from "../../history/store.js";
import type { HistoryLimits } from "../../options/history-limits.js";
import type { BrokerSettings } from "../shared/broker-options.js";
import type { BrokerMessage } from "../shared/driver.js";
import { clusterPrefix, escapeName } from "../shared/topic-names.js";
import { wireVersion } from "./membership.js";

/** After its last frame a link is checked once after 1, 2, 4, … ticks, until this number. */
const checkedTicks = 64;

/** A node that is silent for this number of announcements is lost. */
const silentPeriods = 3;

/** Space for the head of a message. */
const headBytes = 512;

/** A frame for at least this number of nodes, and for half of all, is sent once to all nodes. */
const sharedMin = 4;

/** In place of the name of a node: all nodes with history. No node has this name. */
const allNodes = "=";

/**
 * A message is a line `version kind from to number node`, followed by data. `from` and `to` are the names of the two sides of the
 * link, and `number` counts the parts that the sender has sent on it.
 */
const kinds = {
  /** Tells the sender's name of the link, and asks for the other one. */
  open: "?",
  /** Has only the number, which shows a gap after the last part. */
  check: "=",
  /** A part of a frame, after which more follow. */
  part: "+",
  lastPart: ".",
  /** A whole frame for several nodes. In place of `to`, it has an entry `to:from:number` for each. */
  shared: "*",
} as const;

type Kind = (typeof kinds)[keyof typeof kinds];

/** One link, as this node sees it. */
interface Peer {
  /** The name of this side. A link that was open gets a new one when it is lost. */
  own: string;
  /** The name of the other side. Empty until it has said one. */
  their: string;
  isOpen: boolean;
  sent: number;
  received: number;
  /** Parts of a frame that has not arrived completely. */
  parts: Uint8Array[];
  ticksSinceFrame: number;
  silentTicks: number;
}

export interface NodeLinksHost extends Pick<PubSubHost, "nodeName" | "clock" | "random"> {
  /** Identifies this start of the engine. In hex. */
  readonly incarnation: string;
  readonly settings: BrokerSettings;
  /** Separates the parts of a name at the broker. */
  readonly separator: string;
  /** Largest message of the broker. */
  bytesMax(): number;
  /** Whether there is a link to the broker, and it answers. */
  isAnswering(): boolean;
  /** That of the cluster. 0: nodes announce themselves in every period. */
  idlePeriodMs(): number;
  /** Sends a message. It may be lost. */
  publish(message: BrokerMessage): void;
  /** Sends a message to the subscribers on nodes that keep no history. */
  copy(topic: string, data: Uint8Array): void;
}

/** A message of another node. `from` and `to`: the names of its link. */
interface Received {
  readonly kind: string;
  readonly from: string;
  readonly to: string;
  readonly number: number;
  readonly part: Uint8Array;
}

/**
 * The history of a node, and its links with other nodes through a broker, which may lose messages. A link carries frames in order and
 * without a gap, or it is lost on both sides.
 *
 * A link belongs to two names, one of each side. It is open for a side that has received both. After a gap the receiver begins with
 * a new name, so the other side sees that the link is lost, too.
 */
export class NodeLinks implements HistoryLinks {
  readonly store: MemoryHistory;
  /** The names for messages to this node. */
  readonly names: readonly string[];
  readonly frameBytesMax: number;
  readonly copy: HistoryLinks["copy"];
  readonly #host: NodeLinksHost;
  readonly #listener: HistoryListener;
  /** Begins the names of all messages between nodes. */
  readonly #prefix: string;
  /** The incarnation, shortened because each message has it. */
  readonly #incarnation: string;
  readonly #peers = new Map<string, Peer>();
  #links = 0;
  /** How long this node has been able to receive the announcements of others. */
  #listenedMs = 0;
  /** A frame that is the same for several nodes. It is sent at the end of this turn, or before another frame. */
  #shared: { readonly frame: Uint8Array; readonly nodes: Set<string> } | undefined;

  constructor(host: NodeLinksHost, listener: HistoryListener, limits: Partial<HistoryLimits> | undefined) {
    this.#host = host;
    this.#listener = listener;
    this.copy = host.copy;
    this.#prefix = `${clusterPrefix(host.settings, host.separator)}${host.separator}l${host.separator}`;
    this.names = [this.#prefix + escapeName(host.nodeName), this.#prefix + allNodes];
    this.#incarnation = host.incarnation.slice(0, 12);
    this.frameBytesMax = host.settings.limits.messageBytesMax;
    this.store = new MemoryHistory(host, listener, limits, this);
  }

  /** False while a store keeps the history of this node. */
  get isUsed(): boolean {
    return this.#listener.isUnused?.() !== true;
  }

  /** The broker is lost, and with it all links. The nodes count as running until they are silent for too long afterwards. */
  stall(): void {
    for (const [node, peer] of this.#peers) this.#close(node, peer);
  }

  // ---- the announcements of other nodes

  /** The node runs, and keeps history. */
  meet(node: string): void {
    const known = this.#peers.get(node);
    if (known !== undefined) known.silentTicks = 0;
    else if (node !== this.#host.nodeName) this.#post(node, this.#add(node), kinds.open);
  }

  /** The node has stopped. */
  lose(node: string): void {
    if (this.#peers.delete(node)) this.store.onLost(node);
  }

  // ---- for the history

  /** All nodes with history, because nodes do not know the subscribers of others. */
  subscribed(): Iterable<string> {
    return this.#peers.keys();
  }

  /** A new node has met all running ones when it has listened for as long as a node may be silent. */
  isSearching(): boolean {
    return this.#listenedMs < this.#silentMs;
  }

  get #silentMs(): number {
    return silentPeriods * this.#host.settings.timing.announcePeriodMs;
  }

  tick(): void {
    if (!this.#host.isAnswering()) {
      for (const peer of this.#peers.values()) peer.silentTicks = 0;
      return;
    }

    this.#listenedMs += historyTickMs;
    const silentMs = Math.max(this.#silentMs, silentPeriods * this.#host.idlePeriodMs());

    for (const [node, peer] of this.#peers) {
      peer.silentTicks += 1;
      peer.ticksSinceFrame += 1;

      // The node may have announced itself right before the first of these ticks.
      const isSilent = (peer.silentTicks - 1) * historyTickMs >= silentMs;
      const isDue = peer.ticksSinceFrame <= checkedTicks && isPowerOfTwo(peer.ticksSinceFrame);
      if (isSilent) this.lose(node);
      else if (!peer.isOpen) this.#post(node, peer, kinds.open);
      else if (isDue) this.#post(node, peer, kinds.check);
    }
  }

  send(node: string, frame: Uint8Array): void {
    const shared = this.#shared;
    if (shared !== undefined && !shared.nodes.has(node) && Buffer.compare(shared.frame, frame) === 0) {
      shared.nodes.add(node);
      return;
    }

    this.#sendShared();
    this.#shared = { frame, nodes: new Set([node]) };
    queueMicrotask(() => this.#sendShared());
  }

  #sendShared(): void {
    if (this.#shared === undefined) return;
    const { frame, nodes } = this.#shared;
    this.#shared = undefined;

    const open = [...nodes].flatMap((node) => {
      const peer = this.#peers.get(node);
      return peer?.isOpen === true ? [{ node, peer }] : [];
    });

    const isForAll = open.length >= sharedMin && 2 * open.length >= this.#peers.size;
    const message = isForAll ? this.#encodeShared(frame, open) : undefined;
    if (message === undefined || message.length > this.#host.bytesMax()) {
      for (const { node, peer } of open) this.#sendOne(node, peer, frame);
      return;
    }

    for (const { peer } of open) {
      peer.sent += 1;
      peer.ticksSinceFrame = 0;
    }
    this.#host.publish({ name: this.#prefix + allNodes, data: message });
  }

  #encodeShared(frame: Uint8Array, open: readonly { readonly peer: Peer }[]): Buffer {
    // All names of this node begin with its incarnation, which the head has only once.
    const entries = open.map(({ peer }) => `${peer.their}:${parseName(peer.own).number}:${peer.sent + 1}`);
    const head = `${wireVersion} ${kinds.shared} ${this.#incarnation} ${entries.join(",")} ${open.length} ${this.#host.nodeName}\n`;
    return Buffer.concat([Buffer.from(head), frame]);
  }

  #sendOne(node: string, peer: Peer, frame: Uint8Array): void {
    peer.ticksSinceFrame = 0;

    const partBytes = Math.max(headBytes, this.#host.bytesMax() - headBytes);
    for (let at = 0; at < frame.length; at += partBytes) {
      peer.sent += 1;
      const isLast = at + partBytes >= frame.length;
      this.#post(node, peer, isLast ? kinds.lastPart : kinds.part, frame.subarray(at, at + partBytes));
    }
  }

  #post(node: string, { own, their, sent }: Peer, kind: Kind, part?: Uint8Array): void {
    const { nodeName } = this.#host;
    const head = Buffer.from(`${wireVersion} ${kind} ${own} ${their} ${sent} ${nodeName}\n`);
    const data = part === undefined ? head : Buffer.concat([head, part]);
    this.#host.publish({ name: this.#prefix + escapeName(node), data });
  }

  // ---- messages of other nodes

  /** Handles a message for one of {@link names}. Others are ignored. */
  onMessage(name: string, data: Uint8Array): void {
    if (name.startsWith(this.#prefix)) this.#receive(data);
  }

  #receive(data: Uint8Array): void {
    const bytes = Buffer.from(data.buffer, data.byteOffset, data.byteLength);
    const end = bytes.indexOf("\n");
    const head = bytes.toString("utf8", 0, end);
    const [version, kind = "", from = "", to = "", number, ...nodeWords] = head.split(" ");
    const node = nodeWords.join(" ");
    if (Number(version) !== wireVersion || node === "" || node === this.#host.nodeName) return;

    const message = { kind, from, to, number: Number(number), part: bytes.subarray(end + 1) };
    if (kind === kinds.shared) this.#acceptShared(node, message);
    else this.#accept(node, message);
  }

  /** Accepts a frame for several nodes, if this node is one of them. */
  #acceptShared(node: string, { from: incarnation, to: entries, part }: Received): void {
    const own = this.#peers.get(node)?.own ?? "";
    const entry = entries.split(",").find((one) => one.startsWith(`${own}:`));
    if (entry === undefined) return;

    const [, linkNumber, sent] = entry.split(":");
    this.#accept(node, {
      kind: kinds.lastPart,
      from: `${incarnation}-${linkNumber}`,
      to: own,
      number: Number(sent),
      part,
    });
  }

  #accept(node: string, { kind, from, to, number, part }: Received): void {
    const peer = this.#peers.get(node) ?? this.#add(node);
    if (isEarlier(from, peer.their)) return;
    peer.silentTicks = 0;

    if (from !== peer.their) {
      // The link is lost on the other side.
      this.#close(node, peer);
      peer.their = from;
    }

    // The other side does not know the current name of this one.
    if (to !== peer.own) {
      if (kind === kinds.open) this.#post(node, peer, kinds.open);
      return;
    }

    if (!peer.isOpen) this.#open(node, peer);

    if (kind === kinds.open) this.#post(node, peer, kinds.check);
    else if (kind === kinds.check) this.#check(node, peer, number);
    else if (this.#check(node, peer, number - 1)) {
      peer.received += 1;
      peer.parts.push(part);
      if (kind === kinds.lastPart) this.store.receive(node, Buffer.concat(peer.parts.splice(0)));
    }
  }

  /** Whether everything up to this number has arrived. Otherwise the link is lost. */
  #check(node: string, peer: Peer, number: number): boolean {
    if (number <= peer.received) return number === peer.received;
    this.#close(node, peer);
    this.#post(node, peer, kinds.open);
    return false;
  }

  // ---- links

  #add(node: string): Peer {
    const counts = { sent: 0, received: 0, ticksSinceFrame: 0, silentTicks: 0 };
    const names = { own: this.#createName(), their: "" };
    const peer = { ...names, ...counts, isOpen: false, parts: [] };
    this.#peers.set(node, peer);
    this.store.onLinked(node);
    return peer;
  }

  #open(node: string, peer: Peer): void {
    Object.assign(peer, { isOpen: true, sent: 0, received: 0, parts: [] });
    this.store.onLost(node);
    this.store.onLinked(node);
  }

  #close(node: string, peer: Peer): void {
    if (!peer.isOpen) return;
    peer.isOpen = false;
    peer.own = this.#createName();
    this.store.onStalled(node);
  }

  /** Names of one incarnation of a node are ordered, so that a late message is not taken for a new link. */
  #createName(): string {
    this.#links += 1;
    return `${this.#incarnation}-${this.#links}`;
  }
}

/** The name of a side of a link: the incarnation of its node, and a number. */
function parseName(name: string): { readonly incarnation: string | undefined; readonly number: number } {
  const [incarnation, number] = name.split("-");
  return { incarnation, number: Number(number) };
}

function isPowerOfTwo(number: number): boolean {
  return (number & (number - 1)) === 0;
}

function isEarlier(name: string, than: string): boolean {
  const [first, second] = [parseName(name), parseName(than)];
  return first.incarnation === second.incarnation && first.number < second.number;
}
