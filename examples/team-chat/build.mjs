/** Bundles the page into `dist/public`. */
import { fileURLToPath } from "node:url";
import { build } from "esbuild";

await build({
  absWorkingDir: fileURLToPath(new URL(".", import.meta.url)),
  entryPoints: ["page.tsx", "style.css", "index.html"].map(
    (file) => `src/web/components/${file}`,
  ),
  outdir: "dist/public",
  entryNames: "[name]",
  loader: { ".html": "copy" },
  bundle: true,
  format: "esm",
  minify: true,
  logLevel: "warning",
});
