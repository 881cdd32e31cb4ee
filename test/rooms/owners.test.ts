import { channel, memoryStore } from "simurgh";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { rankNodes } from "../../src/rooms/cluster/ranking.js";
import { RoomMemory } from "../../src/rooms/limits/memory.js";
import { turn } from "../support/channels/node.js";
import { counter } from "../support/rooms/room-apps.js";
import { delay, pass, RoomNode, settled, useRoomCluster } from "../support/rooms/room-cluster.js";

const cluster = useRoomCluster();

const topics = (count: number) => Array.from({ length: count }, (_, index) => `room:${index}`);

function topicsOwnedBy(owner: RoomNode): string[] {
  const candidates = cluster().nodes.map(({ name }) => ({
    node: name,
    stateVersion: 1,
    isLeaving: false,
    isSuspect: false,
    hasTask: () => false,
  }));
  return topics(50).filter((topic) => rankNodes(topic, candidates)[0] === owner.name);
}

/** A client of the second node in each of two rooms of the owner. */
async function startTwoRooms() {
  const [owner, second, third] = await cluster().startThree(counter);
  const [topic = "", otherTopic = ""] = topicsOwnedBy(owner);
  const ada = await second.join(topic);
  const bob = await second.join(otherTopic);

  return { owner, topic, otherTopic, ada, bob, writesOfOthers: () => second.writes + third.writes };
}

/** The owner commits in a room every 100 ms, for 3 s. */
async function keepCommitting(owner: RoomNode, topic: string): Promise<void> {
  for (let round = 0; round < 30; round++) {
    await owner.endpoint.room(topic).call("add");
    await delay(100);
  }
}

describe("an owner that is slow in one room, and commits in others", () => {
  it("gets a second chance", async () => {
    const { owner, topic, otherTopic, ada, writesOfOthers } = await startTwoRooms();
    owner.writeFault = async ({ room }, passOn) => (room === topic ? delay(800).then(passOn) : passOn());

    const [reply] = await settled(Promise.all([ada.push("add"), keepCommitting(owner, otherTopic)]));

    expect(reply).toEqual({ status: "ok", response: { count: 1 } });
    expect(writesOfOthers()).toBe(0);
  });

  it("loses that room after a second, and keeps the others", async () => {
    const { owner, topic, otherTopic, ada, bob, writesOfOthers } = await startTwoRooms();
    owner.writeFault = async ({ room }, passOn) => (room === topic ? delay(3_000).then(passOn) : passOn());
    const committing = keepCommitting(owner, otherTopic);

    expect(await settled(ada.push("add"), 1_100)).toMatchObject({ status: "ok" });
    expect(await bob.ask("add")).toMatchObject({ status: "ok" });
    expect(writesOfOthers()).toBe(1);
    await settled(committing);
  });
});

describe("an owner that was silent", () => {
  it("has its rooms again with its next commit", async () => {
    const { owner, otherTopic, ada, bob, writesOfOthers } = await startTwoRooms();

    const thaw = owner.freeze();
    expect(await ada.ask("add")).toMatchObject({ status: "ok" });
    thaw();
    await settled(owner.endpoint.room(otherTopic).call("add"));
    await pass(10);

    const before = writesOfOthers();
    expect(await bob.ask("add")).toMatchObject({ response: { count: 2 } });
    expect(writesOfOthers()).toBe(before);
  });
});

describe("a commit on a node with many writes under way", () => {
  /** Two clients in a room. Each write of 20 other rooms has just begun, and takes `writeMs`. */
  async function startBusyNode(writeMs: number) {
    const inner = memoryStore();
    const written: string[] = [];
    const rooms: typeof inner.rooms = async (host) => {
      const store = await inner.rooms(host);
      const write = store.write.bind(store);

      return Object.assign(store, {
        write: async (given: Parameters<typeof write>[0]) => {
          written.push(given.room);
          if (given.room !== "room:busy") await delay(writeMs);
          return write(given);
        },
      });
    };

    const node = await cluster().start(counter, { store: { name: "slow", rooms } });
    const clients = [await node.join("room:busy"), await node.join("room:busy", "Bob")] as const;
    for (const topic of topics(20)) void node.endpoint.room(topic).call("add");
    await pass(1);

    written.length = 0;
    return { clients, written };
  }

  it("begins after them, with the actions that have arrived meanwhile", async () => {
    const { clients, written } = await startBusyNode(30);

    const first = clients[0].push("add");
    await pass(10);
    await settled(Promise.all([first, clients[1].push("add")]));

    expect(written).toEqual(["room:busy"]);
  });

  it("waits at most 50 ms for them", async () => {
    const { clients, written } = await startBusyNode(2_000);

    const reply = clients[0].push("add");
    // In small steps, because the commit also needs turns of the event loop, and `pass` gives one for each timer.
    for (let ms = 0; ms < 60; ms++) await pass(1);

    expect(written).toEqual(["room:busy"]);
    expect(await settled(reply)).toMatchObject({ status: "ok" });
  });
});

describe("a commit while actions keep arriving", () => {
  /** Resolves with the commits for actions of which one arrives in each turn of the event loop. */
  async function commitsFor(count: number, turnMs: number) {
    const inner = memoryStore();
    const node = await cluster().start(counter, {
      store: { name: "remote", rooms: (host) => inner.rooms(host) },
    });
    await node.join("room:1");
    await node.join("room:1", "Bob");

    const commits = () => node.endpoint.stats().rooms?.commits_total ?? 0;
    const before = commits();
    const replies = [];

    for (let action = 0; action < count; action++) {
      replies.push(node.endpoint.room("room:1").call("add"));
      await turn();
      vi.advanceTimersByTime(turnMs);
    }

    await Promise.all(replies);
    return commits() - before;
  }

  it("waits for them", async () => {
    expect(await commitsFor(20, 0)).toBe(1);
  });

  it("waits at most 5 ms", async () => {
    expect(await commitsFor(20, 1)).toBeGreaterThanOrEqual(4);
  });
});

describe("a node that is told to drain while it starts", () => {
  it("becomes the owner of no room", async () => {
    const running = await cluster().start(counter);
    const leaving = new RoomNode(cluster(), "n2", counter, {});
    cluster().nodes.push(leaving);

    const started = leaving.core.start();
    while (!leaving.topics.has("phx_rooms")) await pass(1);
    void leaving.endpoint.drain();
    await expect(settled(started)).rejects.toThrow("the endpoint is draining");
    await pass(10);

    const [topic = ""] = topicsOwnedBy(leaving);
    const writesBefore = leaving.writes;
    expect((await settled(running.endpoint.room(topic).call("add"))).status).toBe("ok");
    expect(leaving.writes).toBe(writesBefore);
  });
});

describe("an action for the owner on another node", () => {
  it("waits until its node can hear the reply", async () => {
    const [owner, second] = await cluster().startThree(counter);
    const [topic = ""] = topicsOwnedBy(owner);
    const ada = await owner.join(topic);
    second.subscribeMs = 100;

    const room = second.endpoint.room(topic);
    const first = room.call("add");
    await pass(20);
    const next = room.call("add");
    await pass(50);
    expect(ada.state).toMatchObject({ count: 0 });

    const replies = await settled(Promise.all([first, next]), 100);
    expect(replies.map(({ response }) => response)).toEqual([{ count: 1 }, { count: 2 }]);
  });

  it("is not sent while its node has no memory to read the room", async () => {
    const [owner, second] = await cluster().startThree(counter);
    const [topic = ""] = topicsOwnedBy(owner);
    const ada = await owner.join(topic);
    const loadState = vi.spyOn(RoomMemory.prototype, "loadState").mockResolvedValue(false);
    onTestFinished(() => loadState.mockRestore());

    const reply = second.endpoint.room(topic).call("add");
    await pass(50);
    expect(ada.state).toMatchObject({ count: 0 });

    loadState.mockRestore();
    expect((await settled(reply)).response).toEqual({ count: 1 });
  });
});

describe("the timer of a closed room", () => {
  it("fires in time behind an overdue room of another node", async () => {
    const rung: string[] = [];
    const bell = channel()
      .state(() => ({}))
      .join(() => {})
      .timer("ring", (room) => void rung.push(room.topic))
      .action("wind", (room) => room.after(30_000, "ring"));
    const [owner, stuck] = await cluster().startThree(bell);
    const [topic = ""] = topicsOwnedBy(owner);

    for (const earlier of topicsOwnedBy(stuck)) await settled(stuck.endpoint.room(earlier).call("wind"));
    await settled(owner.endpoint.room(topic).call("wind"));
    stuck.storeAccess = "fails";
    await pass(30_050);

    expect(rung).toContain(topic);
  });
});

describe("a node that no longer uses a room", () => {
  it("stops listening to its commits", async () => {
    const node = await cluster().start(counter);
    await settled(node.endpoint.room("room:1").call("add"));
    expect(node.topics).toContain("phx_room:room:1");

    await pass(15_000);
    expect(node.topics).not.toContain("phx_room:room:1");
  });
});
