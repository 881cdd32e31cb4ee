/** `npm start`: runs `simurgh up` with three nodes on PostgreSQL, or with one on PGlite. */
import { spawn } from "node:child_process";
import { fileURLToPath } from "node:url";
import { developmentSecret } from "./development-secret.js";

const simurgh = fileURLToPath(new URL("../../../../dist/cli/main.js", import.meta.url));
const server = fileURLToPath(new URL("server.js", import.meta.url));

// At the first start, PGlite creates its database, which is slow on a busy machine.
const options = process.env.DATABASE_URL
  ? ["--nodes", "3", "--engine", "postgres", "--store", "postgres"]
  : ["--nodes", "1", "--store", "memory", "--ready-timeout", "120"];

const args = [
  simurgh,
  "up",
  server,
  "--log-level",
  "warn",
  ...options,
  ...process.argv.slice(2),
];
const secret = await developmentSecret(".simurgh", process.env);
const env = { ...process.env, DEVELOPMENT_SECRET: secret };
const up = spawn(process.execPath, args, { env, stdio: "inherit" });

for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => up.kill());
up.on("exit", (code) => process.exit(code ?? 1));
