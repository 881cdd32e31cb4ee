import { expect } from "vitest";
import { nextJson, openWire, sendJson, type WireClient } from "./wire-client.js";

/** A V2 client over WebSocket. */
export interface ChannelClient {
  readonly wire: WireClient;
  send(...message: unknown[]): Promise<void>;
  next(): Promise<unknown>;
  /** Joins and expects an ok reply. */
  join(topic: string, joinRef?: string): Promise<void>;
  /** Checks that no message was sent: the reply to a heartbeat is the next frame. */
  silence(): Promise<void>;
}

/** A `phx_reply` message. */
export const replyFrame = (
  joinRef: unknown,
  ref: unknown,
  topic: string,
  status: string,
  response: unknown = {},
) => [joinRef, ref, topic, "phx_reply", { status, response }];

/** The message after a channel has stopped. */
export const closeFrame = (joinRef: string, topic: string) => [joinRef, joinRef, topic, "phx_close", {}];

/** Connects to `/socket` with the parameters in `query`. */
export async function connectChannels(port: number, query = ""): Promise<ChannelClient> {
  const wire = await openWire(port, `/socket/websocket?vsn=2.0.0&${query}`);
  const send = (...message: unknown[]) => sendJson(wire, message);
  const next = () => nextJson(wire);
  return {
    wire,
    send,
    next,
    async join(topic, joinRef = "1") {
      await send(joinRef, joinRef, topic, "phx_join", {});
      expect(await next()).toEqual(replyFrame(joinRef, joinRef, topic, "ok"));
    },
    async silence() {
      await send(null, "silence", "phoenix", "heartbeat", {});
      expect(await next()).toEqual(replyFrame(null, "silence", "phoenix", "ok"));
    },
  };
}
