import type { Endpoint, mesh } from "simurgh";
import { cpuSeconds, serve } from "../process.js";
import { sum } from "../stats.js";
import { numberAt } from "./actions/model.js";

export const QUIET_LOGGER = { debug: () => {}, info: () => {}, warn: () => {}, error: console.error };

type Answers = Record<string, (request: Record<string, unknown>) => unknown>;

/** Listens, and answers the requests that `Nodes` sends to each node. `ownAnswers` has the further requests of one benchmark. */
export function serveNode(
  endpoint: Pick<Endpoint, "listen" | "room">,
  pubsub: ReturnType<typeof mesh>,
  ownAnswers: Answers = {},
): void {
  const listening = endpoint.listen({ port: 0, host: "127.0.0.1" });

  /** Adds up one number of each room's state. */
  async function sumOf(key: string, topics: readonly string[]): Promise<number> {
    const states = await Promise.all(topics.map((topic) => endpoint.room(topic).state()));
    return sum(states.map((state) => numberAt(state, key)));
  }

  serve(async (request) => {
    const { port } = await listening;

    const answers: Answers = {
      addresses: () => ({ port, mesh: `${pubsub.address?.host}:${pubsub.address?.port}` }),
      peers: () => pubsub.nodes().length,
      cpu: cpuSeconds,
      sum: ({ key, topics }) => sumOf(String(key), String(topics).split(",")),
      ...ownAnswers,
    };

    const answer = answers[String(request.ask)];
    if (answer === undefined) throw new Error(`unknown request ${JSON.stringify(request)}`);
    return answer(request);
  });
}
