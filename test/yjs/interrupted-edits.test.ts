/** What can happen to a room or its store between the steps of `editDocument`: it opens the room, reads it, and stores the change. */
import { describe, expect, it, vi } from "vitest";
import * as Y from "yjs";
import { channel, memoryStore } from "../../src/index.js";
import { stateOf } from "../../src/yjs/document-state.js";
import { editDocument, readDocument, withDocument } from "../../src/yjs.js";
import { delay, pass, settled, useRoomCluster } from "../support/rooms/room-cluster.js";
import { backUp, docWith, start } from "./site.js";

type Room = Parameters<typeof editDocument>[0];

const STEPS = ["open", "read", "store"] as const;
type Step = (typeof STEPS)[number];

/** A room that runs `interrupt` right before one step of the call. */
function interrupted(room: Room, step: Step, interrupt: () => unknown): Room {
  let requests = 0;
  async function next<Result>(request: () => Promise<Result>): Promise<Result> {
    if (STEPS[requests++] === step) await interrupt();
    return request();
  }

  return { state: () => next(() => room.state()), call: (...args) => next(() => room.call(...args)) };
}

const contentOf = (doc: Y.Doc | undefined) =>
  doc && { text: doc.getText().toString(), fields: doc.getMap("fields").toJSON() };

function sign(doc: Y.Doc): void {
  doc.getMap("fields").set("isSigned", true);
  doc.getText().insert(doc.getText().length, " signed");
}

/** In each change, one part builds on the latest edit, and the other part doesn't. */
const changes: Record<string, (doc: Y.Doc) => void> = {
  "two insertions": sign,
  "a deletion of old and new text": (doc) => doc.getText().delete(1, doc.getText().length - 2),
  "a move": (doc) => {
    doc.getText().insert(doc.getText().length, "o");
    doc.getText().delete(0, 1);
  },
};

/** A document with a backup, and an edit that the backup lacks. */
async function startWithBackup() {
  const store = memoryStore();
  const site = await start({ load: () => docWith("old") }, { store });
  const rooms = site.endpoint.storedRooms;
  await editDocument(site.room, () => {});

  const lines: string[] = [];
  for await (const line of rooms.export()) lines.push(line);
  const state = await site.room.state();
  const restore = await backUp(store, "doc:1");

  await editDocument(site.room, (doc) => doc.getText().insert(3, " new"));
  return { ...site, rooms, lines, state, restore };
}

type Site = Awaited<ReturnType<typeof startWithBackup>>;

const replacements: Record<string, (site: Site) => Promise<unknown>> = {
  "an import of a backup": ({ rooms, lines }) => rooms.import(lines, { replace: true }),
  "an import of another document": ({ rooms }) => {
    const line = { topic: "doc:1", stateVersion: 2, state: stateOf(docWith("other")) };
    return rooms.import(JSON.stringify(line), { replace: true });
  },
  "a set": ({ rooms, state }) => rooms.set("doc:1", state),
  "a restore of the store": ({ restore }) => restore(),
  "an erase": ({ erase }) => erase(),
  "an erase and a new room": ({ erase, room }) => erase().then(() => editDocument(room, () => {})),
  "an erase and an import": ({ erase, rooms, lines }) =>
    erase().then(() => rooms.import(lines, { replace: true })),
};

describe.each(Object.entries(replacements))("%s", (_replacement, replace) => {
  it.each(Object.entries(changes))("after the read leaves nothing of %s", async (_change, change) => {
    const site = await startWithBackup();
    let replaced: Y.Doc | undefined;
    const room = interrupted(site.room, "store", async () => {
      await replace(site);
      replaced = await readDocument(site.room);
    });

    await expect(editDocument(room, change)).rejects.toMatchObject({
      code: "room_unavailable",
      message: expect.stringMatching(/document replaced|room not found/),
    });

    // Yjs also encodes the edits that wait for missing ones.
    const doc = await readDocument(site.room);
    expect(doc && Y.encodeStateAsUpdate(doc)).toEqual(replaced && Y.encodeStateAsUpdate(replaced));
  });

  it("before the read gets the whole change, if there is a room", async () => {
    const site = await startWithBackup();
    const room = interrupted(site.room, "read", () => replace(site));

    const expected = await editDocument(room, (doc) => {
      sign(doc);
      return contentOf(doc);
    }).catch((cause: unknown) => void expect(String(cause)).toContain("room not found"));

    expect(contentOf(await readDocument(site.room))).toEqual(expected);
  });
});

const harmless: Record<string, (site: Site) => Promise<unknown>> = {
  "another edit": ({ room }) => editDocument(room, (doc) => doc.getMap("other").set("key", 1)),
  "a compaction": ({ room }) => editDocument(room, (doc) => doc.getText("other").insert(0, "x".repeat(999))),
  "an import of the present document": async ({ rooms }) => {
    const lines: string[] = [];
    for await (const line of rooms.export()) lines.push(line);
    await rooms.import(lines, { replace: true });
  },
};

it.each(Object.entries(harmless))("%s after the read doesn't stop the change", async (_event, happen) => {
  const site = await startWithBackup();
  const room = interrupted(site.room, "store", () => happen(site));

  await editDocument(room, sign);
  expect(contentOf(await readDocument(site.room))).toEqual({
    text: "old new signed",
    fields: { isSigned: true },
  });
});

describe("in fake time", () => {
  const cluster = useRoomCluster();
  const notes = (idleMs?: number) =>
    withDocument(
      channel().join(() => ({ canWrite: true })),
      { load: () => docWith("old"), idleMs },
    );

  it("a room that expires after the read, and is loaded again, gets nothing of the change", async () => {
    const [first, second] = await cluster().startThree(notes(1_000));
    const [room, other] = [first.endpoint.room("room:1"), second.endpoint.room("room:1")];
    const expiring = interrupted(room, "store", async () => {
      while ((await other.state()) !== undefined) await delay(500);
      await editDocument(other, () => {});
    });

    await expect(settled(editDocument(expiring, sign))).rejects.toThrow("document replaced");
    expect(contentOf(await settled(readDocument(room)))).toEqual({ text: "old", fields: {} });
  });

  describe.each(STEPS)("an outage that begins before the step %s", (step) => {
    async function editDuringOutage(access: "fails" | "hangs") {
      const node = await cluster().start(notes());
      const room = node.endpoint.room("room:1");
      const failing = interrupted(room, step, () => {
        node.storeAccess = access;
      });

      const change = vi.fn(sign);
      const editing = editDocument(failing, change);
      const onSettled = vi.fn();
      editing.then(onSettled, onSettled);

      await pass(55_000);
      expect(onSettled).not.toHaveBeenCalled();
      return { node, room, change, editing };
    }

    it.each(["fails", "hangs"] as const)("is waited out if the store %s", async (access) => {
      const { node, room, change, editing } = await editDuringOutage(access);
      node.storeAccess = "ok";

      await settled(editing);
      expect(change).toHaveBeenCalledOnce();
      expect(contentOf(await settled(readDocument(room)))?.text).toBe("old signed");
    });

    it("rejects after a minute", async () => {
      const { editing } = await editDuringOutage("fails");
      await expect(settled(editing)).rejects.toThrow("editDocument failed: store unavailable");
    });
  });
});

describe("calls at the same time", () => {
  const cluster = useRoomCluster();

  it("are all stored, from two nodes", async () => {
    const [first, second] = await cluster().startThree(
      withDocument(channel().join(() => ({ canWrite: true }))),
    );
    const rooms = [first, first, second, second].map(({ endpoint }) => endpoint.room("room:1"));
    const items: string[] = [];

    for (let round = 0; round < 5; round++) {
      const calls = rooms.map((room, index) => {
        items.push(`${round}.${index}`);
        return editDocument(room, (doc) => doc.getArray("items").push([`${round}.${index}`]));
      });
      await settled(Promise.all(calls));
    }

    for (const room of rooms)
      expect((await settled(readDocument(room)))?.getArray("items").toArray().sort()).toEqual(items);
  });
});
