/** Documents on several nodes, in fake time: edits of the server, saves that fail, and deleted text. */
import { describe, expect, it } from "vitest";
import * as Y from "yjs";
import { channel, error } from "../../src/index.js";
import { stateOf } from "../../src/yjs/document-state.js";
import { docOf, fromBase64, toBase64 } from "../../src/yjs/protocol.js";
import { type DocumentOptions, editDocument, readDocument, withDocument } from "../../src/yjs.js";
import {
  delay,
  forEver,
  pass,
  passInLeaps,
  type RoomNode,
  settled,
  useRoomCluster,
} from "../support/rooms/room-cluster.js";
import { slowTest } from "../support/rounds.js";
import { docWith } from "./site.js";

const cluster = useRoomCluster();

const notes = (options?: DocumentOptions) =>
  withDocument(
    channel().join(() => ({ canWrite: true })),
    options,
  );
const roomAt = ({ endpoint }: RoomNode) => endpoint.room("room:1");
const textAt = async (node: RoomNode) => (await settled(readDocument(roomAt(node))))?.getText().toString();
const prepend = (node: RoomNode, word: string) =>
  editDocument(roomAt(node), (doc) => doc.getText().insert(0, word));

/** A client that pushes each of its edits. */
async function writerAt(node: RoomNode) {
  const client = await node.join("room:1");
  const doc = docOf(Object(client.state));

  async function edit(change: (text: Y.Text) => void): Promise<void> {
    doc.once("update", (update: Uint8Array) => void client.push("doc_update", { update: toBase64(update) }));
    change(doc.getText());
    await pass(50);
  }
  return { client, edit };
}

describe("editDocument", () => {
  it("creates the room with load, and clients of other nodes get the change", async () => {
    const [first, second] = await cluster().startThree(notes({ load: () => docWith("loaded") }));

    const length = editDocument(roomAt(first), (doc) => {
      doc.getText().insert(0, "one ");
      return doc.getText().length;
    });
    expect(await settled(length)).toBe(10);

    const client = await second.join("room:1");
    await settled(prepend(first, "two "));
    await pass(10);
    expect(docOf(Object(client.state)).getText().toString()).toBe("two one loaded");
  });

  it("stores nothing if the function throws or is asynchronous", async () => {
    const node = await cluster().start(notes());
    const failing = (doc: Y.Doc) => {
      doc.getText().insert(0, "half");
      throw new Error("a bug");
    };

    await expect(settled(editDocument(roomAt(node), failing))).rejects.toThrow("a bug");
    await expect(
      settled(editDocument(roomAt(node), async (doc) => doc.getText().insert(0, "late"))),
    ).rejects.toThrow("not a promise");
    expect(await textAt(node)).toBe("");
  });

  it("rejects a change that its update would not contain", async () => {
    const node = await cluster().start(notes());
    const other = docWith("first");
    const before = Y.encodeStateVector(other);
    other.getText().insert(5, " second");

    await expect(
      settled(editDocument(roomAt(node), (doc) => Y.applyUpdate(doc, Y.encodeStateAsUpdate(other, before)))),
    ).rejects.toThrow("builds on edits which the document lacks");
    await expect(
      settled(editDocument(roomAt(node), (doc) => doc.getMap().set("page", docWith("text")))),
    ).rejects.toThrow("subdocument");
  });

  it("stores its change once, although the store fails for longer than a call waits", async () => {
    const node = await cluster().start(notes());
    let calls = 0;

    const editing = editDocument(roomAt(node), (doc) => {
      doc.getText().insert(0, `call ${++calls}`);
      // The write succeeds, but its answer is lost.
      node.writeFault = async (_write, passOn) => {
        await passOn();
        node.storeAccess = "fails";
        throw new Error("connection reset");
      };
    });
    await pass(15_000);
    node.writeFault = undefined;
    node.storeAccess = "ok";

    await settled(editing);
    expect(await textAt(node)).toBe("call 1");
  });

  it.each([
    ["no such document", notes({ load: () => error({ reason: "no such document" }) })],
    [
      "uses withDocument",
      channel()
        .state(() => ({}))
        .join(() => {}),
    ],
  ])("rejects with the cause: %s", async (cause, room) => {
    const node = await cluster().start(room);

    await expect(settled(prepend(node, "word"))).rejects.toMatchObject({
      code: "room_unavailable",
      message: expect.stringContaining(cause),
    });
  });
});

describe("save", () => {
  it("starts anew after it has hung for a minute", async () => {
    const saves: string[] = [];
    const save = (_topic: string, doc: Y.Doc) => saves.push(doc.getText().toString()) === 1 && forEver();
    const { edit } = await writerAt(await cluster().start(notes({ save })));

    await edit((text) => text.insert(0, "a"));
    await pass(2_500);
    await passInLeaps(30_000);
    await edit((text) => text.insert(1, "b"));
    await passInLeaps(27_000);
    expect(saves).toEqual(["a"]);

    await pass(4_500);
    expect(saves).toEqual(["a", "ab"]);
  });

  it("keeps an idle document until it has succeeded", async () => {
    let row: Y.Doc | undefined;
    const save = (_topic: string, doc: Y.Doc) => delay(30_000).then(() => (row = doc));
    const node = await cluster().start(notes({ load: () => row, save, idleMs: 1_000 }));
    await settled(prepend(node, "word"));

    await pass(25_000);
    expect([await textAt(node), row]).toEqual([expect.stringContaining("word"), undefined]);
    await pass(15_000);
    expect([await textAt(node), row?.getText().toString()]).toEqual([
      undefined,
      expect.stringContaining("word"),
    ]);
  });

  describe("of a document that the last release has stored", () => {
    const stored = (fields: object, job?: string) =>
      JSON.stringify({
        topic: "room:1",
        state: { ...stateOf(docWith("text")), savingSinceMs: Date.now(), ...fields },
        stateVersion: 2,
        idleAfterMs: 10_000,
        jobs: job === undefined ? [] : [{ name: job, atMs: Date.now() + 1_000 }],
      });

    it("holds back the next load if its room has expired", async () => {
      let row: Y.Doc | undefined;
      const save = (_topic: string, doc: Y.Doc) => delay(2_000).then(() => (row = doc));
      const node = await cluster().start(notes({ load: () => row, save }));
      const line = { ...JSON.parse(stored({ unsavedEdits: 1 }, "doc_last_save")), ended: "a-1" };
      await settled(node.endpoint.storedRooms.import(JSON.stringify(line)));

      await node.join("room:1");
      expect(await textAt(node)).toBe("text");
    });

    it.each([
      ["with its timer", { unsavedEdits: 1, isSaving: true }, "doc_save_due", ["text"]],
      ["with its task", { unsavedEdits: 1, isSaving: true }, "doc_save", ["text"]],
      ["with edits and no job", { unsavedEdits: 1 }, undefined, ["text"]],
      ["without edits", {}, undefined, []],
    ])("%s runs before it expires, and leaves no flag", async (_name, fields, job, texts) => {
      const saves = new Set<string>();
      const save = (_topic: string, doc: Y.Doc) => saves.add(doc.getText().toString());
      const node = await cluster().start(notes({ save, idleMs: 10_000 }));
      await settled(node.endpoint.storedRooms.import(stored(fields, job)));

      await pass(6_000);
      expect(await settled(node.endpoint.room("room:1").state())).toMatchObject({ isSaving: false });
      await passInLeaps(40_000);
      expect([[...saves], await textAt(node)]).toEqual([texts, undefined]);
    });
  });

  slowTest("runs again after its node has died in five attempts", async () => {
    const saves: string[] = [];
    const room = notes({
      save(_topic, doc) {
        if (saves.push(doc.getText().toString()) > 5) return undefined;

        node.kill();
        return forEver();
      },
    });
    let node = await cluster().start(room);
    await (await writerAt(node)).edit((text) => text.insert(0, "a"));

    for (let step = 0; step < 60 && saves.length < 6; step++) {
      await passInLeaps(6_500);
      if (node.isDead) node = await cluster().start(room);
    }
    expect(saves).toEqual(Array(6).fill("a"));
  });
});

describe("deleted text", () => {
  const secret = "a password";
  /** Large enough that a few edits cause no compaction. */
  const large = () => notes({ load: () => docWith(".".repeat(5_000)) });

  async function isDownloaded(node: RoomNode): Promise<boolean> {
    const { merged, updates } = Object((await node.join("room:1", "Guest")).state);
    return [...merged, ...updates].some((update) => Buffer.from(fromBase64(update)).includes(secret));
  }

  async function pasteAndDelete(node: RoomNode) {
    const writer = await writerAt(node);
    await writer.edit((text) => text.insert(0, secret));
    await writer.edit((text) => text.delete(0, secret.length));
    return writer;
  }

  it("is gone within a minute after its writer has left", async () => {
    const node = await cluster().start(large());
    const { client, edit } = await pasteAndDelete(node);
    // Enough for a merge of the updates.
    for (let count = 0; count < 35; count++) await edit((text) => text.insert(0, "x"));

    await passInLeaps(19_000);
    await client.ask("phx_leave");
    await passInLeaps(50_000);

    expect(await isDownloaded(node)).toBe(false);
    expect(await textAt(node)).toHaveLength(5_035);
  });

  it("is gone within a minute after the writer's node has died", async () => {
    const node = await cluster().start(large());
    await pasteAndDelete(node);

    node.kill();
    const next = await cluster().start(large());
    await passInLeaps(55_000);

    expect(await isDownloaded(next)).toBe(false);
  });

  slowTest("costs no compaction while its writer is at work, but goes after ten idle minutes", async () => {
    const node = await cluster().start(large());
    await pasteAndDelete(node);

    await passInLeaps(300_000);
    expect(await isDownloaded(node)).toBe(true);

    await passInLeaps(360_000);
    expect(await isDownloaded(node)).toBe(false);
  });

  it("is gone within a minute although the server keeps deleting", async () => {
    const node = await cluster().start(large());
    await settled(prepend(node, secret));

    for (const length of [secret.length, 1, 1]) {
      await settled(editDocument(roomAt(node), (doc) => doc.getText().delete(0, length)));
      await passInLeaps(18_000);
    }
    expect(await isDownloaded(node)).toBe(false);
  });

  it("does not come from a loaded document that keeps it for undo", async () => {
    const doc = new Y.Doc({ gc: false });
    doc.getText().insert(0, secret);
    doc.getText().delete(0, secret.length);

    expect(await isDownloaded(await cluster().start(notes({ load: () => doc })))).toBe(false);
  });
});
