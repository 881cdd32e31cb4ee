import { describe, expect, it } from "vitest";
import { brokerNode } from "../support/brokers/broker-node.js";

const start = () => brokerNode().started();

describe("a broker engine", () => {
  it("announces its start, itself periodically, and its stop", async () => {
    const { engine, advance, announced } = await start();
    await advance(2_000);
    await engine.stop();
    expect(announced()).toEqual(["alive", "alive", "alive", "leave"]);
  });

  it("lists the other nodes and reports each change once", async () => {
    const { engine, announce, eventNames, events } = await start();
    for (const kind of ["alive", "alive"]) announce(kind, "n2");
    announce("alive", "n3");
    announce("leave", "n2");
    announce("leave", "n2");
    expect(engine.nodes()).toEqual(["n3"]);
    expect(eventNames()).toEqual(["node_up n2", "node_up n3", "node_down n2"]);
    expect(events.at(-1)).toMatchObject({ reason: "left" });
  });

  it("removes silent nodes and detects restarted ones", async () => {
    const { engine, announce, advance, events } = await start();
    announce("alive", "n2");
    announce("alive", "n3");
    announce("alive", "n3", "i2");
    announce("leave", "n3", "i1");
    for (let i = 0; i < 5; i++) {
      await advance(1_000);
      announce("alive", "n3", "i2");
    }
    expect(engine.nodes()).toEqual(["n3"]);
    expect(events.filter(({ type }) => type === "node_down")).toEqual([
      { type: "node_down", node: "n3", reason: "restarted" },
      { type: "node_down", node: "n2", reason: "silent" },
    ]);
  });

  it("lists no nodes while the broker is unavailable, and announces itself again afterwards", async () => {
    const { engine, driver, announce, announced, advance, eventNames } = await start();
    announce("alive", "n2");
    driver.last.lose("killed");
    expect(engine.nodes()).toEqual([]);
    await advance(100);
    expect(announced()).toEqual(["alive"]);
    announce("alive", "n2");
    expect(eventNames()).toEqual(["node_up n2", "engine_down", "node_down n2", "engine_up", "node_up n2"]);
  });

  it("is not healthy while another node has its name, and logs it once", async () => {
    const { engine, announce, advance, lines, eventNames } = await start();
    announce("leave", "n1", "earlier");
    expect(engine.healthy).toBe(true);
    for (let i = 0; i < 3; i++) announce("alive", "n1", "other");
    expect([engine.healthy, engine.nodes(), lines.length, eventNames()]).toEqual([false, [], 1, []]);
    announce("leave", "n1", "other");
    expect(engine.healthy).toBe(true);
    announce("alive", "n1", "silent");
    expect(engine.healthy).toBe(false);
    await advance(4_000);
    expect(engine.healthy).toBe(true);
  });

  it.each([
    ["other text", "hello"],
    ["null", "null"],
    ["an announcement without a name", '{"kind":"alive","incarnation":"i"}'],
    ["a long name", `{"kind":"alive","node":"${"x".repeat(2_048)}","incarnation":"i"}`],
    ["bytes", "\xff\xfe"],
  ])("ignores and logs %s", async (_what, text) => {
    const { driver, engine, lines } = await start();
    driver.last.deliver("simurgh.n", Buffer.from(text, "latin1"));
    expect([lines.length, engine.nodes()]).toEqual([1, []]);
  });
});
