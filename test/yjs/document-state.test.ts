import { describe, expect, it } from "vitest";
import * as Y from "yjs";
import { diff } from "../../src/rooms/state/diff.js";
import { checkUpdate } from "../../src/yjs/check-update.js";
import { append, stateOf } from "../../src/yjs/document-state.js";
import { docOf, toBase64 } from "../../src/yjs/protocol.js";
import { Prng } from "../support/prng.js";
import { releaseVariants } from "../support/rounds.js";
import { typist } from "../support/typing.js";

/** A document whose every edit is appended to a state. */
function storing(doc: Y.Doc) {
  const state = stateOf(doc);
  doc.on("update", (bytes: Uint8Array) => {
    const { update, deletedLength } = checkUpdate(toBase64(bytes)) ?? expect.fail("an edit was refused");
    append(state, update, deletedLength);
  });

  // The estimate of the memory takes a few bytes at any size.
  const timesDocument = () =>
    JSON.stringify({ ...state, heapBytes: undefined }).length / Y.encodeStateAsUpdate(doc).length;
  return { state, timesDocument };
}

describe("the state of a document", () => {
  it.each<readonly [string, number, number]>([
    ["a new document", 0, 0],
    ...releaseVariants(
      ["a document of 30,000 earlier edits", 30_000, 0],
      ["a pasted text of 100 KB", 0, 100_000],
    ),
  ])(
    "in %s, an edit costs under 300 bytes with compactions, and the state stays within twice",
    (_, age, length) => {
      const doc = new Y.Doc();
      doc.getText().insert(0, "x".repeat(length));
      const type = typist(doc.getText(), new Prng(1));
      for (let count = 0; count < age; count++) type();

      const { state, timesDocument } = storing(doc);
      const shown = () => ({ merged: [...state.merged], updates: [...state.updates] });
      let [edits, bytes, compactions] = [0, 0, 0];

      // It ends with a compaction, so that no edit is free of that cost.
      while (compactions < 2 || edits < 1_000 || state.merged.length + state.updates.length > 1) {
        const before = shown();
        type();

        const changes = diff(before, shown());
        bytes += JSON.stringify([
          "1",
          null,
          "doc:minutes",
          "room_diff",
          { changes, version: 100_000 },
        ]).length;
        if (before.merged[0] !== state.merged[0]) compactions++;
        if (++edits % 250 === 0) expect(timesDocument()).toBeLessThan(2);
      }

      expect(bytes / edits).toBeLessThan(300);
      expect(docOf(state).getText().toString()).toBe(doc.getText().toString());
    },
  );

  // The length of the id decides when compactions happen.
  it.each([1, 2 ** 21, 2 ** 27, 2 ** 31])("shrinks with the document of client %i", (clientID) => {
    const doc = Object.assign(new Y.Doc(), { clientID });
    doc.getText().insert(0, "x".repeat(100_000));
    const { timesDocument } = storing(doc);

    while (doc.getText().length > 1_000) {
      doc.getText().delete(0, 500);
      expect(timesDocument()).toBeLessThan(2.1);
    }
  });

  it("keeps an edit that has arrived before the one that it follows", () => {
    const doc = new Y.Doc();
    const updates: string[] = [];
    doc.on("update", (update: Uint8Array) => updates.push(toBase64(update)));
    doc.getText().insert(0, "one");
    doc.getText().insert(3, " two");
    doc.getText().delete(0, 1);

    const state = stateOf(new Y.Doc());
    for (const update of updates.reverse()) append(state, update, 0);

    expect(docOf(state).getText().toString()).toBe("ne two");
  });
});

it("counts the memory of a loaded document, and of edits that wait for an earlier one", () => {
  const [doc, withGap] = [new Y.Doc(), new Y.Doc()];
  doc.getArray().push(["first"]);
  doc.on("update", (update) => Y.applyUpdate(withGap, update));
  doc.getArray().push(Array.from({ length: 1_000 }, () => new Y.Map()));

  for (const loaded of [doc, withGap]) expect(stateOf(loaded).heapBytes).toBeGreaterThan(600_000);
});
