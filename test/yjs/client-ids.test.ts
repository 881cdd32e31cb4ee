/** `editDocument` reuses the Yjs client ids of an author, and never gives two edits the same id and clock. */
import { describe, expect, it, vi } from "vitest";
import * as Y from "yjs";
import { channel, memoryStore } from "../../src/index.js";
import { returnClientId, takeClientId } from "../../src/yjs/client-ids.js";
import { editDocument, readDocument, withDocument } from "../../src/yjs.js";
import { settled, useRoomCluster } from "../support/rooms/room-cluster.js";
import { rounds } from "../support/rounds.js";
import { backUp, docWith, eventually, saved, start } from "./site.js";

type Room = Parameters<typeof editDocument>[0];

const BOT = { author: "bot" };

/** Resolves with the call's client id. */
function append(room: Room, item: string): Promise<number> {
  return editDocument(
    room,
    (doc) => {
      doc.getArray("items").push([item]);
      return doc.clientID;
    },
    BOT,
  );
}

const itemsOf = async (room: Room) => (await readDocument(room))?.getArray("items").toArray();

it("setting one field again and again doesn't grow the document", async () => {
  const { endpoint } = await start();

  await Promise.all(["a", "b"].map((item) => append(endpoint.room("doc:1"), item)));

  for (let percent = 1; percent <= rounds(200); percent++)
    await editDocument(endpoint.room("doc:1"), (doc) => doc.getMap().set("progress", percent), BOT);

  const doc = (await readDocument(endpoint.room("doc:1"))) ?? new Y.Doc();
  expect(doc.getMap().get("progress")).toBe(rounds(200));
  expect(Y.encodeStateAsUpdate(doc).length).toBeLessThan(120);
});

it("rejects if the store loses the id's earlier edits during the call", async () => {
  const store = memoryStore();
  const { room } = await start({}, { store });
  const set = (key: string) => editDocument(room, (doc) => doc.getMap().set(key, true), BOT);
  await set("in the backup");
  const restore = await backUp(store, "doc:1");
  await set("after the backup");

  const { state } = room;
  vi.spyOn(room, "state").mockImplementationOnce(async () => {
    const read = await state();
    await restore();
    return read;
  });
  await expect(set("during the restore")).rejects.toThrow("document replaced");

  await set("afterwards");
  expect((await readDocument(room))?.getMap().toJSON()).toEqual({ "in the backup": true, afterwards: true });
});

it("forgets the least recently used of more than 1,000 ids", () => {
  const docs = Array.from({ length: 1_001 }, () => docWith("x"));
  for (const doc of docs) returnClientId("doc:many", doc.clientID, 1);

  const isReused = (doc: Y.Doc) => takeClientId("doc:many", doc) === doc.clientID;
  expect(docs.slice(0, 2).map(isReused)).toEqual([false, true]);
});

describe("calls at the same time", () => {
  const cluster = useRoomCluster();
  const notes = withDocument(channel().join(() => ({ canWrite: true })));

  /** Each round has two calls for each room. */
  async function expectAllItems(rooms: Room[]) {
    const items: string[] = [];
    const ids = new Set<number>();

    for (let round = 0; round < 5; round++) {
      const calls = [...rooms, ...rooms].map((room, index) => {
        items.push(`${round}.${index}`);
        return append(room, `${round}.${index}`);
      });
      for (const id of await settled(Promise.all(calls))) ids.add(id);
    }

    for (const room of rooms) expect((await settled(itemsOf(room)))?.sort()).toEqual(items.sort());
    expect(ids.size).toBeLessThanOrEqual(2 * rooms.length);
  }

  it("are all stored, with one id each", async () => {
    const { endpoint } = await cluster().start(notes);
    await expectAllItems([endpoint.room("room:1")]);
  });

  it("are all stored from two nodes", async () => {
    const [first, second] = await cluster().startThree(notes);
    const rooms = [first, second].map(({ endpoint }) => endpoint.room("room:1"));
    await expectAllItems(rooms);
  });
});

describe("an id isn't reused", () => {
  it("after a restore, when an open tab brings the lost edit back", async () => {
    const store = memoryStore();
    const site = await start({}, { store });
    const id = await append(site.room, "in the backup");
    const restore = await backUp(store, "doc:1");

    const tab = await site.synced("ada");
    await append(site.room, "after the backup");
    await eventually(() => tab.provider.doc.getArray("items").length).toBe(2);
    tab.provider.disconnect();

    await restore();
    await eventually(() => itemsOf(site.room)).toEqual(["in the backup"]);
    expect(await append(site.room, "after the restore")).not.toBe(id);

    tab.provider.connect();
    await saved(tab.provider);
    await eventually(async () => (await itemsOf(site.room))?.length).toBe(3);
    expect(tab.provider.doc.getArray("items").toArray()).toEqual(await itemsOf(site.room));
  });

  it("after a call that has failed", async () => {
    const { room } = await start({}, { bytesMax: 20_000 });
    const id = await append(room, "first");

    await expect(append(room, "x".repeat(30_000))).rejects.toThrow("document too large");
    expect(await append(room, "second")).not.toBe(id);
  });

  it("for another author, or without one", async () => {
    const { room } = await start();
    const id = await append(room, "first");

    for (const options of [{ author: "ada" }, {}])
      expect(await editDocument(room, (doc) => doc.clientID, options)).not.toBe(id);
    expect(await append(room, "second")).toBe(id);
  });

  it("in a document once its copy under another topic has continued it", async () => {
    const site = await start({ load: (topic) => (topic === "doc:2" ? readDocument(site.room) : undefined) });
    await append(site.room, "first");
    const id = await append(site.endpoint.room("doc:2"), "second");

    expect(await append(site.room, "second")).not.toBe(id);
  });

  it("by a copy that the application keeps", async () => {
    const { room } = await start();
    const kept = await editDocument(
      room,
      (doc) => {
        doc.getArray("items").push(["first"]);
        return doc;
      },
      BOT,
    );

    await append(room, "second");
    kept.getArray("items").push(["third"]);
    await editDocument(room, (doc) => Y.applyUpdate(doc, Y.encodeStateAsUpdate(kept)));

    expect((await itemsOf(room))?.sort()).toEqual(["first", "second", "third"]);
  });
});
