import { maskedFrame, RawClient } from "../load/raw-client.js";
import type { RoomNode } from "./nodes.js";

let lastId = 0;

/** A client that bids again as soon as it has a reply. */
export class Bidder {
  readonly node: RoomNode;
  replies = 0;
  /** The longest time from a bid to its reply. */
  longestWaitMs = 0;

  readonly #client: RawClient;
  readonly #topic: string;

  private constructor(node: RoomNode, client: RawClient, topic: string) {
    this.node = node;
    this.#client = client;
    this.#topic = topic;
  }

  static async join(node: RoomNode, topic: string): Promise<Bidder> {
    const client = await RawClient.open(node.port, `/socket/websocket?vsn=2.0.0&name=bidder${++lastId}`);
    const bidder = new Bidder(node, client, topic);

    await bidder.#push("phx_join", "1");
    return bidder;
  }

  async bidWhile(goesOn: () => boolean): Promise<void> {
    while (goesOn()) {
      const sentAtMs = performance.now();
      // With an id, as `simurgh/client` sends it.
      await this.#push("bid", `once:${++lastId}`);

      this.replies++;
      this.longestWaitMs = Math.max(this.longestWaitMs, performance.now() - sentAtMs);
    }
  }

  close(): void {
    this.#client.close();
  }

  #push(event: string, ref: string): Promise<void> {
    const reply = this.#client.awaitFrame('"phx_reply"');
    this.#client.send(maskedFrame(JSON.stringify(["1", ref, this.#topic, event, {}])));
    return reply;
  }
}

/** The clients of each topic are spread evenly over the nodes. */
export async function joinAll(
  nodes: readonly RoomNode[],
  topics: readonly string[],
  perTopic: number,
): Promise<Bidder[]> {
  const bidders: Bidder[] = [];

  for (const topic of topics) {
    const seats = nodes.flatMap((node) => Array.from({ length: perTopic / nodes.length }, () => node));
    bidders.push(...(await Promise.all(seats.map((node) => Bidder.join(node, topic)))));
  }
  return bidders;
}
