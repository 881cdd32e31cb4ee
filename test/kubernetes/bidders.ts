import { expect, onTestFinished } from "vitest";
import { z } from "zod";
import { connect } from "../../src/client-node.js";
import { ingressPort } from "../support/kubernetes/services.js";

const joinReply = z.object({ node: z.string() });

/** Six clients of the auction, which connect through the ingress and stay until the test ends. */
export async function joinBidders(topic: string) {
  const bidders = ["Ada", "Ben", "Cem", "Dua", "Eva", "Fay"].map((name) => {
    const client = connect(`ws://127.0.0.1:${ingressPort}/socket`);
    onTestFinished(() => client.disconnect());
    return { name, auction: client.channel(topic) };
  });

  const replies = await Promise.all(bidders.map(({ name, auction }) => auction.join({ name })));
  let amount = 0;

  return {
    /** The nodes that have answered the joins. */
    nodes: new Set(replies.map((reply) => joinReply.parse(reply).node)),

    /** Each client outbids the one before. Rejects if a bid fails. Returns the bids as the state lists them. */
    async bidInTurn() {
      const bids = [];
      for (const { name, auction } of bidders) {
        amount += 1;
        await auction.push("bid", { amount });
        bids.unshift({ amount, by: name });
      }
      return bids;
    },

    /** Waits until each client has a state with these fields. */
    async expectState(fields: object): Promise<void> {
      const states = () => bidders.map(({ auction }) => auction.state);
      await expect.poll(states, { timeout: 60_000 }).toMatchObject(bidders.map(() => fields));
    },
  };
}
