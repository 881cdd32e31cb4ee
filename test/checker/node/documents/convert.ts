import * as Y from "yjs";
import { lasting } from "../../../support/lasting.js";
import { OLD_CONTENT } from "./settings.js";

/** After half a second, other nodes load the room too. */
const CONVERT_MS = 700;

export async function convert(_topic: string): Promise<Y.Doc> {
  await lasting(CONVERT_MS);

  const doc = new Y.Doc();
  doc.getText().insert(0, OLD_CONTENT);
  return doc;
}
