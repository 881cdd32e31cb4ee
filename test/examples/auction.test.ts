import { createEndpoint, socket } from "simurgh";
import { connect } from "simurgh/client";
import { webSocketTo } from "simurgh/testing";
import { expect, onTestFinished, test, vi } from "vitest";
import { auction, type Bid, closeAfterMs } from "../../examples/auction/src/auction.js";

const pass = (ms: number) => vi.advanceTimersByTimeAsync(ms);

/** Vitest advances fake time between its checks. */
const passUntil = (isDone: () => boolean) => vi.waitUntil(isDone, { timeout: 10_000 });

test("a bidder who is reconnecting during the sale gets `sold` once", async () => {
  vi.useFakeTimers();
  const bidders = auction.join(() => {});
  const app = socket({ connect: () => ({ name: "Ada" }) }).channel("auction:*", bidders);
  const endpoint = createEndpoint({ sockets: { "/socket": app } });

  const connections: { onclose?(event: { code: number; reason: string }): void }[] = [];
  const transport = class extends webSocketTo(endpoint) {
    constructor(url: string, protocols?: string[]) {
      super(url, protocols);
      connections.push(this);
    }
  };
  const client = connect<typeof app>("ws://localhost/socket", { transport });
  onTestFinished(async () => {
    client.disconnect();
    await endpoint.stop().finally(() => vi.useRealTimers());
  });

  const vase = client.channel("auction:vase");
  const sold: Bid[] = [];
  vase.on("sold", (bid) => void sold.push(bid));
  await Promise.all([vase.join(), passUntil(() => vase.status === "joined")]);
  await vase.push("bid", { amount: 5 });
  await pass(closeAfterMs - 100);

  // After this code, "try again later", the client waits long enough to miss the sale.
  connections[0]?.onclose?.({ code: 1013, reason: "" });
  await pass(200);
  expect(await endpoint.room("auction:vase").state()).toMatchObject({ isSold: true });
  expect(connections).toHaveLength(1);

  await pass(5_000);
  await passUntil(() => vase.state?.isSold === true && sold.length > 0);
  expect(sold).toEqual([{ amount: 5, by: "Ada" }]);
});
