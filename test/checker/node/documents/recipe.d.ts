/** Stands for `documents.ts` of docs/recipes/yjs.md, which `releases.ts` puts into the bundle. */

import type { Recipe } from "./settings.js";

export const load: Recipe["load"];
export const save: Recipe["save"];
