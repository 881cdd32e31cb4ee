/** Each call of `editDocument` is an author of its own, however the application finds out who made an edit. */
import { expect, it } from "vitest";
import * as Y from "yjs";
import { editDocument, readDocument } from "../../src/yjs.js";
import { eventually, start } from "./site.js";

const USERS = ["ada", "bob", "cy"];

/** Edits `doc`, and tells `note` the client id that the application takes for the call's. */
type Edit = (doc: Y.Doc, write: () => void, note: (id: number | undefined) => void) => void;

const ways: Record<string, Edit> = {
  "doc.clientID": (doc, write, note) => {
    note(doc.clientID);
    write();
  },
  "doc.clientID after the call": (doc, write, note) => {
    write();
    queueMicrotask(() => note(doc.clientID));
  },
  "an id that the application sets": (doc, write, note) => {
    doc.clientID = new Y.Doc().clientID;
    note(doc.clientID);
    write();
  },
  "the update event": (doc, write, note) => {
    doc.on("update", (update: Uint8Array) => note(Y.decodeUpdate(update).structs[0]?.id.client));
    write();
  },
  "the state vectors of snapshots": (doc, write, note) => {
    const before = Y.snapshot(doc).sv;
    write();
    note([...Y.snapshot(doc).sv].find(([id, clock]) => clock !== before.get(id))?.[0]);
  },
  "a relative position": (doc, write, note) => {
    write();
    note(idAt(doc, doc.getArray("items").length - 1));
  },
};

function idAt(doc: Y.Doc, index: number): number | undefined {
  return Y.createRelativePositionFromTypeIndex(doc.getArray("items"), index).item?.client;
}

it.each(Object.entries(ways))("credits each edit to its author by %s", async (_way, edit) => {
  const { room } = await start();
  const authors = new Map<number | undefined, string>();

  for (const user of USERS) {
    await editDocument(room, (doc) => {
      const write = () => doc.getArray("items").push([user]);
      edit(doc, write, (id) => authors.set(id, user));
    });
  }

  const doc = (await readDocument(room)) ?? new Y.Doc();
  expect(USERS.map((_user, index) => authors.get(idAt(doc, index)))).toEqual(USERS);
});

it("shows an open tab another author for each call", async () => {
  const { room, synced } = await start();
  const { doc } = (await synced("ada")).provider;

  for (const user of USERS) await editDocument(room, (copy) => copy.getArray("items").push([user]));

  await eventually(() => doc.getArray("items").length).toBe(USERS.length);
  expect(new Set(USERS.map((_user, index) => idAt(doc, index))).size).toBe(USERS.length);
});

it("credits insertions and deletions with PermanentUserData", async () => {
  const { room } = await start();
  const editAs = (user: string, change: (items: Y.Array<string>) => void) =>
    editDocument(room, (doc) => {
      new Y.PermanentUserData(doc).setUserMapping(doc, doc.clientID, user);
      change(doc.getArray("items"));
    });

  for (const user of USERS) await editAs(user, (items) => items.push([user]));
  const written = (await readDocument(room)) ?? new Y.Doc();
  const ids = USERS.map((_user, index) => idAt(written, index) ?? 0);
  const writers = new Y.PermanentUserData(written);
  expect(ids.map((id) => writers.getUserByClientId(id))).toEqual(USERS);

  const { item } = Y.createRelativePositionFromTypeIndex(written.getArray("items"), 0);
  await editAs("dee", (items) => items.delete(0));
  const deleters = new Y.PermanentUserData((await readDocument(room)) ?? new Y.Doc());
  expect(item && deleters.getUserByDeletedId(item)).toBe("dee");
});
