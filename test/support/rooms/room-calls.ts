import { type RoomNode, settled } from "./room-cluster.js";

/** Calls an action as the server, and lets fake time pass until its reply. */
export const call = (node: RoomNode, action: string, topic = "room:1") =>
  settled(node.endpoint.room(topic).call(action));

export const stateAt = (node: RoomNode, topic = "room:1") => settled(node.endpoint.room(topic).state());
