import type { Channel, Push, Socket } from "phoenix";
import { afterEach } from "vitest";
import { collect, outcome, phoenixVariants } from "../clients/phoenix-clients.js";
import { until } from "../wait.js";

/** The reply to a push or join. */
export interface Answered {
  readonly status: string;
  readonly response: unknown;
}

/** Waits for the reply to a push of phoenix.js, whatever its status is. */
export async function answerOf(push: Push): Promise<Answered> {
  const [status, response] = await outcome(push);
  return { status, response };
}

/** The payloads of an event. New ones are added when they arrive. */
export const payloadsOf = <T>(channel: Channel, event: string) => collect(channel, event) as readonly T[];

/** Connects the newest phoenix.js, and disconnects it after the test. Call it within `describe`. */
export function useOfficialClients(transport: "websocket" | "longpoll" = "websocket") {
  const variant = phoenixVariants.find((candidate) => candidate.transport === transport);
  const sockets: Socket[] = [];
  afterEach(() => {
    for (const socket of sockets.splice(0)) socket.disconnect();
  });
  return async (port: number): Promise<Socket> => {
    const socket = variant?.connect(port);
    if (socket === undefined) throw new Error(`no official client for ${transport}`);
    sockets.push(socket);
    await until(() => socket.isConnected(), "the client is connected");
    return socket;
  };
}
