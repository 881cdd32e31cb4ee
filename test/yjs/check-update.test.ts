import { describe, expect, it } from "vitest";
import * as Y from "yjs";
import { checkUpdate } from "../../src/yjs/check-update.js";
import { append, compact, stateOf } from "../../src/yjs/document-state.js";
import { docOf, toBase64 } from "../../src/yjs/protocol.js";
import { Prng } from "../support/prng.js";
import { rounds } from "../support/rounds.js";

/** The updates of two clients, with each kind of content. Small ids make it likely that a damaged id means something. */
function session(): Uint8Array[] {
  const doc = new Y.Doc();
  const updates: Uint8Array[] = [];
  doc.on("update", (update: Uint8Array) => updates.push(update));

  for (const client of [1, 2]) {
    doc.clientID = client;
    const [text, map, list] = [doc.getText("t"), doc.getMap("m"), doc.getArray("a")];

    text.insert(0, "hello 😀");
    text.format(1, 3, { bold: true });
    text.insertEmbed(2, { image: "a.png" });
    text.delete(3, 2);
    map.set("shape", new Y.Map([["x", 1]]));
    map.set("shape", new Y.Array());
    map.set("sub", new Y.Doc({ guid: `sub-${client}` }));
    list.push([1, "two", { three: [3] }, new Uint8Array([4])]);
    list.delete(1, 2);

    const paragraph = new Y.XmlElement("p");
    paragraph.insert(0, [new Y.XmlText("text")]);
    doc.getXmlFragment("x").insert(0, [paragraph]);
    paragraph.setAttribute("level", "1");
  }
  return [...updates, Y.encodeStateAsUpdate(doc)];
}

describe("the check of an update", () => {
  it("accepts what Yjs writes", () => {
    const updates = session();
    const withGaps = Y.mergeUpdates(updates.slice(0, -1).filter((_, index) => index % 2 === 0));

    for (const update of [...updates, withGaps]) expect(checkUpdate(toBase64(update))).toBeDefined();
  });

  it.each([
    ["no text", [1, 2]],
    ["no base64", "@@@"],
    ["nothing", ""],
    ["JSON", btoa('{"type":"doc"}')],
    ["an empty update", toBase64(Y.encodeStateAsUpdate(new Y.Doc()))],
    ["version 2 of the encoding", toBase64(Y.convertUpdateFormatV1ToV2(session()[0] ?? new Uint8Array()))],
    ["half of an update", toBase64(session()[0]?.subarray(0, 12) ?? new Uint8Array())],
    ["an item that follows itself", toBase64(Uint8Array.of(1, 1, 7, 0, 0x84, 7, 0, 1, 97, 0))],
  ])("refuses %s", (_, update) => {
    expect(checkUpdate(update)).toBeUndefined();
  });

  it("accepts no damaged update that Yjs cannot apply", () => {
    const random = new Prng(1);
    const updates = session();
    let accepted = 0;

    for (let round = 0; round < rounds(3_000); round++) {
      const index = random.between(0, updates.length - 1);
      const damaged = Uint8Array.from(updates[index] ?? []);
      for (let count = random.between(1, 2); count > 0; count--)
        damaged[random.between(0, damaged.length - 1)] = random.between(0, random.chance(0.7) ? 12 : 255);
      if (checkUpdate(toBase64(damaged)) === undefined) continue;

      // The last update is the whole document.
      const earlier = index === updates.length - 1 ? [] : updates.slice(0, index);
      const state = { ...stateOf(new Y.Doc()), updates: earlier.map(toBase64), bytesLeft: 1_000_000 };
      // An update alone does not show that it gives a used id to other content. The manual names this limit.
      const { store } = docOf(state);
      if (Y.decodeUpdate(damaged).structs.some(({ id }) => id.clock < Y.getState(store, id.client))) continue;

      accepted++;
      append(state, toBase64(damaged), 0);
      expect(() => compact(state), damaged.join()).not.toThrow();
      expect(() => docOf(state), damaged.join()).not.toThrow();
    }
    expect(accepted).toBeGreaterThan(rounds(500));
  });
});
