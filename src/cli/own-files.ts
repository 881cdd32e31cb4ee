/** Where the built package is. This file is one level below `src`, as the chunk that contains it is below `dist`. */
import { join } from "node:path";
import { fileURLToPath } from "node:url";

/** The folder `dist`, with a separator at its end. */
export const ownFolder = fileURLToPath(new URL("..", import.meta.url));

/** The command `simurgh`. */
export const program = join(ownFolder, "cli", "main.js");
