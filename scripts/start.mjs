/** Runs the demo. It is no production, whatever the shell's `NODE_ENV` says, so it needs no named store. */

import { fileURLToPath } from "node:url";

const main = new URL("../dist/cli/main.js", import.meta.url);

delete process.env.NODE_ENV;
process.argv[1] = fileURLToPath(main);
await import(main.href);
