/** Bundles the page into `dist/web`. */
import { fileURLToPath } from "node:url";
import { build } from "esbuild";

await build({
  absWorkingDir: fileURLToPath(new URL(".", import.meta.url)),
  entryPoints: [
    "src/page.tsx",
    "src/style.css",
    "src/index.html",
    "../../src/dashboard/web/icon.svg",
  ],
  outdir: "dist/web",
  entryNames: "[name]",
  loader: { ".html": "copy", ".svg": "copy" },
  bundle: true,
  format: "esm",
  minify: true,
  logLevel: "warning",
});
