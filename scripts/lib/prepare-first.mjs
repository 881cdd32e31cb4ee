import { spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";

const script = fileURLToPath(new URL("../prepare.mjs", import.meta.url));

/** Installs all packages and builds, if needed. Ends this process if that fails. */
export function prepareFirst() {
  const { status } = spawnSync(process.execPath, [script], { stdio: "inherit" });
  if (status !== 0) process.exit(1);
}
