import { describe, expect, test } from "vitest";
import { brokerNode } from "../support/brokers/broker-node.js";

describe("a broker that refuses commands for a while", () => {
  test.each(["publish", "subscribe"])(
    "makes a node unhealthy only while it refuses to %s",
    async (operation) => {
      const { engine, driver, advance } = await brokerNode().started();

      for (let second = 0; second < 10; second++) {
        driver.last.refuse(`${operation} simurgh.n`);
        await advance(1_000);
        expect(engine.healthy).toBe(false);
      }

      await advance(2_000);
      expect(engine.healthy).toBe(true);
    },
  );

  test("gets the subscriptions again that began meanwhile", async () => {
    const { engine, driver, advance } = await brokerNode().started();
    driver.last.refuse("publish simurgh.n");
    await engine.subscribe("lobby");
    driver.last.commands.length = 0;

    await advance(2_000);

    expect(driver.last.commands).toEqual(["+simurgh.n", "+simurgh.t.lobby"]);
  });

  test("is not taken for one with missing permissions", async () => {
    const { driver, lines } = await brokerNode().started();

    driver.last.refuse("publish simurgh.n");

    expect(JSON.stringify(lines)).toContain("check the broker's quota");
  });
});
