import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { root } from "../package/installed-package.js";

/** The page is a result of the build, which a new clone does not have. */
export function buildDashboardPage(): void {
  if (existsSync(`${root}dist/dashboard/page.html`)) return;
  execFileSync(process.execPath, [`${root}src/dashboard/web/build.mjs`]);
}
