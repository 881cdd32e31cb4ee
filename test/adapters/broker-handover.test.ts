import { describe, expect, it } from "vitest";
import { SimurghError } from "../../src/shared/errors.js";
import { brokerNode } from "../support/brokers/broker-node.js";
import type { FakeLink } from "../support/brokers/fake-broker.js";

const topicName = "simurgh.t.a";

const textsSentBy = ({ published }: FakeLink) =>
  published.filter(({ name }) => name === topicName).map(({ data }) => Buffer.from(data).toString());

/** An engine that has subscribed to one topic. */
async function start() {
  const node = await brokerNode().started();
  await node.engine.subscribe("a");

  const say = (text: string) => node.engine.publish("a", Buffer.from(text));
  const delivered = () => node.deliveries.map(({ text }) => text);
  return { ...node, say, delivered, old: node.driver.last };
}

describe("when its server is about to stop, a broker engine", () => {
  it("sends each message once and in order: by the old link, and after a pause by the new one", async () => {
    const { old, driver, say, advance, events } = await start();
    old.leave();

    await advance(200);
    say("while the new link subscribes");
    await advance(500);
    say("held");
    expect([textsSentBy(old), textsSentBy(driver.last)]).toEqual([["while the new link subscribes"], []]);

    await advance(500);
    say("after the switch");
    expect(textsSentBy(driver.last)).toEqual(["held", "after the switch"]);
    expect([old.destroyed, events]).toEqual([true, []]);
  });

  it("delivers once what arrives by both links, and never its own messages", async () => {
    const { old, driver, say, advance, delivered } = await start();
    old.leave();
    await advance(200);

    say("own");
    driver.last.deliver(topicName, Buffer.from("own"));
    for (const link of [old, driver.last]) link.deliver(topicName, Buffer.from("by both"));
    driver.last.deliver(topicName, Buffer.from("only by the new link"));
    await advance(2_000);

    expect(delivered()).toEqual(["by both", "only by the new link"]);
  });

  it("subscribes on the old link again while no other server works", async () => {
    const { old, driver, engine, advance } = await start();
    driver.prepare = (link) => {
      link.answers = false;
    };
    old.leave();
    await advance(100);

    void engine.subscribe("b");
    await advance(100);
    driver.failure = new SimurghError("engine_unreachable", "ECONNREFUSED");
    driver.last.lose("killed");
    await advance(1_000);

    expect(old.commands.join(" ")).toContain("+simurgh.t.b");
  });

  it("does not switch to a new link that is lost, and loses no held message", async () => {
    const { old, driver, say, advance, events } = await start();
    old.leave();
    await advance(700);

    say("held");
    driver.last.lose("killed");
    await advance(2_000);
    say("later");

    expect(driver.links.map(textsSentBy)).toEqual([["held"], [], ["later"]]);
    expect(events).toEqual([]);
  });

  it("moves on if the next server is about to stop, too", async () => {
    const { old, driver, advance, events } = await start();
    old.leave();
    await advance(200);

    driver.last.leave();
    await advance(4_000);

    expect([driver.links.map(({ destroyed }) => destroyed), events]).toEqual([[true, true, false], []]);
  });

  it("waits for queued messages and leaves no timer if it stops meanwhile", async () => {
    const { old, driver, engine, advance, clock } = await start();
    old.leave();
    await advance(200);

    old.answers = false;
    const stopped = engine.stop();
    await advance(600);
    expect([old.destroyed, driver.last.destroyed]).toEqual([false, true]);

    old.answer();
    await stopped;
    expect([old.destroyed, clock.pending]).toEqual([true, 0]);
  });
});

describe("a broker engine", () => {
  it("sends on the next link what the broker has not read on the lost one", async () => {
    const { old, driver, advance } = await start();
    Object.assign(old, { unread: () => [{ name: topicName, data: Buffer.from("unread") }] });

    old.lose("maximum payload exceeded");
    await advance(200);

    expect(textsSentBy(driver.last)).toEqual(["unread"]);
  });

  it("closes its second connection if the silent link answers again", async () => {
    const { old, driver, advance, events } = await start();
    old.answers = false;
    await advance(3_500);

    old.answers = true;
    old.answer();
    await advance(1_000);

    expect([driver.links.map(({ destroyed }) => destroyed), events]).toEqual([[false, true], []]);
  });
});
