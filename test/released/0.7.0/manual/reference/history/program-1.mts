import type { Endpoint } from "simurgh";

export async function clearChat(endpoint: Endpoint, topic: string) {
  await endpoint.storedRooms.erase(topic);
  endpoint.broadcast(topic, "cleared", {}); // browsers still show the messages
}
