import { setTimeout as pause } from "node:timers/promises";
import * as Y from "yjs";
import { OLD_CONTENT } from "./settings.js";

/** After half a second, other nodes load the room too. */
const CONVERT_MS = 700;

export async function convert(_topic: string): Promise<Y.Doc> {
  await pause(CONVERT_MS);

  const doc = new Y.Doc();
  doc.getText().insert(0, OLD_CONTENT);
  return doc;
}
