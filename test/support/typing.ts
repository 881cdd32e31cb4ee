import type * as Y from "yjs";
import type { Prng } from "./prng.js";

/** Returns a function that makes one edit, as a person who types, corrects, and sometimes moves the caret. */
export function typist(text: Y.Text, random: Prng): () => void {
  let caret = text.length;

  return () => {
    caret = random.chance(0.02) ? random.between(0, text.length) : Math.min(caret, text.length);

    if (caret > 0 && random.chance(0.3)) text.delete(--caret, 1);
    else text.insert(caret++, String.fromCharCode(random.between(97, 122)));
  };
}
