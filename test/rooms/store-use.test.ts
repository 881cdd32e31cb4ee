import { channel, createEndpoint, memoryStore, type RoomStore, type Store, socket } from "simurgh";
import { connect } from "simurgh/testing";
import { describe, expect, it } from "vitest";
import { counter, countsUpTo } from "../support/rooms/room-apps.js";
import { pass, settled, useRoomCluster } from "../support/rooms/room-cluster.js";
import { unreliableStore } from "../support/stores/unreliable-store.js";

const cluster = useRoomCluster();

const chat = channel()
  .join(() => {})
  .on("ping", () => ({ pong: true }));

/** A store without transactions: every other write fails between its entry and its record. Its log has all entries, the newest first. */
function untidyStore(): Store {
  const inner = memoryStore();
  const entries: string[] = [];

  const untidy = (rooms: RoomStore): RoomStore => ({
    identity: rooms.identity,
    read: (room) => rooms.read(room),
    tags: (names) => rooms.tags(names),
    log: async () => entries.toReversed(),
    write: async (write) => {
      if (entries.push(write.entry) % 2 === 0) throw new Error("connection reset");
      return rooms.write(write);
    },
    remove: (room, tag) => rooms.remove(room, tag),
    due: (fromMs, untilMs, limit) => rooms.due(fromMs, untilMs, limit),
    close: () => rooms.close(),
  });
  return { name: "untidy", rooms: async (host) => untidy(await inner.rooms(host)) };
}

describe("a node", () => {
  it("sends each broadcast once and in order from a log with failed writes, in any order", async () => {
    cluster().store = untidyStore();
    const [node] = await cluster().startThree(counter);
    const [owner, second] = await cluster().ownerAndOthers(() =>
      settled(node.endpoint.room("room:1").call("add")),
    );
    const ada = await second.join("room:1");

    cluster().split([second]);
    for (const _ of [2, 3, 4]) await settled(owner.endpoint.room("room:1").call("add"));
    await pass(2_000);

    expect(ada.payloads("counted")).toEqual(countsUpTo(4, 2));
    expect(ada.payloads("room_state").at(-1)).toMatchObject({ state: { count: 4 }, recovered: true });
  });

  it.each(["before", "after"])(
    "commits a push once if its write never settles, %s the store has it",
    async (when) => {
      const node = await cluster().start(counter);
      const ada = await node.join("room:1");
      node.writeFault = async (_write, passOn) => {
        node.writeFault = undefined;
        if (when === "after") await passOn();
        return new Promise(() => {});
      };

      expect(await ada.ask("add")).toEqual({ status: "ok", response: { count: 1 } });
      expect(ada.payloads("counted")).toEqual([{ count: 1 }]);
    },
  );

  it.each([
    ["once if a channel has state", counter, ["open", "close"]],
    ["once, for its claim, if no channel has state", chat, ["open", "close"]],
  ])("opens and closes the rooms of its store %s", async (_when, room, expected) => {
    const calls: string[] = [];
    const store: Store = {
      name: "counting",
      rooms: async (host) => {
        calls.push("open");
        return Object.assign(await memoryStore().rooms(host), {
          close: async () => void calls.push("close"),
        });
      },
    };

    const node = await cluster().start(room, { store });
    await node.join("room:1");
    await node.join("room:2");
    await settled(node.endpoint.stop());

    expect(calls).toEqual(expected);
  });

  it("stays ready and serves other channels while the store is unreachable", async () => {
    const { store, control } = unreliableStore();
    const app = socket().channel("room:*", counter).channel("chat:*", chat);
    const endpoint = createEndpoint({ sockets: { "/socket": app }, store, logger: false });

    try {
      const lobby = (await connect(endpoint)).channel("chat:lobby");
      control.isAway = true;
      await expect(settled(endpoint.room("room:1").call("add"))).rejects.toThrow("store unavailable");

      await lobby.join();
      expect(await lobby.push("ping")).toEqual({ pong: true });
      expect(endpoint.ready).toBe(true);
    } finally {
      await settled(endpoint.stop());
    }
  });
});
