import { payloadBody, plainMessage } from "../message.js";
import { maskedFrame, RawClient } from "./raw-client.js";

/** How a client of each server connects and joins the room. */
export type Dialect = "simurgh" | "bare" | "plain" | "socket-io";

// With history, the clients receive positions.
const simurghJoin = maskedFrame('["1","1","room:bench","phx_join",{"since":""}]');
const socketIoConnect = maskedFrame("40");
const socketIoJoin = maskedFrame('420["join","room:bench"]');

/** Connects a client and joins the room. */
export async function joinRoom(dialect: Dialect, port: number): Promise<RawClient> {
  switch (dialect) {
    case "simurgh": {
      const client = await RawClient.open(port, "/socket/websocket?vsn=2.0.0");
      return request(client, simurghJoin, "phx_reply");
    }
    case "bare":
      return RawClient.open(port, "/");
    case "plain":
      return RawClient.open(port, undefined);
    case "socket-io": {
      const client = await RawClient.open(port, "/socket.io/?EIO=4&transport=websocket");
      await request(client, socketIoConnect, "40{");
      return request(client, socketIoJoin, "430");
    }
    default:
      return dialect satisfies never;
  }
}

export const simurghShout = maskedFrame(JSON.stringify(["1", null, "room:bench", "shout", payloadBody]));

const simurghPing = maskedFrame(JSON.stringify(["1", "2", "room:bench", "ping", { body: payloadBody }]));
const barePing = maskedFrame(plainMessage);
const socketIoPing = maskedFrame(`421["ping",${JSON.stringify({ body: payloadBody })}]`);

/** A message that the server answers with one of the same size. */
export function pingOf(dialect: Dialect): Buffer {
  if (dialect === "simurgh") return simurghPing;
  return dialect === "socket-io" ? socketIoPing : barePing;
}

async function request(client: RawClient, frame: Buffer, answer: string): Promise<RawClient> {
  const answered = client.awaitFrame(answer);
  client.send(frame);
  await answered;
  return client;
}
