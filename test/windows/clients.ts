import { connect } from "simurgh/client";
import { onTestFinished } from "vitest";
import { WebSocket } from "ws";

/** Joins a topic from outside of Wine. */
export async function joinAt(port: number | string, topic: string, token?: string) {
  const client = connect(`ws://localhost:${port}/socket`, {
    transport: WebSocket,
    ...(token && { token: () => token }),
  });
  onTestFinished(() => client.disconnect());

  const room = client.channel(topic);
  await room.join();
  return { client, room };
}
