/** Stands for `documents.ts` of docs/recipes/yjs.md, which `releases.ts` puts into the bundle. */

import type * as Y from "yjs";

export function load(topic: string): Promise<Uint8Array>;
export function save(topic: string, doc: Y.Doc): Promise<void>;
