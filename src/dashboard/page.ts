import { readFileSync } from "node:fs";

/**
 * The page as `web/build.mjs` makes it. In the built package, a module that contains the page replaces this file: see
 * `scripts/lib/bundle.mjs`.
 */
export function pageHtml(): string {
  return readFileSync(new URL("../../dist/dashboard/page.html", import.meta.url), "utf8");
}
