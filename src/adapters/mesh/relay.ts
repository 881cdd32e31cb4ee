import type { Link } from "../../cluster/network.js";
import { readRecord } from "../../shared/json.js";
import type { MeshContext } from "./context.js";
import type { Target } from "./dialer.js";
import type { LinkManager } from "./link-manager.js";
import type { PeerLink } from "./peer-link.js";
import { encodeFrame, kinds } from "./wire.js";

/** Each connection through another node has a random id. */
const idBytes = 8;

/** Longest piece of a relayed stream, so that other frames do not wait long. */
const pieceBytesMax = 65_536;

/** A frame with an id and no bytes closes the connection. */
const closingFrame = (id: Buffer): Buffer => encodeFrame(kinds.relay, id);

/** One relayed connection on this node: one of its two ends, or the passage between two other nodes. */
interface Stream {
  readonly carriers: readonly PeerLink[];
  /** `body`: the id, then the bytes. */
  onData(from: PeerLink, body: Buffer): void;
  /** The connection was closed behind `from`, or `from` is lost. */
  onClosed(from: PeerLink): void;
}

/** Where a relayed connection leads. The first node sends `names` and `remote`, the one between them `from`. */
interface Opening {
  readonly id: string;
  readonly names?: readonly string[];
  readonly remote?: string;
  readonly from?: string;
}

function decodeOpening(body: Buffer): Opening | undefined {
  const opening: Partial<Opening> = readRecord(body.toString());
  const { id = "", names = [], remote = "", from = "" } = opening;
  const isValid = [id, remote, from].every((text) => typeof text === "string") && Array.isArray(names);
  return isValid && id.length === 2 * idBytes ? { ...opening, id } : undefined;
}

/**
 * Connections between two nodes that cannot reach each other, through one that reaches both. They carry the same byte stream as a
 * direct one, with the same handshake.
 */
export class Relays {
  readonly #context: MeshContext;
  readonly #manager: LinkManager;
  readonly #streams = new Map<string, Stream>();

  constructor(context: MeshContext, manager: LinkManager) {
    this.#context = context;
    this.#manager = manager;
  }

  /** Tries to reach a peer through a random other one. Returns false if there is none. `failure`: of the direct dial. */
  dial(target: Target, failure: string): boolean {
    const { random } = this.#context;
    const carriers = [...this.#manager.links.values()].filter(({ up }) => up);
    const carrier = carriers[Math.floor(random.fraction() * carriers.length)];
    if (carrier === undefined) return false;

    const id = Buffer.from(random.bytes(idBytes));
    const { names, remote, node } = target;
    const opening = { id: id.toString("hex"), names: node === undefined ? names : [node], remote };
    carrier.sendFrame(encodeFrame(kinds.relayOpen, JSON.stringify(opening)));

    this.#open(carrier, id, remote, failure, target);
    return true;
  }

  /** Handles a frame of a peer. Returns false if it is malformed. */
  receive(from: PeerLink, kind: number, body: Buffer): boolean {
    if (kind === kinds.relayOpen) return this.#onOpening(from, body);
    if (body.length < idBytes) return false;

    // Without a stream, it was closed here, and the other side has not noticed yet.
    const stream = this.#streams.get(body.toString("hex", 0, idBytes));
    if (stream === undefined || !stream.carriers.includes(from)) return true;

    if (body.length === idBytes) stream.onClosed(from);
    else stream.onData(from, body);
    return true;
  }

  /** A link closed, and with it all streams that it carried. */
  onLost(link: PeerLink): void {
    for (const stream of this.#streams.values()) if (stream.carriers.includes(link)) stream.onClosed(link);
  }

  /** Opens this end of a connection that `carrier` passes on. `failure`: why it has failed if the peer never answers. */
  #open(carrier: PeerLink, id: Buffer, remote: string, failure: string, target?: Target): void {
    const key = id.toString("hex");
    let hasAnswered = false;

    const send = (frame: Buffer): void => {
      if (this.#streams.has(key)) carrier.sendFrame(frame);
    };
    const close = (reason: string): void => {
      // As with a socket, the handler learns of it only after the current call has returned.
      if (this.#streams.delete(key)) this.#context.turn.atEnd(() => handler.onClose(reason));
    };
    const destroy = (): void => {
      send(closingFrame(id));
      close("end");
    };

    this.#streams.set(key, {
      carriers: [carrier],
      onData: (_from, body) => {
        hasAnswered = true;
        handler.onData(body.subarray(idBytes));
      },
      onClosed: () => close(hasAnswered ? "end" : failure),
    });

    const link: Link = {
      remote: `${remote} via ${carrier.peerName}`,
      relay: key,
      get queuedBytes() {
        return carrier.sendQueue.queuedBytes;
      },
      write: (bytes) => {
        for (let at = 0; at < bytes.length; at += pieceBytesMax) {
          const piece = bytes.subarray(at, at + pieceBytesMax);
          send(encodeFrame(kinds.relay, Buffer.concat([id, piece])));
        }
        return true;
      },
      // What was written is already in the queue of the carrier.
      end: destroy,
      destroy,
    };
    const handler = this.#manager.addConnection(link, target);
  }

  #onOpening(from: PeerLink, body: Buffer): boolean {
    const opening = decodeOpening(body);
    if (opening === undefined) return false;

    const id = Buffer.from(opening.id, "hex");
    if (opening.from !== undefined) this.#open(from, id, opening.from, "end");
    else this.#forward(from, this.#find(opening), id);
    return true;
  }

  /** The link to the node with one of the names, or else to the node that this one has met at the address. */
  #find({ names = [], remote }: Opening): PeerLink | undefined {
    const { links, dialer } = this.#manager;
    const targetsAtAddress = [...dialer.targets].filter((target) => target.remote === remote);
    const namesAtAddress = targetsAtAddress.flatMap(({ node }) => node ?? []);

    const name = [...names, ...namesAtAddress].find((one) => links.has(one));
    return name === undefined ? undefined : links.get(name);
  }

  /** Passes a connection on between two peers. */
  #forward(from: PeerLink, to: PeerLink | undefined, id: Buffer): void {
    if (to === undefined || to === from || !to.up) {
      from.sendFrame(closingFrame(id));
      return;
    }

    const key = id.toString("hex");
    const otherThan = (link: PeerLink) => (link === from ? to : from);
    const closeAt = (...ends: PeerLink[]): void => {
      this.#streams.delete(key);
      for (const end of ends) end.sendFrame(closingFrame(id));
    };
    // The queue may already be full of this node's own messages. Above twice its limit, the whole link would be closed.
    const queuedBytesMax = 2 * (this.#context.settings.limits.queueBytesMax - pieceBytesMax);

    this.#streams.set(key, {
      carriers: [from, to],
      onData: (sender, body) => {
        const receiver = otherThan(sender);
        // A stream without some of its bytes is of no use.
        if (receiver.sendQueue.queuedBytes > queuedBytesMax) closeAt(receiver, sender);
        else receiver.sendFrame(encodeFrame(kinds.relay, body));
      },
      onClosed: (sender) => closeAt(otherThan(sender)),
    });
    to.sendFrame(encodeFrame(kinds.relayOpen, JSON.stringify({ id: key, from: from.peerName })));
  }
}
