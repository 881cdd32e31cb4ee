import { readdirSync } from "node:fs";
import { join } from "node:path";
import { fileStore, memoryStore, type RoomStore, type Store } from "simurgh";
import { type OpenRoomStores, roomStoreCases } from "simurgh/testing";
import { describe, expect, it, onTestFinished } from "vitest";
import { systemParts } from "../support/engines/pubsub-engines.js";
import { newStoreFolder, skipFlushes } from "../support/stores/room-stores.js";
import { until } from "../support/wait.js";

function opener(createStore: () => Store): OpenRoomStores {
  return (count, logMs) => {
    const store = createStore();
    return Promise.all(Array.from({ length: count }, () => store.rooms({ ...systemParts, logMs })));
  };
}

describe("the room store in memory", () => {
  it.each(roomStoreCases(opener(memoryStore)))("$name", ({ run }) => run());
});

describe("the room store in files", () => {
  it.each(roomStoreCases(opener(() => fileStore({ folder: newStoreFolder() }))))("$name", ({ run }) => {
    skipFlushes();
    return run();
  });

  it("leaves no file of a removed room", async () => {
    const folder = newStoreFolder();
    const store = await fileStore({ folder }).rooms({ ...systemParts, logMs: 100 });
    onTestFinished(() => store.close());

    const first = {
      room: "room:1",
      expectedTag: undefined,
      tag: "a",
      version: 1,
      record: "{}",
      entry: "{}",
      dueAtMs: 5,
    };
    await store.write(first);
    await store.write({ ...first, expectedTag: "a", tag: "b", version: 2 });
    await store.remove("room:1", "b");

    const isEmpty = async () => {
      await store.due(0, 10, 10);
      return readdirSync(folder, { recursive: true }).sort().join() === ".gitignore,due,logs,rooms,store";
    };
    await until(isEmpty, "only the folders of the store are left");
  });

  it("says what to do if it cannot write", async () => {
    const store = fileStore({ folder: join(import.meta.filename, "below a file") });
    await expect(store.rooms({ ...systemParts, logMs: 100 })).rejects.toThrow(
      "Choose another folder or store",
    );
  });
});

describe("the cases", () => {
  const faults: Record<string, (store: RoomStore) => Partial<RoomStore>> = {
    "writes without a condition": (store) => ({
      write: async (write) => store.write({ ...write, expectedTag: (await store.tags([write.room]))[0] }),
    }),
    "removes without a condition": (store) => ({
      remove: async (room) => store.remove(room, (await store.tags([room]))[0] ?? ""),
    }),
    "keeps only 100 entries": (store) => ({
      log: async (room, after) => (await store.log(room, after)).slice(-100),
    }),
    "ignores the case of topics": (store) => ({ read: (room) => store.read(room.toLowerCase()) }),
    "parses records": (store) => ({
      write: (write) => store.write({ ...write, record: JSON.stringify(JSON.parse(write.record)) }),
    }),
    "lists the latest due rooms first": (store) => ({
      due: async (...range) => (await store.due(...range)).toReversed(),
    }),
    "has the tags of only 100 rooms": (store) => ({ tags: (rooms) => store.tags(rooms.slice(0, 100)) }),
    "cuts tags": (store) => ({ write: (write) => store.write({ ...write, tag: write.tag.slice(0, 32) }) }),
    "changes its epoch with each write": (store) => ({
      read: async (room) => ({ ...(await store.read(room)), epoch: String(await store.tags([room])) }),
    }),
    "tells its time in seconds": () => ({ now: async () => Date.now() / 1_000 }),
    "tells its time in microseconds": () => ({ now: async () => Date.now() * 1_000 }),
    "tells the time of its start": () => ({ now: async () => performance.timeOrigin }),
    "lists only one page": (store) => ({
      list: async (request) => ({ names: [], ...(await store.list?.(request)), cursor: undefined }),
    }),
    "lists other prefixes": (store) => ({
      list: async (request) => ({
        names: [],
        cursor: undefined,
        ...(await store.list?.({ ...request, prefix: "" })),
      }),
    }),
    "erases nothing": () => ({ eraseLog: async () => {} }),
    "erases one version too many": (store) => ({
      eraseLog: async (room, before) => store.eraseLog?.(room, before + 1),
    }),
    "has a fixed identity": () => ({ identity: "fixed" }),
  };

  it("pass for a store without the methods for operators", async () => {
    const open: OpenRoomStores = async (count, logMs) => {
      const stores = await opener(memoryStore)(count, logMs);
      for (const store of stores) Object.assign(store, { list: undefined, eraseLog: undefined });
      return stores;
    };

    for (const { run } of roomStoreCases(open)) await run();
  });

  it("fail for a store that keeps the last entry of a removed room", async () => {
    const open: OpenRoomStores = async (count, logMs) => {
      const stores = await opener(memoryStore)(count, logMs);
      let kept: string[] = [];

      for (const store of stores) {
        const log = store.log.bind(store);
        const remove = store.remove.bind(store);

        store.log = async (room, after) => [...kept, ...(await log(room, after))];
        store.remove = async (room, tag) => {
          kept = (await log(room, 0)).slice(-1);
          return remove(room, tag);
        };
      }
      return stores;
    };

    const erasing = roomStoreCases(open).find(({ name }) =>
      name.includes("erases the entries of a room that was removed"),
    );
    await expect(erasing?.run()).rejects.toThrow("versions that the log still has");
  });

  it.each(Object.entries(faults))("fail for a store that %s", async (_name, fault) => {
    const spoil = (store: RoomStore) =>
      new Proxy(store, {
        get: (_, name) => {
          const member = Reflect.get(fault(store), name) ?? Reflect.get(store, name);
          return typeof member === "function" ? member.bind(store) : member;
        },
      });
    const open: OpenRoomStores = async (count, logMs) => (await opener(memoryStore)(count, logMs)).map(spoil);

    const results = await Promise.allSettled(roomStoreCases(open).map(({ run }) => run()));
    expect(results.map(({ status }) => status)).toContain("rejected");
  });
});
