/** Bundles the page into `dist/public`. */
import { fileURLToPath } from "node:url";
import { build } from "esbuild";

await build({
  absWorkingDir: fileURLToPath(new URL(".", import.meta.url)),
  entryPoints: [
    "src/web/page.tsx",
    "src/web/style.css",
    "src/web/index.html",
    "../../src/dashboard/web/icon.svg",
  ],
  outdir: "dist/public",
  entryNames: "[name]",
  loader: { ".html": "copy", ".svg": "copy" },
  bundle: true,
  format: "esm",
  minify: true,
  logLevel: "warning",
});
