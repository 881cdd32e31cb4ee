import { describe, expect, it, onTestFinished, vi } from "vitest";
import { PubSub } from "../../src/channels/delivery/pubsub.js";
import { board, Tab } from "../simulator/cursors/tab.js";
import { pass } from "../simulator/pages/time.js";
import { type RoomNode, useRoomCluster } from "../support/rooms/room-cluster.js";

const cluster = useRoomCluster();

/** Returns a function that lists the sizes of the presence messages that the node has received since. */
function watchMessages({ host }: RoomNode) {
  if (host === undefined) throw new Error("the engine has not started");
  const { mock } = vi.spyOn(host, "deliver");
  return () => mock.calls.filter(([topic]) => topic.includes("phx_clients")).map(([, data]) => data.length);
}

/** What the HTTP API lists. */
function listed({ core }: RoomNode) {
  const [presence] = core.presences.values();
  return [...(presence?.topics.list("room:1").values() ?? [])].flat().map(({ meta }) => meta.x);
}

async function start() {
  const [one, other, idle] = await cluster().startThree(board);
  const writer = await Tab.open(one, "room:1", "ada");
  const reader = await Tab.open(other, "room:1", "omar");
  await pass(4_500);

  async function move(times: number) {
    for (let step = 0; step < times; step++) {
      writer.move();
      await pass(60);
    }
  }
  await move(5);
  return { writer, reader, idle, move };
}

describe("a cursor that keeps moving", () => {
  it("reaches a reader with each value once, and other nodes every 1.5 s", async () => {
    const { reader, idle, move } = await start();
    const messages = watchMessages(idle);
    await move(100);
    expect(messages()).toHaveLength(4);

    await pass(1_500);
    const values = reader.lists.flatMap(({ ada }) => ada ?? []);
    expect(values).toEqual(Array.from({ length: 105 }, (_, index) => index + 1));
    expect(listed(idle)).toEqual([105]);
  });

  it("ends at its last value although that message is lost", async () => {
    const { reader, move } = await start();
    reader.node.missesMessages = true;
    await move(1);
    reader.node.missesMessages = false;

    await pass(1_500);
    expect(reader.lists.at(-1)).toEqual({ ada: 6 });
  });

  it("goes on at once after a lost checkpoint", async () => {
    const { reader, move } = await start();
    reader.node.missesMessages = true;
    await move(25);
    reader.node.missesMessages = false;

    await move(1);
    expect(reader.lists.at(-1)).toEqual({ ada: 31 });
  });

  it("is current in the first list on another node, which unsubscribes with its last reader", async () => {
    const { idle } = await start();
    const topics = [...idle.topics];
    const newcomer = await Tab.open(idle, "room:1", "lin");
    await pass(20);
    expect(newcomer.lists).toEqual([{ ada: 5 }]);

    newcomer.client.close(1000);
    await pass(20);
    expect([...idle.topics]).toEqual(topics);
  });

  it("delays that list by 250 ms at most if its node hangs", async () => {
    const { writer, idle } = await start();
    const thaw = writer.node.freeze();
    const newcomer = await Tab.open(idle, "room:1", "lin");
    await pass(260);
    expect(newcomer.lists).toHaveLength(1);

    thaw();
    await pass(60);
    expect(newcomer.lists.at(-1)).toEqual({ ada: 5 });
  });

  it("is current in the first list although the subscription is slow", async () => {
    const { writer, idle } = await start();
    idle.subscribeMs = 100;
    const newcomer = await Tab.open(idle, "room:1", "lin");
    await pass(20);
    writer.move();

    await pass(150);
    expect(newcomer.lists).toEqual([{ ada: 6 }]);
  });

  it("is current in the first list of a large topic", async () => {
    const { writer, idle, move } = await start();
    for (let tabs = 0; tabs < 101; tabs++) (await Tab.open(writer.node, "room:1", `tab${tabs}`)).move();
    await move(30);

    const newcomer = await Tab.open(idle, "room:1", "lin");
    await pass(20);
    expect(newcomer.lists[0]?.ada).toBe(35);
  });

  it("is sent in messages of limited size, and never vanishes between them", async () => {
    const { writer, reader } = await start();
    const tabs = [writer];
    while (tabs.length < 40) tabs.push(await Tab.open(writer.node, "room:1", `tab${tabs.length}`));
    const messages = watchMessages(reader.node);

    for (let step = 0; step < 3; step++) {
      for (const tab of tabs) tab.move({ text: "語".repeat(1_300) });
      await pass(110);
    }
    expect(Math.max(...messages())).toBeLessThan(65_536);
    expect(reader.lists.at(-1)).toEqual(Object.fromEntries(tabs.map(({ name, x }) => [name, x])));

    const { host } = reader.node;
    if (host === undefined) throw new Error("the engine has not started");
    const counts = new Set<number>();
    reader.node.host = {
      ...host,
      deliver(topic, data) {
        host.deliver(topic, data);
        counts.add(listed(reader.node).length);
      },
    };
    await pass(1_500);
    expect([...counts]).toEqual([40]);
  });
});

describe("all nodes get at once", () => {
  it("the first change after a rest", async () => {
    const { idle, move } = await start();
    await pass(3_000);
    await move(1);
    expect(listed(idle)).toEqual([6]);
  });

  it("a large value that has grown, because their memory limits count it", async () => {
    const { writer, idle } = await start();
    writer.move({ text: "x".repeat(2_000) });
    await pass(60);
    expect(listed(idle)).toEqual([6]);
  });

  it("every change, if the broker charges for each message", async () => {
    cluster().idlePeriodMs = 60_000;
    const { idle } = await start();
    expect(listed(idle)).toEqual([5]);
  });
});

it("a cursor's moves reach every node with PostgreSQL as the engine, which has no cheaper way", async () => {
  const engine = vi.spyOn(PubSub.prototype, "engine", "get").mockReturnValue("postgres");
  onTestFinished(() => engine.mockRestore());

  const { reader, idle } = await start();
  expect(listed(idle)).toEqual([5]);
  expect([...reader.node.topics].filter((topic) => topic.startsWith("phx_moves"))).toEqual([]);
});
