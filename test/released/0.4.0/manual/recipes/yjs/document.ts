// document.ts
import { ChannelError, connect, presenceList } from "simurgh/client";
import * as Y from "yjs";
import { toBytes, toText } from "./base64.js";
import type { App, Cursor } from "./server.js";

const client = connect<App>("ws://localhost:4000/socket");

export async function open(id: string, name: string, show: (status: string) => void) {
  const room = client.channel(`doc:${id}`);
  const doc = new Y.Doc();
  let saved = new Y.Doc();

  // The editor's undo stack keeps deleted text in `doc`. This copy drops it.
  const current = new Y.Doc();
  doc.on("update", (update) => Y.applyUpdate(current, update));

  // Receive: apply the updates that the previous state did not have.
  let applied = new Set<string>();
  room.onState(({ updates }) => {
    for (const update of updates.filter((update) => !applied.has(update))) {
      Y.applyUpdate(saved, toBytes(update));
      Y.applyUpdate(doc, toBytes(update), "server");
    }
    applied = new Set(updates);
  });

  // Send: one push at a time, until the server has everything.
  let hasEdits = false;
  let isSaving = false;

  async function save() {
    hasEdits = true;
    if (isSaving) return;

    isSaving = true;
    show("Saving");

    while (hasEdits) {
      hasEdits = false;
      const unsaved = Y.encodeStateAsUpdate(current, Y.encodeStateVector(saved));

      try {
        await room.push("edit", { update: toText(unsaved) });
        if (!hasEdits) show("Saved");
      } catch (error) {
        if (!(error instanceof ChannelError)) throw error;
        show(`Not saved: ${error.reason ?? error.status}`);

        // What is too large can only be saved after another edit.
        if (error.reason?.includes("too large")) continue;
        await new Promise((resolve) => setTimeout(resolve, 2_000));
        hasEdits = room.status !== "closed";
      }
    }

    isSaving = false;
  }

  doc.on("update", (_update, origin) => {
    if (origin !== "server") save();
  });

  // The store may have lost edits, and Yjs cannot apply later ones without them.
  room.on("room_gap", () => {
    saved = new Y.Doc();
    for (const update of applied) Y.applyUpdate(saved, toBytes(update));
    save();
  });

  // Cursors: a relative position stays at its character while others type.
  const text = doc.getText();
  const people = presenceList<Cursor>(room);
  let own: Cursor = { name, at: null };

  function moveCursor(index: number) {
    const position = Y.createRelativePositionFromTypeIndex(text, index);
    own = { name, at: toText(Y.encodeRelativePosition(position)) };
    room.push("move", own);
  }

  function indexOf(at: string) {
    const position = Y.decodeRelativePosition(toBytes(at));
    return Y.createAbsolutePositionFromRelativePosition(position, doc)?.index;
  }

  function otherCursors() {
    return people.entries
      .filter(({ key }) => key !== room.reply?.tab)
      .flatMap(({ metas }) => metas)
      .map(({ name, at }) => ({ name, index: at === null ? undefined : indexOf(at) }));
  }

  // The function runs for each join, so the cursor survives a reconnect.
  await room.join(() => own);
  return { text, people, moveCursor, otherCursors };
}
