import { describe, expect, test, vi } from "vitest";
import { BrokerEngine } from "../../src/adapters/broker/engine.js";
import { resolveBrokerOptions } from "../../src/adapters/shared/broker-options.js";
import { presence, socket } from "../../src/index.js";
import { brokerNode } from "../support/brokers/broker-node.js";
import { FakeDriver } from "../support/brokers/fake-broker.js";
import { startNodeOn } from "../support/channels/node.js";

const idlePeriodMs = 90_000;

async function startIdleNode() {
  const node = await brokerNode({ timing: { idlePeriodMs } }).started();
  const announceIdle = (name: string, more: object = {}) => {
    const announcement = { kind: "alive", node: name, incarnation: "i1", idlePeriodMs, ...more };
    node.driver.last.deliver("simurgh.n", Buffer.from(JSON.stringify(announcement)));
  };
  return { ...node, announceIdle };
}

describe("a node with idlePeriodMs", () => {
  test("sends one ping, announcement, status and heartbeat of presence in each period", async () => {
    const driver = new FakeDriver();
    const engine = new BrokerEngine(driver, resolveBrokerOptions({ timing: { idlePeriodMs } }));
    const fleet = { processLoad: { eventLoop: () => 0, rssBytes: () => 0 } };
    const { clock } = await startNodeOn(engine, socket(), { fleet, presence: [presence()] });
    await clock.advance(10_000, async () => {});
    const pings = vi.spyOn(driver.last, "settled");
    driver.last.published.length = 0;

    await clock.advance(10 * idlePeriodMs, async () => {});

    expect([pings.mock.calls.length, driver.last.published.length]).toEqual([10, 30]);
  });

  test("removes an idle node after three of its periods", async () => {
    const { engine, advance, announceIdle } = await startIdleNode();
    announceIdle("n2");

    await advance(3 * idlePeriodMs);
    expect(engine.nodes()).toEqual(["n2"]);

    await advance(1_000);
    expect(engine.nodes()).toEqual([]);
  });

  test("answers a node that has just connected", async () => {
    const { advance, announced, announceIdle } = await startIdleNode();
    announceIdle("n2");
    await advance(5_000);
    expect(announced()).toHaveLength(2);

    announceIdle("n2", { isNew: true });
    await advance(5_000);
    expect(announced()).toHaveLength(3);
  });

  test("announces itself each second while a node without the option runs", async () => {
    const { engine, advance, announce, announced } = await startIdleNode();

    announce("alive", "released");
    await advance(3_000);
    expect([engine.idlePeriodMs, announced().length]).toEqual([0, 4]);

    announce("leave", "released");
    await advance(3_000);
    expect([engine.idlePeriodMs, announced().length]).toEqual([idlePeriodMs, 4]);
  });

  test("announces itself at once when the broker refuses another command, which may be a quota", async () => {
    const { driver, advance, announced } = await startIdleNode();
    await advance(5_000);

    driver.last.refuse("publish simurgh.t.lobby");
    await advance(5_000);

    expect(announced()).toHaveLength(2);
  });

  test("is unhealthy after 3 s if the broker does not confirm a message", async () => {
    const { engine, driver, advance } = await startIdleNode();
    Object.assign(driver.last, { answers: false, pendingBytes: 100 });

    await advance(3_000);

    expect(engine.healthy).toBe(false);
  });
});
