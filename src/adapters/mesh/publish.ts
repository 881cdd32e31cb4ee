import { SimurghError } from "../../shared/errors.js";
import type { MeshContext } from "./context.js";
import type { InterestedPeer } from "./interest-sync.js";
import { encodeMessageHead, headerBytes, lengthBytes, topicBytesMax } from "./wire.js";

/** Bytes of a message frame in addition to topic and data. */
const overheadBytes = headerBytes + 2;

function requireFitting(topic: string, data: Uint8Array, frameBytesMax: number): void {
  // A character takes at most three bytes, so most messages need no exact measurement.
  const topicBytesBound = topic.length * 3;
  if (topicBytesBound <= topicBytesMax && overheadBytes + topicBytesBound + data.length <= frameBytesMax)
    return;

  const topicBytes = Buffer.byteLength(topic, "utf8");
  const size = overheadBytes + topicBytes + data.length;
  if (topicBytes <= topicBytesMax && size <= frameBytesMax) return;

  throw new SimurghError(
    "payload_too_large",
    topicBytes > topicBytesMax
      ? `the topic is ${topicBytes} bytes, more than ${topicBytesMax}`
      : `the message is ${size} bytes, more than ${frameBytesMax}`,
  );
}

function drop({ counters, log }: MeshContext, link: InterestedPeer, size: number): void {
  counters.dropped_messages += 1;
  counters.dropped_bytes += size;

  const { peerName: node, frameBytesMax } = link;
  if (size - lengthBytes > frameBytesMax) {
    const fix = "set the same limits.frameBytesMax in every node's mesh options";
    log.warn("message too large for another node", { node, size, frameBytesMax, fix });
    return;
  }

  const fields = { node, queued_bytes: link.sendQueue.queuedBytes };
  log.warn("mesh queue full, messages to this node are dropped", fields, `queue ${node}`);
}

/** Sends a message of the history to those peers with subscribers that need it. */
export function copyTo(
  context: MeshContext,
  topic: string,
  data: Uint8Array,
  needsIt: (node: string) => boolean,
): void {
  for (const peer of context.remote.topics.get(topic)?.peers ?? []) {
    const { copyKind, peerName } = peer;
    if (copyKind !== undefined && needsIt(peerName))
      sendTo(context, [peer], encodeMessageHead(topic, copyKind), data);
  }
}

/** Sends a message to all peers that have subscribers for its topic. The frame is written once for all of them. */
export function publishTo(
  context: MeshContext | undefined,
  frameBytesMax: number,
  topic: string,
  data: Uint8Array,
): void {
  requireFitting(topic, data, frameBytesMax);
  if (context === undefined) return;
  context.counters.messages_published += 1;

  const interest = context.remote.topics.get(topic);
  if (interest === undefined) return;
  interest.head ??= encodeMessageHead(topic);
  sendTo(context, interest.peers, interest.head, data);
}

/** Writes a message once, and adds it to the queues of the peers. */
function sendTo(
  context: MeshContext,
  peers: readonly InterestedPeer[],
  head: Buffer,
  data: Uint8Array,
): void {
  const { counters } = context;
  const frame = Buffer.concat([head, data]);
  frame.writeUInt32BE(frame.length - lengthBytes);

  for (const link of peers) {
    if (!link.sendQueue.hasRoom(frame.length) || frame.length - lengthBytes > link.frameBytesMax) {
      drop(context, link, frame.length);
      continue;
    }

    counters.messages_out += 1;
    counters.message_bytes_out += data.length;
    link.sendQueue.add(frame);
  }
}
