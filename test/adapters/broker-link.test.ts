import { describe, expect, it, vi } from "vitest";
import { SimurghError } from "../../src/shared/errors.js";
import { brokerNode, turn } from "../support/brokers/broker-node.js";

const fault = (reason: string) => new SimurghError("engine_unreachable", reason);
const refusal = new SimurghError("engine_refused", "wrong password");
const start = (options = {}) => brokerNode(options).started();

/** "done", or the code of the error. */
const outcome = (work: Promise<unknown>) =>
  work.then(
    () => "done",
    (error: unknown) => (error instanceof SimurghError ? error.code : String(error)),
  );

describe("the start of a broker engine", () => {
  it("retries until the broker is available", async () => {
    const { start, driver, advance, engine } = brokerNode();
    driver.failure = fault("ECONNREFUSED");
    const started = outcome(start());
    await advance(600);
    expect([engine.healthy, driver.attempts]).toEqual([false, 3]);
    driver.failure = undefined;
    await advance(800);
    expect([await started, engine.healthy]).toEqual(["done", true]);
  });

  it("fails after startTimeoutMs and can be repeated", async () => {
    const { start, driver, advance, clock } = brokerNode();
    driver.failure = fault("ECONNREFUSED");
    const started = outcome(start());
    await advance(10_000);
    expect([await started, clock.pending]).toEqual(["engine_unreachable", 0]);
    driver.failure = undefined;
    await start();
  });

  it("fails at once when the broker refuses the node", async () => {
    const { start, driver } = brokerNode();
    driver.failure = refusal;
    expect([await outcome(start()), driver.attempts]).toEqual(["engine_refused", 1]);
  });

  it("fails when the broker does not confirm the subscriptions", async () => {
    const { start, driver, advance } = brokerNode();
    driver.prepare = (link) => {
      link.answers = false;
    };
    const started = outcome(start());
    await advance(20_000);
    expect(await started).toBe("engine_unreachable");
    expect(new Set(driver.links.map(({ destroyed }) => destroyed))).toEqual(new Set([true]));
  });

  it("can be interrupted by stop, which closes the link and cancels all timers", async () => {
    const { start, driver, engine, advance, clock } = brokerNode();
    driver.prepare = (link) => {
      link.answers = false;
    };
    const started = outcome(start());
    await turn();
    const stopped = engine.stop();
    driver.last.answer();
    await advance(1_000);
    await stopped;
    expect([await started, driver.last.destroyed, clock.pending]).toEqual(["engine_unreachable", true, 0]);
  });
});

describe("after the link is lost, a broker engine", () => {
  it("reconnects with increasing delays and logs each reason once", async () => {
    const { driver, advance, lines, eventNames, engine } = await start();
    driver.last.lose("killed");
    driver.failure = fault("ECONNREFUSED");
    await advance(100 + 200 + 400 + 800 + 1_600 + 2_000 + 2_000);
    expect(driver.attempts).toBe(8);
    driver.failure = refusal;
    await advance(9_000);
    expect(driver.attempts).toBe(12);
    expect(lines.map(({ message, fields }) => `${message}: ${fields.reason}`)).toEqual([
      "fake connection lost, messages to other nodes are dropped: killed",
      "fake unreachable: engine_unreachable: ECONNREFUSED",
      "fake unreachable: engine_refused: wrong password",
    ]);
    driver.failure = undefined;
    await advance(2_000);
    expect([engine.healthy, eventNames()]).toEqual([true, ["engine_down", "engine_up"]]);
    expect(lines.at(-1)).toMatchObject({ message: "fake reconnected", fields: { broker: "fake:1" } });
  });

  it("does not pause after an attempt that has waited for its timeout", async () => {
    const { driver, advance, clock, engine } = await start();
    driver.last.lose("killed");
    driver.failure = fault("ECONNREFUSED");
    await advance(5_100);

    const hanging = new Promise<never>((_resolve, reject) =>
      clock.after(7_000, () => reject(fault("no answer"))),
    );
    vi.spyOn(driver, "connect").mockReturnValueOnce(hanging);
    driver.failure = undefined;
    await advance(7_100);

    expect(engine.healthy).toBe(true);
  });

  it("drops and counts messages", async () => {
    const { driver, engine, stat } = await start();
    driver.last.lose("killed");
    engine.publish("a", new Uint8Array(10));
    expect([stat("dropped_messages"), stat("messages_out")]).toEqual([1, 0]);
  });

  it("closes a new link that is lost during its subscriptions", async () => {
    const { driver, engine, advance, eventNames } = await start();
    driver.last.lose("killed");
    driver.prepare = (link) => {
      link.answers = driver.links.length > 1;
      if (!link.answers) queueMicrotask(() => queueMicrotask(() => link.lose("killed again")));
    };
    await advance(100);
    expect([engine.healthy, driver.links.length, driver.last.destroyed]).toEqual([false, 2, true]);
    await advance(200);
    expect([engine.healthy, eventNames()]).toEqual([true, ["engine_down", "engine_up"]]);
  });
});

describe("if a server that stops closes the link before there is another one, a broker engine", () => {
  it.each([
    ["a new link was ready", undefined],
    ["no server accepted a new link", fault("ECONNREFUSED")],
  ])("continues with the next link when %s", async (_, failure) => {
    const { driver, engine, advance } = await start();
    driver.failure = failure;
    driver.last.leave();
    await advance(200);
    driver.failure = undefined;
    driver.links[0]?.lose("closed by the server");
    await advance(2_000);
    void engine.subscribe("a");
    engine.publish("a", new Uint8Array(10));
    await turn();
    expect(driver.last.commands).toContain("+simurgh.t.a");
    expect(driver.last.published.map(({ name }) => name)).toContain("simurgh.t.a");
  });
});

describe("when the broker does not answer pings, a broker engine", () => {
  it("closes the link as soon as another one works", async () => {
    const { driver, engine, advance, events } = await start();
    driver.last.answers = false;
    await advance(2_900);
    expect(engine.healthy).toBe(true);
    await advance(100);
    expect([engine.healthy, driver.links[0]?.destroyed]).toEqual([false, false]);
    await advance(1_000);
    expect(driver.links.map(({ destroyed }) => destroyed)).toEqual([true, false]);
    expect(events).toEqual([{ type: "engine_down", reason: "silent" }, { type: "engine_up" }]);
    expect([engine.healthy, driver.last.commands]).toEqual([true, ["+simurgh.n"]]);
  });

  it("can stop while another link subscribes", async () => {
    const { driver, engine, advance, clock } = await start();
    driver.last.answers = false;
    driver.prepare = (link) => {
      link.answers = false;
    };
    await advance(4_200);
    expect(driver.last.commands).toEqual(["+simurgh.n"]);
    await Promise.all([engine.stop(), advance(100)]);
    expect([driver.links.length, driver.last.destroyed, clock.pending]).toEqual([2, true, 0]);
  });

  it("keeps the link, the messages and the nodes for 10 s while the broker answers on no other one", async () => {
    const { driver, engine, announce, advance, events, stat } = await start();
    announce("alive", "n2");
    driver.last.answers = false;
    driver.failure = fault("no answer");
    await advance(10_500);
    engine.publish("a", new Uint8Array(10));
    expect([stat("dropped_messages"), stat("links_lost"), engine.nodes()]).toEqual([0, 0, ["n2"]]);
    driver.last.answer();
    await advance(500);
    expect([engine.healthy, events]).toEqual([true, [{ type: "node_up", node: "n2" }]]);
    driver.last.answers = false;
    await advance(13_000);
    expect([driver.last.destroyed, stat("links_lost")]).toEqual([true, 1]);
  });

  it("keeps the link if this process was blocked", async () => {
    const { driver, advance, clock, stat } = await start();
    driver.last.answers = false;
    await advance(1_000);
    clock.skip(60_000);
    await advance(0);
    expect(stat("links_lost")).toBe(0);
    driver.last.answer();
    await advance(5_000);
    expect(stat("links_lost")).toBe(1);
  });
});

describe("while messages arrive but no replies to pings, a broker engine", () => {
  it("keeps the link", async () => {
    const { driver, engine, advance, stat } = await start();
    driver.last.answers = false;
    for (let i = 0; i < 10; i++) {
      driver.last.deliver("simurgh.t.a", Buffer.from("one"));
      await advance(1_000);
    }
    expect([engine.healthy, stat("links_lost")]).toEqual([true, 0]);
    await advance(3_000);
    expect(stat("links_lost")).toBe(1);
  });
});

describe("a broker engine", () => {
  it("drops and counts messages when the queue is full, and logs it once", async () => {
    const limits = { messageBytesMax: 100, queueBytesMax: 1_000 };
    const { driver, engine, stat, lines } = await start({ limits });
    driver.last.pendingBytes = 950;
    for (const size of [50, 51, 60]) engine.publish("a", new Uint8Array(size));
    expect([stat("messages_out"), stat("dropped_messages"), lines.length]).toEqual([1, 2, 1]);
  });

  it("throws payload_too_large above its own limit or that of the broker", async () => {
    const { driver, engine } = await start({ limits: { messageBytesMax: 100 } });
    const publish = (size: number) => () => engine.publish("a", new Uint8Array(size));
    const tooLarge = expect.objectContaining({ code: "payload_too_large" });
    expect(publish(100)).not.toThrow();
    expect(publish(101)).toThrow(tooLarge);
    driver.last.messageBytesMax = 50;
    expect(publish(51)).toThrow(tooLarge);
  });

  it("delivers messages of subscribed topics", async () => {
    const { driver, engine, deliveries } = await start();
    await engine.subscribe("a");
    driver.last.deliver("simurgh.t.a", Buffer.from("two"));
    driver.last.deliver("simurgh.t.b", Buffer.from("three"));
    expect(deliveries).toEqual([{ topic: "a", text: "two" }]);
  });

  it("marks copies of kept messages, also when it moves to another server", async () => {
    const { driver, engine, deliveries, advance } = await start();
    await engine.subscribe("a");
    driver.last.leave();
    await turn();
    expect(driver.links.length).toBe(2);
    driver.last.deliver("simurgh.t.a", Buffer.from("copy"), () => true);
    driver.last.deliver("simurgh.t.a", Buffer.from("other"), () => false);
    await advance(2_000);
    expect(deliveries).toEqual([
      { topic: "a", text: "copy", isCopy: true },
      { topic: "a", text: "other" },
    ]);
  });

  it("sends queued messages before it stops, within stopTimeoutMs", async () => {
    const { driver, engine, advance, clock } = await start();
    driver.last.answers = false;
    engine.publish("a", new Uint8Array(1));
    const stopped = engine.stop();
    await turn();
    expect(driver.last.destroyed).toBe(false);
    await advance(1_000);
    await stopped;
    expect([driver.last.destroyed, clock.pending]).toEqual([true, 0]);
  });

  it("sends the messages that wait for another server before it stops", async () => {
    const { driver, engine, advance } = await start();
    driver.last.leave();
    await advance(700);
    engine.publish("a", new Uint8Array(1));
    await Promise.all([engine.stop(), advance(1_000)]);
    const names = driver.links[0]?.published.map(({ name }) => name);
    expect(names).toEqual(["simurgh.n", "simurgh.t.a", "simurgh.n"]);
  });
});
