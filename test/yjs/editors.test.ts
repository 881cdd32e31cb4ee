/** What editors and their extensions expect of a provider. */
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { removeAwarenessStates } from "y-protocols/awareness";
import * as Y from "yjs";
import { OwnPresence } from "../../src/client/own-presence.js";
import { editDocument } from "../../src/yjs.js";
import { documentProvider } from "../../src/yjs-client.js";
import { lastRelease, loadReleasedProvider } from "../support/releases/releases.js";
import { until } from "../support/wait.js";
import { catchWarnings, docWith, eventually, saved, start, statesOf } from "./site.js";

describe("a provider", () => {
  it("has the events of y-websocket, and connects and disconnects as Lexical asks", async () => {
    const site = await start({ load: () => docWith("text") });
    const bob = await site.synced("bob");
    const provider = documentProvider(site.clientOf("ada"), "doc:1", { connect: false });
    onTestFinished(() => provider.destroy());

    const seen: string[] = [];
    const removed = () => seen.push("removed");
    provider.on("status", ({ status }) => seen.push(status));
    provider.on("sync", (isSynced) => seen.push(`sync ${isSynced} ${provider.doc.getText()}`));
    provider.once("synced", ({ state }) => seen.push(`synced ${state} ${provider.synced}`));
    provider.on("reload", removed);
    provider.on("sync", removed);
    provider.off("sync", removed);

    // As in React's StrictMode.
    provider.connect();
    provider.disconnect();
    provider.connect();
    await eventually(() => statesOf(bob.provider)).toHaveLength(2);
    expect(seen.splice(0)).toEqual(["connecting", "connected", "sync true text", "synced true true"]);

    provider.disconnect();
    provider.doc.getText().insert(0, "my ");
    await eventually(() => statesOf(bob.provider)).toHaveLength(1);
    expect(seen.splice(0)).toEqual(["disconnected", "sync false my text"]);
    expect([provider.hasUnsavedChanges, await site.storedText()]).toEqual([true, "text"]);

    provider.connect();
    await eventually(() => [bob.text.toString(), statesOf(bob.provider).length]).toEqual(["my text", 2]);
    expect(seen).toEqual(["connecting", "connected", "sync true my text"]);
  });

  it.each([
    ["ada", "id text", undefined],
    ["guest", "text", "read only"],
  ])(
    "saves what an extension adds when %s is synced, if that user may write",
    async (name, expected, refusal) => {
      const site = await start({ load: () => docWith("text") });
      const { provider, text } = site.open(name);
      provider.once("synced", () => text.insert(0, "id "));

      await until(() => text.length > 4, "the extension has run");
      expect(await provider.whenSaved().catch(({ reason }) => reason)).toBe(refusal);
      expect(await site.storedText()).toBe(expected);
      expect(provider).toMatchObject({ hasUnsavedChanges: false, error: undefined });
    },
  );

  it("sends an awareness state that was changed in place, as Lexical does for the focus", async () => {
    const site = await start();
    const [ada, bob] = [await site.synced("ada"), await site.synced("bob")];
    const state = { focusing: true };
    ada.provider.awareness.setLocalState(state);
    await eventually(() => statesOf(bob.provider)).toEqual([{}, { focusing: true }]);

    state.focusing = false;
    ada.provider.awareness.setLocalState(state);
    await eventually(() => statesOf(bob.provider)).toEqual([{}, { focusing: false }]);
  });

  it("removes its caret, whichever origin the removal has", async () => {
    const site = await start();
    const [ada, bob] = [await site.synced("ada"), await site.synced("bob")];
    await eventually(() => statesOf(bob.provider)).toHaveLength(2);

    removeAwarenessStates(ada.provider.awareness, [ada.provider.doc.clientID], "window unload");
    await eventually(() => statesOf(bob.provider)).toHaveLength(1);
  });

  it("doesn't send the state that Awareness repeats", async () => {
    const { provider } = await (await start()).synced("ada");
    const set = vi.spyOn(OwnPresence.prototype, "set");
    onTestFinished(() => set.mockRestore());

    for (const at of [1, 1, 2]) provider.awareness.setLocalState({ at });
    expect(set).toHaveBeenCalledTimes(2);
  });

  it("keeps doc.isSynced and doc.whenSynced up to date", async () => {
    const site = await start({ load: () => docWith("text") });
    const { provider, text } = site.open("ada");
    const { doc } = provider;

    await saved(provider);
    expect(doc.isSynced).toBe(true);
    await Promise.all([doc.whenSynced, doc.whenLoaded]);

    const comeBack = await site.takeOffline("ada", provider);
    await editDocument(site.room, (copy) => copy.getText().insert(0, "new "));
    const textAtSync = doc.whenSynced.then(() => text.toString());
    comeBack();
    expect(await textAtSync).toBe("new text");

    provider.destroy();
    expect(doc.isSynced).toBe(false);
  });

  it("cannot write once a rejoin is refused", async () => {
    const site = await start();
    const { provider } = await site.synced("ada");

    site.roles.set("ada", "none");
    (await site.takeOffline("ada", provider))();

    await eventually(() => provider.error).toMatchObject({ reason: "unauthorized" });
    expect(provider.canWrite).toBe(false);
  });

  it("saves a loop of edits in their order, with one push", async () => {
    const site = await start();
    const { provider, text } = await site.synced("ada");

    for (let count = 0; count < 1_000; count++) text.insert(count, String(count % 10));
    await provider.whenSaved();

    expect(await site.storedText()).toBe("0123456789".repeat(100));
    expect((await site.room.state())?.unsavedEdits).toBe(1);
  });

  it("works beside a provider of the last release", async () => {
    const site = await start();
    const ada = await site.synced("ada");
    const released = await loadReleasedProvider(lastRelease);
    const client = released.connect(site.url, { params: { name: "bob" } });
    const old = released.documentProvider(client, "doc:1");
    onTestFinished(() => client.disconnect());
    onTestFinished(() => old.destroy());

    old.doc.getText().insert(0, "old");
    await eventually(() => ada.text.toString()).toBe("old");
    ada.text.insert(3, " and new");
    ada.provider.awareness.setLocalState({ at: 1 });
    old.awareness.setLocalState({ at: 2 });

    await eventually(() => old.doc.getText().toString()).toBe("old and new");
    await eventually(() => statesOf(old)).toEqual([{ at: 2 }, { at: 1 }]);
    await eventually(() => statesOf(ada.provider)).toEqual([{ at: 1 }, { at: 2 }]);
  });
});

it("a selection of 1,000 shapes fits, and a larger one hides the caret until it shrinks", async () => {
  const warnings = catchWarnings();
  const site = await start();
  const [ada, bob] = [await site.synced("ada"), await site.synced("bob")];
  const select = (count: number) =>
    ada.provider.awareness.setLocalState({ shapes: Array(count).fill(`shape:${"x".repeat(21)}`) });
  const selected = () => statesOf(bob.provider).flatMap(({ shapes }) => shapes?.length ?? []);

  select(1_000);
  await eventually(selected).toEqual([1_000]);

  select(2_000);
  await eventually(selected).toEqual([]);
  await eventually(() => warnings).toEqual([expect.stringContaining("awareness state above 32000 bytes")]);

  select(1);
  await eventually(selected).toEqual([1]);
  expect(site.logger.warn).not.toHaveBeenCalled();
});

it("a subdocument that is edited without a provider causes one warning", async () => {
  const warnings = catchWarnings();
  const site = await start();
  const { provider, client } = await site.synced("ada");
  const [provided, forgotten] = [new Y.Doc(), new Y.Doc()];
  provider.doc.getArray("pages").push([provided, forgotten]);

  provided.getText().insert(0, "saved");
  const own = documentProvider(client, "doc:page", { doc: provided });
  onTestFinished(() => own.destroy());
  await saved(own);
  expect(warnings).toEqual([]);

  for (const word of ["not", "saved"]) forgotten.getText().insert(0, word);
  await saved(provider);
  expect(warnings).toEqual([expect.stringContaining("a subdocument of doc:1 is not saved")]);
});
