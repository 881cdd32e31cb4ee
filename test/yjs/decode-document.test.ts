import { createHash } from "node:crypto";
import { describe, expect, it } from "vitest";
import * as Y from "yjs";
import { decodeDocument } from "../../src/yjs/decode-document.js";
import { stateOf } from "../../src/yjs/document-state.js";
import { baseOf } from "../../src/yjs/edit-base.js";

describe("a document that the server decodes", () => {
  const everyByte = Uint8Array.from({ length: 256 }, (_, byte) => byte);
  const source = new Y.Doc();
  source.getMap().set("files", [everyByte]);
  const stored = stateOf(source);
  const fileOf = (doc: Y.Doc) => doc.getMap<Uint8Array[]>().get("files")?.[0];

  it("has plain bytes, whose memory holds nothing but the document", () => {
    const file = fileOf(decodeDocument(stored));

    expect(file).toStrictEqual(everyByte);
    expect(file?.buffer.byteLength).toBeLessThanOrEqual(Y.encodeStateAsUpdateV2(source).length);
  });

  it("shares no bytes with the next copy", () => {
    fileOf(decodeDocument(stored))?.fill(0);
    expect(fileOf(decodeDocument(stored))).toEqual(everyByte);
  });

  it("is refused if its text is not base64", () => {
    expect(() => decodeDocument({ merged: [`!${stored.merged[0]}`], updates: [] })).toThrow();
  });
});

it.each<[merged: string[], updates: string[], text: string]>([
  [[], [], ";"],
  [[], ["c"], ";c"],
  [["a"], [], "a;"],
  [["a", "b"], ["c", "d"], "a,b;c,d"],
])("the base of an edit hashes %j and %j as nodes of other releases do", (merged, updates, text) => {
  expect(baseOf({ merged, updates }, new Y.Doc()).hash).toBe(
    createHash("sha256").update(text).digest("base64"),
  );
});
