import { createHmac, timingSafeEqual } from "node:crypto";
import { isNodeName } from "../../cluster/node-address.js";
import { readRecord } from "../../shared/json.js";
import { encodeFrame, kinds, wireVersionMin } from "./wire.js";

/** Reasons to refuse a link, with the text for the log. */
export const refusals = {
  version: "the nodes have no protocol version in common",
  secret: "the secret is wrong or missing",
  duplicate_name: "another running node has the same name",
  already_linked: "the nodes are already linked",
  self: "the address belongs to the node itself",
  name_unexpected: "the node at this address has another name than expected",
  links_full: "the node has reached its maximum number of links",
  leaving: "the node is shutting down",
  protocol: "the handshake is malformed",
} as const;

export type Refusal = keyof typeof refusals;

/** Refusals that are normal: two nodes dial each other at once, or a list includes the node itself. */
export const harmless: ReadonlySet<string> = new Set<Refusal>(["already_linked", "self", "leaving"]);

/** Decodes the body of a refuse frame. Unknown reasons count as `protocol`. */
export function decodeRefusal(body: Buffer): Refusal {
  const name = body.toString();
  return Object.hasOwn(refusals, name) ? (name as Refusal) : "protocol"; // It is a key.
}

/** The first message of each node. Not authenticated until the handshake ends. */
export interface Hello {
  /** The highest protocol version that the node supports. Two nodes use the lower one of theirs. */
  readonly version: number;
  /** Random, so that a proof is valid for one connection only. */
  readonly nonce: string;
  /** Identifies one start of the node. */
  readonly incarnation: string;
  /** Largest frame that the sender accepts. */
  readonly frameBytesMax: number;
  readonly name: string;
  /** The port that answers health checks. 0: none. */
  readonly healthPort: number;
}

/** Decodes the body of a hello frame, which is JSON; undefined when it is malformed. */
export function decodeHello(body: Buffer): Hello | undefined {
  const hello: Partial<Hello> = readRecord(body.toString());
  const { version, nonce, incarnation, frameBytesMax, name, healthPort } = hello;
  const isValid =
    [version, frameBytesMax, healthPort].every(Number.isInteger) &&
    [nonce, incarnation, name].every((text) => typeof text === "string") &&
    isNodeName(String(name));
  return isValid ? (hello as Hello) : undefined; // All fields are checked.
}

export type Role = "dialer" | "acceptor";

export interface HandshakeSettings {
  readonly role: Role;
  /** Must have a new nonce. */
  readonly self: Hello;
  /** The first secret creates proofs. All secrets verify them. */
  readonly secrets: readonly string[];
  /** Names that the peer may have. Empty: any name. */
  readonly expectedNames: readonly string[];
}

/**
 * Authenticates both nodes with the shared secret. Does no I/O.
 *
 *     dialer -> acceptor  hello
 *     acceptor -> dialer  hello
 *     dialer -> acceptor  proof     first, so that an unknown client gets no proof to attack offline
 *     acceptor -> dialer  proof
 */
export class Handshake {
  /** The first frame of the dialer, and the answer of the acceptor. */
  readonly hello: Buffer;
  /** The hello of the peer. Not authenticated before `isProven`. */
  peer: Hello | undefined;
  isProven = false;
  readonly #settings: HandshakeSettings;
  #peerHello: Buffer = Buffer.alloc(0);

  constructor(settings: HandshakeSettings) {
    this.#settings = settings;
    this.hello = encodeFrame(kinds.hello, JSON.stringify(settings.self));
  }

  /** Handles the next frame of the peer. Returns the answer, if there is one, or why the peer is refused. */
  receive(kind: number, body: Buffer): Buffer | Refusal | undefined {
    return this.peer === undefined ? this.#onHello(kind, body) : this.#onProof(kind, body);
  }

  #onProof(kind: number, body: Buffer): Buffer | Refusal | undefined {
    // A peer without a secret sends another frame instead of the proof.
    this.isProven = kind === kinds.proof && this.#verify(body);
    if (!this.isProven) return "secret";

    return this.#settings.role === "acceptor" ? this.#prove() : undefined;
  }

  #onHello(kind: number, body: Buffer): Buffer | Refusal {
    const { role, expectedNames } = this.#settings;
    this.peer = kind === kinds.hello ? decodeHello(body) : undefined;
    this.#peerHello = encodeFrame(kinds.hello, body);
    if (this.peer === undefined) return "protocol";
    if (this.peer.version < wireVersionMin) return "version";

    // Host names, which can be a part of the name, have no case.
    const name = this.peer.name.toLowerCase();
    if (expectedNames.length > 0 && !expectedNames.some((one) => one.toLowerCase() === name))
      return "name_unexpected";

    return role === "acceptor" ? this.hello : this.#prove();
  }

  #prove(): Buffer {
    const { role, secrets } = this.#settings;
    // The options guarantee at least one secret.
    return encodeFrame(kinds.proof, this.#proofBy(role, secrets[0] ?? ""));
  }

  /** Whether any of the secrets created this proof. Takes constant time for wrong proofs. */
  #verify(proof: Uint8Array): boolean {
    const { role, secrets } = this.#settings;
    const proofs = secrets.map((secret) => this.#proofBy(role === "dialer" ? "acceptor" : "dialer", secret));
    return proofs.filter((own) => own.length === proof.length && timingSafeEqual(own, proof)).length > 0;
  }

  /**
   * Proves that a node knows the secret. The proof is valid for this connection only, because it covers the random
   * nonces of both sides. The role is part of it, so that a proof cannot be sent back to its sender.
   */
  #proofBy(role: Role, secret: string): Buffer {
    const hellos = [this.hello, this.#peerHello];
    if (this.#settings.role === "acceptor") hellos.reverse();

    // Each hello begins with its length.
    const hmac = createHmac("sha256", secret).update(`simurgh mesh proof by ${role}\0`);
    return hmac.update(Buffer.concat(hellos)).digest();
  }
}
