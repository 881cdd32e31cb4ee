/**
 * Wire format, version 4. Each direction is a sequence of frames: a 32-bit big-endian length, one byte for the kind, and the
 * body. `kinds` describes the bodies.
 *
 * The dialling node sends `hello`, receives `hello`, sends `proof`, and receives `proof` and `accept`. If both nodes have
 * dialled, they keep the connection that the smaller name has dialled. Then both send their interest. The link is up when both
 * have acknowledged it.
 */
export const wireVersion = 4;

/** The first version with the kind `copy`. */
export const copiesVersion = 4;

/** Peers with a lower version are refused. */
export const wireVersionMin = 3;

/** Bytes of the length at the beginning of each frame. The length does not count them. */
export const lengthBytes = 4;

/** Bytes of the length and the kind. */
export const headerBytes = lengthBytes + 1;

/** Largest frame accepted before the peer is authenticated, without its length prefix. */
export const handshakeFrameBytesMax = 1_024;

/** Longest topic, in UTF-8 bytes. Its length is a 16-bit field. */
export const topicBytesMax = 65_535;

/** Frame kinds. Kinds below 16 are used before the link is open. Bodies without a description are empty. */
export const kinds = {
  /** JSON: `{ version, nonce, incarnation, frameBytesMax, name, healthPort }`. */
  hello: 1,
  /** HMAC-SHA256 over the role and both hello frames. */
  proof: 2,
  /** The reason, such as `secret`. */
  refuse: 3,
  /** The `relay` of the link until now, if both nodes have it. Then the dialling node answers with the same frame. */
  accept: 4,
  heartbeat: 16,
  /** JSON: `{ sequence, changes }`, such as `["+room:1", "-room:2"]`. The first frame has all topics, later ones the changes. */
  interest: 17,
  /** JSON: the sequence. */
  interestAck: 18,
  /** The node stops. */
  leave: 19,
  /** Only with version 3: the replication of the history. Empty: the node takes no part in it. */
  history: 20,
  /** JSON. `{ id, names, remote }`: connect this node with another one. `{ id, from }`: the same, as the other one gets it. */
  relayOpen: 21,
  /** The id of the relayed connection (8 bytes) and its data. Without data: it is closed. */
  relay: 22,
  /** The last frame on a relayed link. The next ones take the direct connection. */
  moved: 23,
  /** The name of a node whose link to the sender has come up. */
  peerUp: 24,
  /** The length of the topic (2 bytes), the topic and the data. */
  message: 32,
  /** Like `message`, for one that is in the history. */
  copy: 33,
} as const;

export function encodeFrame(kind: number, body: Uint8Array | string = ""): Buffer {
  const frame = Buffer.allocUnsafe(headerBytes + Buffer.byteLength(body));
  frame.writeUInt32BE(frame.length - lengthBytes, 0);
  frame[lengthBytes] = kind;

  if (typeof body === "string") frame.write(body, headerBytes);
  else frame.set(body, headerBytes);
  return frame;
}

/** Encodes the header and topic of a message frame. The length is not set, because it depends on the message. */
export function encodeMessageHead(topic: string, kind: number = kinds.message): Buffer {
  const length = Buffer.alloc(2);
  length.writeUInt16BE(Buffer.byteLength(topic));
  return encodeFrame(kind, Buffer.concat([length, Buffer.from(topic)]));
}
