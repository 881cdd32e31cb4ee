import * as simurgh from "simurgh";
import * as nats from "simurgh/nats";
import * as postgres from "simurgh/postgres";
import * as redis from "simurgh/redis";
import { describe, expect, it, onTestFinished } from "vitest";
import { psql } from "../../support/postgres/postgres.js";
import { lastRelease, loadRelease, readStored } from "../../support/releases/releases.js";
import { requireServer } from "../../support/servers.js";
import { lastingStores } from "../../support/stores/lasting-stores.js";
import { createRooms, firstPage, listAll, openRooms, writeAfter } from "../../support/stores/room-stores.js";

const installed = lastingStores.filter(
  ({ program }) => program === undefined || !requireServer(program).missing,
);
const LONG = `room:${"ش".repeat(1_000)}`;

describe.each(installed)("lists and erasure in $name", ({ name, file, start, open }) => {
  async function setUp(dump?: string) {
    const server = await start();
    onTestFinished(() => server.end());
    if (dump !== undefined) await server.restore(dump);
    if (name === "postgres") await psql(server.address, postgres.installSql());

    const old = await openRooms(open(await loadRelease(lastRelease), server.address));
    const openAnew = () => openRooms(open({ ...simurgh, ...nats, ...postgres, ...redis }, server.address));
    return { server, old, rooms: await openAnew(), openAnew };
  }

  it("names or counts the rooms of 0.3.0, and names each one after its next write", async () => {
    const { old, rooms } = await setUp(readStored("0.3.0", `long-topic/${file}`));
    const first = writeAfter(undefined, { room: LONG, tag: "long" });

    const complete = { names: ["room:1", LONG], unnamed: 0 };
    const hasOnlyHash = name === "redis" || name === "nats";
    expect(await listAll(rooms)).toEqual(hasOnlyHash ? { names: ["room:1"], unnamed: 1 } : complete);

    const second = writeAfter(first);
    await rooms.write(second);
    expect(await listAll(rooms)).toEqual(complete);
    expect((await old.read(LONG)).record).toBe(second.record);
    expect(await old.write(writeAfter(second))).toBe(true);
  });

  it("names each room of a store at rest once, also if another process goes on", async () => {
    const { old, rooms, openAnew } = await setUp();
    const all = (await createRooms(old, 20)).map(({ room }) => room);
    const { names, cursor } = await firstPage(rooms, 7);

    for (const next of [rooms, rooms, await openAnew()]) {
      expect([...names, ...(await listAll(next, 3, cursor)).names].sort()).toEqual(all);
    }
  });

  it("ends a list whose rooms are removed and made again after each page", async () => {
    const { old, openAnew } = await setUp();
    await createRooms(old, 12);
    const found = new Set<string>();
    let cursor: string | undefined;

    for (let pages = 0; pages < 20; pages++) {
      const page = await (await openAnew()).list?.({ prefix: "", cursor, limit: 3 });

      for (const room of page?.names ?? []) {
        found.add(room);
        const [tag = ""] = await old.tags([room]);
        await old.remove(room, tag);
        await old.write(writeAfter(undefined, { room }));
      }
      cursor = page?.cursor;
      if (cursor === undefined) break;
    }
    expect([found.size, cursor]).toEqual([12, undefined]);
  });

  it("looks at many rooms for a short page of a rare prefix", async () => {
    const { rooms } = await setUp();
    await createRooms(rooms, 100);
    // The store in files skips only rooms whose names it has read.
    await listAll(rooms);

    expect(await firstPage(rooms, 1, "rare:")).toMatchObject({ names: [], cursor: undefined });
  });

  it("has room for the largest record beside a long name", async () => {
    const { rooms } = await setUp();
    const record = "1".repeat(rooms.recordBytesMax ?? 1);
    expect(await rooms.write(writeAfter(undefined, { room: LONG, record }))).toBe(true);
  });

  it("names each room while the last release rewrites all of them without a pause", async () => {
    const { old, rooms } = await setUp();
    const writes = Array.from({ length: 10 }, (_, index) => writeAfter(undefined, { room: `room:${index}` }));
    await Promise.all(writes.map((write) => old.write(write)));

    let isListing = true;
    const writers = writes.map(async (first) => {
      for (let write = writeAfter(first); isListing; write = writeAfter(write)) await old.write(write);
    });

    try {
      for (let round = 0; round < 100; round++) {
        const { names } = await listAll(rooms, round % 4 === 0 ? 3 : 1_000);
        expect(new Set(names).size).toBe(10);
      }
    } finally {
      isListing = false;
      await Promise.all(writers);
    }
  });

  it("has no old text after a record was replaced and its log erased", async () => {
    const { server, old, rooms } = await setUp();
    const texts = { record: '"private"', entry: '"é💡 private"', dueAtMs: 4e12 };
    const first = writeAfter(undefined, texts);
    const second = writeAfter(first);
    await old.write(first);
    await rooms.write(second);
    expect(await old.write(writeAfter(undefined, texts))).toBe(false);
    expect(await server.dump()).toContain("private");

    await rooms.eraseLog?.(first.room, 2);
    expect(await server.dump()).not.toContain("private");
    expect(await old.log(first.room, 0)).toEqual([second.entry]);
  });
});
