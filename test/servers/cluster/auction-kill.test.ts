import { expect, it, onTestFinished } from "vitest";
import { endAll, kill, nodes, open, start } from "../../support/fleet/killed-example.js";
import { until } from "../../support/wait.js";

it("an auction counts each bid once while its nodes are killed, and its timer fires once", async () => {
  onTestFinished(endAll);
  const fleet = await start("auction");
  const [ada, bob] = [open(fleet).channel("auction:vase"), open(fleet).channel("auction:vase")];
  const sold: unknown[] = [];
  bob.on("sold", (bid) => void sold.push(bid));
  await Promise.all([ada.join({ name: "Ada" }), bob.join({ name: "Bob" })]);

  // A bid that counted twice would be refused as too low.
  let amount = 0;
  async function bid(): Promise<void> {
    amount++;
    expect(await ada.push("bid", { amount })).toEqual({ amount });
  }
  for (const node of nodes) await kill(fleet, node, bid);

  await until(() => Object(bob.state).isSold && sold.length > 0, "the auction has closed", 20_000);
  expect(sold).toEqual([{ amount, by: "Ada" }]);
  const bids = [0, 1, 2, 3, 4, 5].map((back) => ({ amount: amount - back, by: "Ada" }));
  expect(bob.state).toMatchObject({ bids });
});
