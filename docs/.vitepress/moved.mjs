/** Addresses of the site that no longer have a page. Each leads to its successor. */
import { mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

/** The list of all pages tells contributors where theirs are. */
const FOR_CONTRIBUTORS = "pages";

const decisions = readdirSync(new URL("../decisions", import.meta.url)).map((file) =>
  file.replace("README", "index").replace(".md", ""),
);

/** @type {ReadonlyMap<string, string>} */
export const movedPages = new Map([
  ["react", "frameworks"],
  ["vue", "frameworks"],
  ["svelte", "frameworks"],
  ["other-frameworks", "reference/frameworks"],
  ["guides/rooms-in-production", "deploy"],
  ["guides/upgrade-older", "guides/upgrade"],
  ["benchmarks", "performance"],
  ["architecture", FOR_CONTRIBUTORS],
  ["checker", FOR_CONTRIBUTORS],
  ["simulator", FOR_CONTRIBUTORS],
  ["deployment-tests", FOR_CONTRIBUTORS],
  ...decisions.map((name) => /** @type {const} */ ([`decisions/${name}`, FOR_CONTRIBUTORS])),
]);

/**
 * Adds a page that forwards the browser for each moved page, because a static host cannot redirect.
 *
 * @param {{ outDir: string }} site
 */
export function writeRedirects({ outDir }) {
  for (const [from, to] of movedPages) {
    const file = join(outDir, `${from}.html`);
    const refresh = `<meta http-equiv="refresh" content="0; url=/${to}">`;

    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, `<!doctype html>${refresh}<a href="/${to}">This page has moved.</a>\n`);
  }
}

/** The same for `npm run docs`, as a plugin of Vite. */
export const redirects = {
  name: "moved-pages",

  /** @param {import("vite").ViteDevServer} server */
  configureServer({ middlewares }) {
    middlewares.use((request, response, next) => {
      const address = (request.url ?? "").slice(1).replace(/\/$/, "/index");
      const to = movedPages.get(address.replace(".html", ""));

      if (to === undefined) next();
      else response.writeHead(301, { location: `/${to}` }).end();
    });
  },
};
