import { describe, expect, it } from "vitest";
import { seeds } from "../../support/seed.js";
import { type BrokerFaults, BrokerWorld } from "../broker/broker-world.js";

/** More seeds find rarer faults. */
const seedCount = Number(process.env.BROKER_SEEDS ?? 4);

async function run(faults: BrokerFaults) {
  const total = { broken: [] as string[], lost: 0, messages: 0 };
  for (const seed of seeds(seedCount)) {
    const world = new BrokerWorld(seed);
    total.broken.push(...(await world.run(faults)).map((text) => `${seed}: ${text}`));
    total.lost += world.broker.lost;
    total.messages += world.messages.length;
  }
  return total;
}

describe("the history of nodes with a simulated broker", () => {
  it.each([
    ["single frames are lost", { loss: 0.01 }],
    ["also nodes, links and the broker fail", { loss: 0.01, hasOthers: true }],
  ])("neither loses nor repeats a message when %s", async (_, faults) => {
    const { broken, lost, messages } = await run(faults);
    expect(broken).toEqual([]);
    // The runs must contain enough faults and messages.
    expect(lost).toBeGreaterThan(10 * seedCount);
    expect(messages).toBeGreaterThan(300 * seedCount);
  });
});
