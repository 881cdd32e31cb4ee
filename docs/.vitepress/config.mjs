/** The site of the documentation. `docs/home.md` is its first page. `docs/README.md` lists all others in their order. */
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { defineConfig } from "vitepress";
import { calloutTitles } from "./callouts.mjs";
import { codeTabs, diffSigns, fileDiffs } from "./code.mjs";
import { redirects, writeRedirects } from "./moved.mjs";
import { anchorOf, readSections } from "./pages.mjs";
import { searchOptions } from "./search.mjs";
import { stackedTables } from "./tables.mjs";

const docsUrl = new URL("..", import.meta.url);
const docs = fileURLToPath(docsUrl);

/** The sections that a learner needs first. The others open when the reader is in them. */
const OPEN_SECTIONS = 3;

const sidebar = readSections(readFileSync(`${docs}README.md`, "utf8")).map(({ text, items }, index) => ({
  text,
  collapsed: index >= OPEN_SECTIONS,
  items: items.map((item) => ({ ...item, link: `/${item.link}` })),
}));

const { description } = JSON.parse(readFileSync(`${docs}../package.json`, "utf8"));

/** Whether a link of a page leads to a file of the repository that is not in `docs`. */
function isOutside(href, page) {
  const target = new URL(href, `${docsUrl}${page}`);
  return target.protocol === "file:" && !target.href.startsWith(docsUrl.href);
}

/** The site does not have the files outside of `docs`, such as examples. Links to them become text. */
function outsideLinksAsText(md) {
  md.core.ruler.push("outside-links-as-text", ({ tokens, env }) => {
    for (const { children } of tokens) {
      let outside = false;
      for (const token of children ?? []) {
        if (token.type === "link_open") outside = isOutside(token.attrGet("href") ?? "", env.relativePath);
        if (!outside || !token.type.startsWith("link_")) continue;
        token.tag = "span";
        token.attrs = null;
      }
    }
  });
}

const icon = readFileSync(new URL("../../src/dashboard/web/icon.svg", import.meta.url), "utf8");
const iconUrl = `data:image/svg+xml,${encodeURIComponent(icon)}`;

/** Of the generated reference, the search has only the pages with examples. The others are types that these link to. */
function renderForSearch(source, env, md) {
  const isLeftOut = env.relativePath.startsWith("api/") && !source.includes("# Example");
  return isLeftOut ? "" : md.render(source, env);
}

export default defineConfig({
  title: "Simurgh",
  description,
  head: [["link", { rel: "icon", href: iconUrl }]],
  cacheDir: "node_modules/.vitepress",
  outDir: "dist",
  rewrites: { "home.md": "index.md", "README.md": "pages.md" },
  srcExclude: ["architecture.md", "decisions/**"],
  buildEnd: writeRedirects,
  // Vite's own port, 5173, is that of the quickstart's project.
  vite: { plugins: [redirects], server: { port: 5170 } },
  cleanUrls: true,
  ignoreDeadLinks: "localhostLinks",
  markdown: {
    anchor: { slugify: anchorOf },
    config: (md) =>
      md.use(outsideLinksAsText).use(stackedTables).use(codeTabs).use(fileDiffs).use(calloutTitles),
    codeTransformers: [diffSigns],
    // Other themes have too little contrast on the background of the site.
    theme: { light: "github-light-high-contrast", dark: "github-dark-high-contrast" },
    languageAlias: { haproxy: "nginx", caddy: "nginx" },
  },
  themeConfig: {
    logo: iconUrl,
    nav: [
      { text: "Quickstart", link: "/start" },
      { text: "API", link: "/server-api" },
      { text: "All pages", link: "/pages" },
      { text: "Troubleshooting", link: "/troubleshooting" },
    ],
    sidebar,
    search: { provider: "local", options: { _render: renderForSearch, miniSearch: { searchOptions } } },
    outline: [2, 3],
  },
});
