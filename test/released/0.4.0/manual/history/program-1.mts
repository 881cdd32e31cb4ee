import type { Endpoint } from "simurgh";

declare function readMessages(topic: string): Promise<{ id: string; body: string }[]>;

export async function dataOfPage(endpoint: Endpoint) {
  const { position } = await endpoint.history("chat:lobby", "");
  const messages = await readMessages("chat:lobby");

  return { messages, since: position };
}
