import { mkdirSync } from "node:fs";
import { fileURLToPath } from "node:url";
import type { Page } from "playwright-core";

const folder = fileURLToPath(new URL("../../../reports/screens/", import.meta.url));

/** With `SIMURGH_PICTURES=1`, saves a screenshot in `reports/screens` for manual review. No test compares it. */
export async function picture(page: Page, name: string): Promise<void> {
  if (process.env.SIMURGH_PICTURES !== "1") return;
  mkdirSync(folder, { recursive: true });
  await page.screenshot({ path: `${folder}${name}.png`, animations: "disabled" });
}
