/** `simurgh/yjs` and `simurgh/yjs-client` on one node. The recipes and the browser's tests have several nodes, and editors. */
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { Awareness } from "y-protocols/awareness";
import * as Y from "yjs";
import { connect } from "../../src/client-node.js";
import { channel, createEndpoint, error, memoryStore, socket } from "../../src/index.js";
import { toBase64 } from "../../src/yjs/protocol.js";
import { readDocument, withDocument } from "../../src/yjs.js";
import { documentProvider } from "../../src/yjs-client.js";
import { speedUpTime } from "../support/fast-time.js";
import { Prng } from "../support/prng.js";
import { isThorough, slowTest } from "../support/rounds.js";
import { until } from "../support/wait.js";
import { backUp, docWith, eventually, saved, start, statesOf } from "./site.js";

describe("a provider", () => {
  it("reports an edit as unsaved until the room has it", async () => {
    const site = await start();
    const { provider, text } = site.open("ada");
    const seen: string[] = [];
    provider.onStatus(() => seen.push(`${provider.isSynced} ${provider.hasUnsavedChanges}`));
    await saved(provider);
    seen.length = 0;

    text.insert(0, "a");
    text.insert(1, "b");
    await saved(provider);

    expect(seen).toEqual(["true true", "true false"]);
    expect(await site.storedText()).toBe("ab");
  });

  it("merges offline edits, and hides the other carets meanwhile", async () => {
    const site = await start({ load: () => docWith("middle") });
    const [ada, bob] = [await site.synced("ada"), await site.synced("bob")];
    await eventually(() => statesOf(ada.provider)).toHaveLength(2);

    const comeBack = await site.takeOffline("ada", ada.provider);
    ada.text.insert(0, "start ");
    ada.text.delete(6, 1);
    bob.text.insert(6, " end");
    await saved(bob.provider);
    expect(ada.provider).toMatchObject({ hasUnsavedChanges: true, canWrite: true, error: undefined });
    expect(statesOf(ada.provider)).toHaveLength(1);

    comeBack();
    for (const { text } of [ada, bob]) await eventually(() => text.toString()).toBe("start iddle end");
    for (const { provider } of [ada, bob]) await eventually(() => statesOf(provider)).toHaveLength(2);
  });

  slowTest("sends only what is new in a document that it is given", async () => {
    const first = docWith("x".repeat(10_000));
    for (let index = 0; index < 1_000; index++) first.getText().delete(index * 2, 1);
    const site = await start({ load: () => Y.encodeStateAsUpdate(first) });

    await saved(site.open("ada", first).provider);
    expect((await site.room.state())?.updates).toEqual([]);

    const copy = new Y.Doc();
    Y.applyUpdate(copy, Y.encodeStateAsUpdate(first));
    copy.getText().insert(0, "new");
    const { provider } = site.open("bob", copy);
    expect(provider.hasUnsavedChanges).toBe(true);

    await saved(provider);
    expect((await site.room.state())?.updates.map(({ length }) => length < 60)).toEqual([true]);
    expect(await site.storedText()).toMatch(/^newx/);
  });

  it("saves the last keys after destroy, even if it was offline", async () => {
    const site = await start();
    const ada = await site.synced("ada");
    const comeBack = await site.takeOffline("ada", ada.provider);

    ada.text.insert(0, "last words");
    ada.provider.doc.destroy();
    comeBack();

    await eventually(site.storedText).toBe("last words");
    await eventually(() => ada.client.channel("doc:1").state).toBeUndefined();
  });

  it("works beside another provider of the same client and topic", async () => {
    const site = await start();
    const [first, bob] = [await site.synced("ada"), await site.synced("bob")];
    const second = site.open("ada", undefined, first.client);

    second.text.insert(0, "second");
    await eventually(() => first.text.toString()).toBe("second");
    await eventually(() => statesOf(bob.provider)).toHaveLength(3);

    first.provider.destroy();
    await eventually(() => statesOf(bob.provider)).toHaveLength(2);
    bob.text.insert(0, "the ");
    await eventually(() => second.text.toString()).toBe("the second");
    expect(first.text.toString()).toBe("second");
  });

  it("leaves an Awareness that it is given to the next provider", async () => {
    const site = await start({ load: () => docWith("text") });
    const bob = await site.synced("bob");
    const awareness = new Awareness(new Y.Doc());
    onTestFinished(() => awareness.destroy());

    for (const at of [1, 2]) {
      const provider = documentProvider(site.clientOf("ada"), "doc:1", { awareness });
      await eventually(() => awareness.getStates().size).toBe(2);
      awareness.setLocalState({ at });
      await eventually(() => statesOf(bob.provider)).toEqual([{}, { at }]);

      provider.destroy();
      expect([...awareness.getStates().values()]).toEqual([{ at }]);
      await eventually(() => statesOf(bob.provider)).toEqual([{}]);
    }
    expect(awareness.doc.getText().toString()).toBe("text");
  });

  it("converges with others that edit at the same time, through merges and compactions", async () => {
    const site = await start({ load: () => docWith("x".repeat(5_000)) });
    const pages = [await site.synced("ada"), await site.synced("bob"), await site.synced("eve")];
    const guest = await site.synced("guest");
    const random = new Prng(1);

    await Promise.all(
      pages.map(async ({ provider, text }) => {
        for (let count = 0; count < (isThorough ? 150 : 20); count++) {
          text.insert(random.between(0, text.length), "abc");
          text.delete(random.between(0, text.length - 2), 2);
          text.format(random.between(0, 20), 10, { bold: random.chance(0.5) || null });
          await saved(provider);
        }
      }),
    );

    const stored = async () => (await readDocument(site.room))?.getText().toDelta();
    for (const { text } of [...pages, guest])
      await vi.waitFor(async () => expect(text.toDelta()).toEqual(await stored()), { timeout: 15_000 });
  });

  it("of a reader has nothing to save when Yjs tidies up after two writers", async () => {
    const site = await start({ load: () => docWith("text") });
    const [ada, bob, guest] = [
      await site.synced("ada"),
      await site.synced("bob"),
      await site.synced("guest"),
    ];
    const origins = new Set();
    guest.provider.doc.on("update", (_update, origin) => origins.add(origin));
    guest.text.observe(() => {});

    ada.text.format(0, 4, { bold: true });
    bob.text.format(0, 4, { bold: true });

    await eventually(() => origins.size).toBe(2);
    expect(guest.provider).toMatchObject({ hasUnsavedChanges: false, error: undefined });
    await Promise.all([saved(ada.provider), saved(bob.provider)]);
  });

  it("saves its edits again if the store has lost them", async () => {
    const store = memoryStore();
    const site = await start({}, { store });
    const ada = await site.synced("ada");
    ada.text.insert(0, "in the backup");
    await saved(ada.provider);
    const restore = await backUp(store, "doc:1");

    ada.text.insert(ada.text.length, ", and after it");
    await saved(ada.provider);
    await restore();

    await eventually(site.storedText).toBe("in the backup, and after it");
  });

  it("has an error when its room is erased, and does not bring the document back", async () => {
    const site = await start({ load: () => docWith("text") });
    const { provider } = await site.synced("ada");

    await site.erase();

    await eventually(() => provider.error).toMatchObject({ reason: "room ended" });
    expect([provider.isSynced, await site.storedText()]).toEqual([false, undefined]);
  });

  it("has the refusal of the join as its error", async () => {
    const { provider } = (await start()).open("mallory");

    await eventually(() => provider.error).toMatchObject({ reason: "unauthorized" });
    expect(provider).toMatchObject({ isSynced: false, canWrite: false });
  });
});

describe("the server", () => {
  it("refuses the edits of a reader, and takes them once the reader may write", async () => {
    speedUpTime(5);
    const site = await start({ load: () => docWith("text") });
    const guest = await site.synced("guest");

    guest.text.insert(0, "my ");
    await eventually(() => guest.provider.error).toMatchObject({ reason: "read only" });
    expect(guest.provider.hasUnsavedChanges).toBe(true);
    await expect((await site.raw("guest")).push("doc_append", {})).rejects.toThrow("unmatched event");
    expect(await site.storedText()).toBe("text");

    site.roles.delete("guest");
    (await site.takeOffline("guest", guest.provider))();
    await saved(guest.provider);
    expect([guest.provider.error, await site.storedText()]).toEqual([undefined, "my text"]);
  });

  it("refuses bytes that are no update, and stores nothing", async () => {
    const site = await start({ load: () => docWith("text") });
    const raw = await site.raw("ada");
    const before = await site.room.state();

    for (const payload of [{}, { update: btoa("no update") }, Uint8Array.of(1, 2, 3)])
      await expect(raw.push("doc_update", payload)).rejects.toMatchObject({ reason: "invalid update" });

    expect(await site.room.state()).toEqual(before);
    expect(site.logger.error).not.toHaveBeenCalled();
  });

  it("lets nobody move or remove another user's caret", async () => {
    const site = await start();
    const [ada, bob] = [await site.synced("ada"), await site.synced("bob")];
    const client = ada.provider.doc.clientID;
    ada.provider.awareness.setLocalState({ at: 1 });
    await eventually(() => bob.provider.awareness.getStates().get(client)).toEqual({ at: 1 });

    const eve = await site.raw("eve");
    await eve.push("doc_awareness", { secret: "a guess", client, clock: 1_000, state: null });
    await eve.push("doc_awareness", { secret: "a guess", client, clock: 1_000, state: { at: 99 } });
    await eventually(() => statesOf(bob.provider)).toContainEqual({ at: 99 });
    expect(bob.provider.awareness.getStates().get(client)).toEqual({ at: 1 });

    const late = await site.synced("lee");
    ada.provider.awareness.setLocalState({ at: 2 });
    for (const { provider } of [ada, bob, late])
      await eventually(() => statesOf(provider)).toContainEqual({ at: 2 });
  });

  it("shows the newest state of a page whose earlier connection still lingers", async () => {
    const site = await start();
    const bob = await site.synced("bob");
    const [earlier, later] = [await site.raw("ada"), await site.raw("ada")];

    await earlier.push("doc_awareness", { secret: "Ada's", client: 1, clock: 1, state: { at: 1 } });
    await later.push("doc_awareness", { secret: "Ada's", client: 1, clock: 2, state: { at: 2 } });

    await eventually(() => statesOf(bob.provider)).toEqual([{}, { at: 2 }]);
  });

  it("keeps the caret of a page that does nothing, although Awareness has a timeout", async () => {
    vi.useFakeTimers({ toFake: ["setInterval"] });
    onTestFinished(() => void vi.useRealTimers());
    const site = await start();
    const [ada] = [await site.synced("ada"), await site.synced("bob")];
    await eventually(() => statesOf(ada.provider)).toHaveLength(2);

    // lib0 has its own reference to `Date.now`, so the states are aged instead.
    for (const meta of ada.provider.awareness.meta.values()) meta.lastUpdated -= 60_000;
    vi.advanceTimersByTime(3_000);

    expect(statesOf(ada.provider)).toHaveLength(2);
  });

  slowTest("refuses a paste above a limit, and saves the rest after the writer has deleted it", async () => {
    const site = await start({ load: () => docWith("k".repeat(400_000)) });
    const ada = await site.synced("ada");
    // Editors have one, and it keeps deleted text.
    const undoManager = new Y.UndoManager(ada.text);
    onTestFinished(() => undoManager.destroy());

    for (const [length, message] of [
      [800_000, /too large.*frameBytesMax/],
      [400_000, /document too large/],
    ] as const) {
      ada.text.insert(0, "x".repeat(length));
      ada.text.insert(ada.text.length, "!");
      await eventually(() => ada.provider.error?.message).toMatch(message);
      expect([ada.provider.hasUnsavedChanges, ada.text.length > length]).toEqual([true, true]);

      ada.text.delete(0, length);
      await saved(ada.provider);
      expect(ada.provider.error).toBeUndefined();
    }
    expect(await site.storedText()).toBe(`${"k".repeat(400_000)}!!`);
  });

  it("compacts a document at the limit of its room, so that it can still be edited", async () => {
    const site = await start({ load: () => docWith("k".repeat(14_500)) }, { bytesMax: 20_000 });
    const ada = await site.synced("ada");

    for (let count = 0; count < 100; count++) {
      ada.text.insert(ada.text.length, "!");
      await until(() => ada.provider.error ?? !ada.provider.hasUnsavedChanges, "the server has replied");
      expect(ada.provider.error).toBeUndefined();
    }
    expect(await site.storedText()).toHaveLength(14_600);
  });

  slowTest("takes a document of 2 MB with the limits of the manual", async () => {
    const site = await start({}, { bytesMax: 4_000_000 });
    const ada = await site.synced("ada");

    ada.text.insert(0, "x".repeat(2_000_000));
    await saved(ada.provider);

    expect((await site.synced("bob")).text.length).toBe(2_000_000);
  });

  it("saves again after a failure and after further edits, and loads that when the idle room is gone", async () => {
    speedUpTime(5);
    let bytes: Uint8Array | undefined;
    const calls: string[] = [];
    const site = await start({
      idleMs: 1_000,
      load: () => bytes,
      async save(_topic, doc) {
        if (calls.push(doc.getText().toString()) === 1) throw new Error("the database is down");
        if (calls.length === 2) {
          ada.text.insert(3, " two");
          await saved(ada.provider);
          ada.provider.destroy();
        }
        bytes = Y.encodeStateAsUpdate(doc);
      },
    });
    const ada = await site.synced("ada");

    ada.text.insert(0, "one");
    await eventually(site.storedText).toBeUndefined();

    expect(calls).toEqual(["one", "one", "one two"]);
    expect((await site.synced("bob")).text.toString()).toBe("one two");
  });

  it("saves an idle room whose edits are older than the option save", async () => {
    speedUpTime(5);
    const store = memoryStore();
    const earlier = await start({}, { store });
    const ada = await earlier.synced("ada");
    ada.text.insert(0, "only in the room");
    await saved(ada.provider);
    await earlier.stop();

    const calls: string[] = [];
    const save = (_topic: string, doc: Y.Doc) => calls.push(doc.getText().toString());
    const site = await start({ save, idleMs: 1_000 }, { store });
    (await site.synced("bob")).provider.destroy();

    await eventually(site.storedText).toBeUndefined();
    await eventually(() => calls).toEqual(["only in the room"]);
    expect(site.logger.error).not.toHaveBeenCalled();
  });

  it("runs a save that is due before it stops with the memory store", async () => {
    const saves: string[] = [];
    const site = await start({ save: (_topic, doc) => saves.push(doc.getText().toString()) });
    const ada = await site.synced("ada");
    ada.text.insert(0, "shown as saved");
    await saved(ada.provider);

    await site.stop();

    expect([saves, site.logger.warn.mock.calls]).toEqual([["shown as saved"], []]);
  });

  it("opens a room that holds a plain list of updates", async () => {
    const store = memoryStore();
    const updates = [toBase64(Y.encodeStateAsUpdate(docWith("stored before")))];
    const plain = channel()
      .state(() => ({ updates }))
      .join(() => {})
      .internalAction("create", () => {});
    const earlier = createEndpoint({ sockets: { "/socket": socket().channel("doc:*", plain) }, store });
    await earlier.listen({ port: 0, host: "127.0.0.1" });
    await earlier.room("doc:1").call("create");
    await earlier.stop();

    const site = await start({}, { store });
    expect(await site.storedText()).toBe("stored before");
    expect((await site.synced("ada")).text.toString()).toBe("stored before");
  });

  it("passes on the refusal of load", async () => {
    const site = await start({ load: () => error({ reason: "no such document" }) });

    const { provider } = site.open("ada");
    await eventually(() => provider.error).toMatchObject({ reason: "no such document" });
    expect(await site.storedText()).toBeUndefined();
  });
});

describe("a mistake of the application", () => {
  const writable = channel().join(() => ({ canWrite: true }));

  it("is named when the channel is defined", () => {
    expect(() => withDocument(channel())).toThrow("needs a channel with join");
    // @ts-expect-error The channel has a state.
    expect(() => withDocument(writable.state(() => ({})))).toThrow("use the load option");
  });

  it("is named when another room is read as a document", async () => {
    await expect(readDocument({ state: async () => ({ votes: 1 }) })).rejects.toThrow("uses withDocument");
  });

  it.each([
    // @ts-expect-error The reply lacks canWrite.
    ["a join without canWrite", withDocument(channel().join(() => ({}))), "must return { canWrite: true }"],
    // @ts-expect-error Text is no document.
    ["text from load", withDocument(writable, { load: () => "<p>Hello</p>" }), "load must return a Y.Doc"],
    [
      "version 2 of the encoding from load",
      withDocument(writable, { load: () => Y.encodeStateAsUpdateV2(docWith("text")) }),
      "Y.convertUpdateFormatV2ToV1",
    ],
  ])("is logged with its fix: %s", async (_, document, fix) => {
    const logger = { debug() {}, info() {}, warn() {}, error: vi.fn() };
    const endpoint = createEndpoint({ sockets: { "/socket": socket().channel("doc", document) }, logger });
    const { port } = await endpoint.listen({ port: 0, host: "127.0.0.1" });
    onTestFinished(() => endpoint.stop());
    vi.spyOn(console, "warn").mockImplementation(() => {});

    const client = connect(`ws://127.0.0.1:${port}/socket`);
    const provider = documentProvider(client, "doc");
    onTestFinished(() => client.disconnect());
    onTestFinished(() => provider.destroy());

    await eventually(() => provider.error).toMatchObject({ reason: "join crashed" });
    expect(JSON.stringify(logger.error.mock.calls)).toContain(fix);
  });
});
