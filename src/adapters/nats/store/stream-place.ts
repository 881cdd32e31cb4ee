import type { ServerInfo } from "@nats-io/transport-node";
import type { StreamInfo } from "./jetstream-api.js";

/**
 * Where a stream is, seen from the server of this node.
 * - `this server`: on this server alone, so the node notices its restarts.
 * - `cluster`: in the cluster of this server, or in one that it has a gateway to.
 * - `hub`: at the other end of a leaf connection.
 */
export type StreamPlace = "this server" | "cluster" | "hub";

export function placeOf({ cluster }: StreamInfo, server: ServerInfo): StreamPlace {
  const name = server.server_name;
  // A leaf node that belongs to no cluster reports its own name as that of its cluster.
  const isAlone = (server.cluster ?? name) === name;

  if (isAlone) return server.jetstream && (cluster?.leader ?? name) === name ? "this server" : "hub";
  return server.jetstream || cluster?.name === server.cluster ? "cluster" : "hub";
}

/** What a message needs beside its data: headers when it is written, and JSON when it is read. */
const MARGIN_BYTES = { write: 256, read: 1_024 };

/** The largest message of a stream. JetStream returns it in Base64, and a leaf connection is closed if that exceeds `max_payload`. */
export function messageBytesMaxAt(place: StreamPlace, { max_payload }: ServerInfo): number {
  if (place !== "hub") return max_payload - MARGIN_BYTES.write;
  return Math.floor(((max_payload - MARGIN_BYTES.read) * 3) / 4);
}
