import { Broadcast } from "../channels/delivery/broadcast.js";
import { parseKeepingText } from "../channels/delivery/payload.js";
import { isReserved } from "../channels/delivery/reserved-names.js";
import { isJoinable } from "../channels/joinable-topics.js";
import { idsPerMessage } from "../options/history-limits.js";
import { type ErrorCode, SimurghError } from "../shared/errors.js";
import type { NodeParts } from "../sockets/mount.js";
import type { OutboxPeers } from "./outbox-peers.js";
import type { OutboxCluster, OutboxHost, OutboxMessage } from "./outbox-relay.js";

/** Messages of one batch. */
const batchMax = 500;

/** Errors that a retry does not solve. */
const permanent: readonly ErrorCode[] = [
  "payload_too_large",
  "payload_not_object",
  "payload_not_json",
  "field_too_long",
  "name_reserved",
];

/** Who gets a message without history. A message with history goes wherever the history is shared, and only once. */
type Reach = "cluster" | "node";

export interface HostParts
  extends Pick<NodeParts, "pubsub" | "clock" | "logger">,
    Pick<OutboxCluster, "readerId" | "claimIds" | "isProduction" | "mayClaim" | "onRefused"> {
  readonly peers: OutboxPeers;
  /** `messages` of the history, which is also the measure for its ids. */
  readonly messagesKept: number;
}

/** Broadcasts the messages of a relay as `endpoint.broadcast` does, but with one order for all events of a topic. */
export function outboxHost(parts: HostParts): OutboxHost {
  const {
    pubsub,
    clock,
    logger,
    messagesKept,
    peers,
    readerId,
    claimIds,
    isProduction,
    mayClaim,
    onRefused,
  } = parts;
  /** Messages that the history has not confirmed yet. */
  const unconfirmed = new Set<Promise<unknown>>();

  function sendDirectly(message: OutboxMessage, payload: object, reach: Reach): void {
    const { topic, event } = message;
    if (reach === "node") {
      pubsub.localBroadcast(topic, event, payload);
      return;
    }

    // The engine would drop the message.
    if (!pubsub.healthy) throw new SimurghError("engine_unreachable", "the PubSub engine is not connected");

    pubsub.broadcast(topic, event, payload);
    peers.tellSent(message);
  }

  async function broadcast(message: OutboxMessage, reach: Reach): Promise<void> {
    const { id, topic, event, payload: text } = message;
    const { history } = pubsub;
    const payload = parseKeepingText(text);

    // Connections do not follow the history of their id. They should get the earlier messages before they are closed.
    if (event === "disconnect" && !history?.keeps(topic, event)) {
      if (unconfirmed.size > 0) await Promise.allSettled(unconfirmed);
      sendDirectly(message, payload, reach);
      return;
    }

    if (!history?.has(topic)) {
      sendDirectly(message, payload, reach);
      return;
    }

    // A fenced node has no clients in the topic, and copies that wait hold up all readers.
    if (reach === "node" && history.isFenced) return;

    // The history and the engine take different ways to other nodes, so an event that is sent directly could overtake a kept one.
    const ordered = Broadcast.of(topic, event, payload);
    const confirmed = history.keeps(topic, event)
      ? history.keep(ordered, id)
      : history.sendInOrder(ordered, id);
    unconfirmed.add(confirmed);
    await confirmed.finally(() => unconfirmed.delete(confirmed));
  }

  async function send(message: OutboxMessage, reach: Reach): Promise<string | undefined> {
    if (peers.wasSent(message)) return undefined;
    if (!isJoinable(message.topic)) return "clients cannot join this topic";
    if (isReserved(message.event)) return "events cannot begin with phx_";

    try {
      pubsub.names.checkMessage(message.topic, message.event);
      await broadcast(message, reach);
      peers.noteSent(message);
      return undefined;
    } catch (cause) {
      if (cause instanceof SimurghError && permanent.includes(cause.code)) return cause.message;
      throw cause;
    }
  }

  return {
    nodeName: pubsub.nodeName,
    clock,
    logger,
    // Half of the ids, because other messages have ids as well.
    batchMax: Math.min(batchMax, Math.ceil((messagesKept * idsPerMessage) / 2)),
    nodes: () => peers.nodes().filter((node) => !pubsub.history?.isKeptElsewhereBy(node)),
    send: (message) => send(message, "cluster"),
    cluster: {
      readerId,
      claimIds,
      isProduction,
      mayClaim,
      onRefused,
      isFenced: () => pubsub.history?.isFenced === true,
      linksLate: pubsub.engine === "mesh",
      reaches: (reader) => peers.reaches(reader),
      ask: () => peers.ask(),
      tellGap: () => pubsub.history?.tellGap(),
      sendHere: (message) => send(message, "node"),
    },
  };
}
