/** Bundles the page of the dashboard into one file, which runs nothing else: `page.html` in `dist/dashboard`. */
import { createHash } from "node:crypto";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";

const source = fileURLToPath(new URL(".", import.meta.url));
const target = fileURLToPath(new URL("../../../dist/dashboard", import.meta.url));

const { outputFiles } = await build({
  absWorkingDir: source,
  entryPoints: ["main.ts", "style.css"],
  outdir: target,
  write: false,
  bundle: true,
  format: "iife",
  minify: true,
  target: ["es2022", "chrome123", "firefox120", "safari17.5"],
  logLevel: "warning",
});
const textOf = (/** @type {string} */ end) =>
  (outputFiles.find(({ path }) => path.endsWith(end))?.text ?? "").trim().replaceAll("</", "<\\/");
const [script, style] = [textOf(".js"), textOf(".css")];
const hash = (/** @type {string} */ text) => `'sha256-${createHash("sha256").update(text).digest("base64")}'`;
const policy = `default-src 'none'; script-src ${hash(script)}; style-src ${hash(style)}; img-src data:; connect-src 'self'; base-uri 'none'; form-action 'none'`;
const license = readFileSync(new URL("../../../node_modules/phoenix/LICENSE.md", import.meta.url), "utf8");

const icon = readFileSync(`${source}icon.svg`, "utf8").trim();
const logo = icon.replace("<svg ", '<svg width="32" height="32" aria-hidden="true" ');

const page = readFileSync(`${source}index.html`, "utf8")
  .replace("<!-- policy -->", () => `<meta http-equiv="Content-Security-Policy" content="${policy}">`)
  .replace("<!-- icon -->", () => `<link rel="icon" href="data:image/svg+xml,${encodeURIComponent(icon)}">`)
  .replace("<!-- logo -->", () => logo)
  .replace("<!-- style -->", () => `<style>${style}</style>`)
  .replace("<!-- script -->", () => `<!-- With phoenix.js:\n${license}-->\n<script>${script}</script>`);
mkdirSync(target, { recursive: true });
writeFileSync(`${target}/page.html`, page);
