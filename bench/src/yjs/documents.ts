import * as Y from "yjs";
import { Typist } from "./typist.js";

/** A document that a session begins with. */
export interface Start {
  /** The argument that selects it. */
  readonly name: string;
  readonly title: string;
  readonly limits: "default" | "raised";
  /** Whether it takes minutes to get from one compaction to the next. */
  readonly hasLongCycle: boolean;
  write(typist: Typist): void;
}

const AGED_EDITS = 140_000;

/** The large documents are pasted, because plain text gains least from the encoding that Simurgh stores. */
export const STARTS: readonly Start[] = [
  { name: "new", title: "new", limits: "default", hasLongCycle: false, write: () => {} },
  {
    name: "aged",
    title: "after 140,000 edits",
    limits: "default",
    hasLongCycle: false,
    write(typist) {
      for (let edit = 0; edit < AGED_EDITS; edit++) typist.press();
    },
  },
  {
    name: "0.65mb",
    title: "0.65 MB",
    limits: "default",
    hasLongCycle: false,
    write: (typist) => typist.paste(650_000),
  },
  {
    name: "2mb",
    title: "2 MB",
    limits: "raised",
    hasLongCycle: true,
    write: (typist) => typist.paste(2_000_000),
  },
];

/** The ids are fixed, so that each run has the same bytes. They take five bytes, as most random ids do. */
const AUTHOR_ID = 3_000_000_000;
const WRITER_ID = 4_000_000_000;

export function contentOf(start: Start): Uint8Array {
  const doc = new Y.Doc();
  doc.clientID = AUTHOR_ID;
  start.write(new Typist(doc.getText()));

  return Y.encodeStateAsUpdate(doc);
}

export function writersDoc(content: Uint8Array): Y.Doc {
  const doc = new Y.Doc();
  doc.clientID = WRITER_ID;
  Y.applyUpdate(doc, content);

  return doc;
}

export function areEqual(one: Y.Doc, other: Y.Doc): boolean {
  const haveSameEdits = Y.equalSnapshots(Y.snapshot(one), Y.snapshot(other));
  return haveSameEdits && one.getText().toString() === other.getText().toString();
}
