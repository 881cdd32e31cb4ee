import { channel } from "../../../src/channels/channel-definition.js";
import { createEndpoint } from "../../../src/endpoint/create-endpoint.js";
import type { Endpoint, EndpointOptions, ListenOptions } from "../../../src/endpoint/endpoint-types.js";
import { presence } from "../../../src/presence/presence.js";
import { error } from "../../../src/shared/result.js";
import { refuse, socket } from "../../../src/sockets/socket-definition.js";
import { silentLogger } from "../../../src/system/logger.js";
import { ask } from "../http.js";

const people = presence();

const room = channel<{ news: object }>()
  .join((ch, params) => {
    if (ch.topic === "room:closed") return error({ reason: "closed" });
    if (ch.topic === "room:broken") throw new Error("broken");
    const { name } = Object(params);
    if (name !== undefined) people.track(ch, name, {});
    return {};
  })
  .on("say", (ch, payload) => {
    ch.broadcast("news", { payload });
    return {};
  })
  .on("wait", async () => ({}));
const open = channel<{ kept: object }>()
  .join(() => {})
  .history("kept")
  .onOther(() => ({}));

/** An endpoint with a health port. */
export interface MeasuredEndpoint {
  readonly endpoint: Endpoint;
  readonly port: number;
  readonly healthPort: number;
  /** Returns the response to `GET /metrics`. */
  metrics(): Promise<string>;
}

/** Starts an endpoint with rooms, a channel for any event, and presence. */
export async function startMeasured(
  options: Partial<ListenOptions> = {},
  more: Partial<EndpointOptions> = {},
): Promise<MeasuredEndpoint> {
  const users = socket({
    connect: ({ params }) => (params.name === "refused" ? refuse() : { name: String(params.name) }),
    id: ({ assigns }) => `user:${assigns.name}`,
  });
  const limits = { channelsMax: 1_000 };
  const sockets = {
    "/socket": { socket: users.channel("room:*", room).channel("open:*", open), longpoll: true, limits },
  };
  const endpoint = createEndpoint({ sockets, presence: people, logger: silentLogger, ...more });
  const listening = await endpoint.listen({ port: 0, healthPort: 0, host: "127.0.0.1", ...options });
  const { port, healthPort = 0 } = listening;
  return { endpoint, port, healthPort, metrics: async () => (await ask(healthPort, "/metrics")).body };
}

/** The value of a sample, such as `simurgh_channels{route="room:*"}`, or undefined if the text does not contain it. */
export function sampleOf(text: string, sample: string): number | undefined {
  const line = text.split("\n").find((one) => one.startsWith(`${sample} `));
  return line === undefined ? undefined : Number(line.slice(sample.length));
}
