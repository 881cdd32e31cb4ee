import { describe, expect, it } from "vitest";
import { brokerNode, turn } from "../support/brokers/broker-node.js";

/** Starts a node, and removes its first command, which subscribes to announcements. */
async function start(options = {}) {
  const node = await brokerNode(options).started();
  node.driver.last.commands.length = 0;
  return node;
}

async function isSettled(promise: Promise<void> | undefined): Promise<boolean> {
  let settled = false;
  void promise?.then(() => {
    settled = true;
  });
  await turn();
  return settled;
}

describe("the subscriptions of a broker engine", () => {
  it("are sent once per turn, unless a topic is added and removed in the same turn", async () => {
    const { engine, driver } = await start();
    const confirmed = ["a", "b", "c"].map((topic) => engine.subscribe(topic));
    engine.unsubscribe("b");
    await Promise.all(confirmed);
    expect(engine.subscribe("a")).toBeUndefined();
    expect(driver.last.commands).toEqual(["+simurgh.t.a +simurgh.t.c"]);
  });

  it("are confirmed by the broker, also when a topic is removed and added again", async () => {
    const { engine, driver } = await start();
    driver.last.answers = false;
    const first = engine.subscribe("a");
    await turn();
    engine.unsubscribe("a");
    const second = engine.subscribe("a");
    expect(await isSettled(second)).toBe(false);
    driver.last.answer();
    await Promise.all([first, second]);
    expect(driver.last.commands).toEqual(["+simurgh.t.a", "-simurgh.t.a", "+simurgh.t.a"]);
  });

  it("settle after interestTimeoutMs", async () => {
    const { engine, driver, stat, advance } = await start({ timing: { interestTimeoutMs: 50 } });
    driver.last.answers = false;
    const confirmed = engine.subscribe("a");
    expect(await isSettled(confirmed)).toBe(false);
    await advance(50);
    expect([await isSettled(confirmed), stat("interest_timeouts")]).toEqual([true, 1]);
  });

  it("settle when the link is lost", async () => {
    const { engine, driver } = await start();
    driver.last.answers = false;
    const confirmed = engine.subscribe("a");
    await turn();
    const late = engine.subscribe("b");
    driver.last.lose("killed");
    expect([await isSettled(confirmed), await isSettled(late)]).toEqual([true, true]);
  });

  it("are sent to a new link in batches, each with its own timeout", async () => {
    const { engine, driver, advance, stat } = await start();
    for (let i = 0; i < 2_400; i++) void engine.subscribe(`${i}`);
    await turn();
    driver.prepare = (link) => {
      link.answers = false;
    };
    driver.last.lose("killed");
    await advance(100);
    const link = driver.last;
    // A topic that is removed before its batch is not sent.
    engine.unsubscribe("2399");
    for (let batch = 0; batch < 3; batch++) {
      await advance(4_900);
      expect([engine.healthy, driver.last === link]).toEqual([false, true]);
      link.answer();
    }
    await advance(0);
    expect(engine.healthy).toBe(true);
    const sizes = link.commands.flatMap((names) => (names.startsWith("+") ? names.split(" ").length : []));
    expect([sizes, stat("topics_local")]).toEqual([[1_000, 1_000, 400], 2_399]);
  });

  it("are sent to each new link before the engine is healthy", async () => {
    const { engine, driver, advance, stat, started } = brokerNode();
    expect(engine.subscribe("before")).toBeUndefined();
    await started();
    driver.last.lose("killed");
    expect(engine.subscribe("while")).toBeUndefined();
    engine.unsubscribe("before");
    await advance(200);
    expect(driver.links.map(({ commands }) => commands)).toEqual([
      ["+simurgh.n +simurgh.t.before"],
      ["+simurgh.n +simurgh.t.while"],
    ]);
    expect([engine.healthy, stat("topics_local")]).toEqual([true, 1]);
  });
});
