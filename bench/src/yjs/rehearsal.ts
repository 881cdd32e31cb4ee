import { type Start, writersDoc } from "./documents.js";
import { openSimurgh } from "./editors.js";
import { Server } from "./server.js";
import { Typist } from "./typist.js";

const EDITS_MAX = 1_000_000;

/**
 * The first edit from `editsMin` on that causes a compaction. A session that ends there has whole cycles only. Each session has the same
 * bytes, so one with the memory store tells where the others compact.
 */
export async function editsUntilCompaction(
  start: Start,
  content: Uint8Array,
  editsMin: number,
): Promise<number> {
  const server = new Server("simurgh", [start.limits, "memory"]);
  const writer = await openSimurgh(await server.port(), "doc:0", writersDoc(content));

  try {
    await writer.saved();
    const typist = new Typist(writer.doc.getText());

    for (let edit = 1; edit <= EDITS_MAX; edit++) {
      const before = writer.compactions();
      typist.press();
      await writer.saved();

      if (edit >= editsMin && writer.compactions() > before) return edit;
    }
    throw new Error(`no compaction within ${EDITS_MAX} edits`);
  } finally {
    writer.close();
    await server.stop();
  }
}
