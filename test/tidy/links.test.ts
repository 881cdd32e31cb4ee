import { existsSync, readdirSync } from "node:fs";
import { posix } from "node:path";
import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";
import { movedPages } from "../../docs/.vitepress/moved.mjs";
import { anchorOf, readSections } from "../../docs/.vitepress/pages.mjs";
import { generatedPages, listFiles, readText } from "./repository.js";

const root = fileURLToPath(new URL("../..", import.meta.url));
const pages = listFiles().filter((path) => path.endsWith(".md"));

/** The text without code, in which brackets are not links. */
const proseOf = (page: string) => readText(page).replaceAll(/^ *```.*?^ *```$|`[^`\n]+`/gms, "``");

const linksOf = (page: string) =>
  [...proseOf(page).matchAll(/\]\(([^)\s]+)\)/g)].map(([, link = ""]) => link);

const anchorsOf = (page: string) =>
  [
    ...readText(page)
      .replaceAll(/^ *```.*?^ *```$/gms, "")
      .matchAll(/^#+ (.+)$/gm),
  ].map(([, heading = ""]) => anchorOf(heading));

/** Why a link of a page does not work, or undefined. */
function faultOf(page: string, link: string): string | undefined {
  if (/^[a-z]+:/.test(link)) return undefined;
  const [path = "", anchor] = link.split("#");
  const target = path === "" ? page : posix.join(posix.dirname(page), path);
  // The build of the site checks these.
  if (target.startsWith(`${generatedPages}/`)) return undefined;
  if (!existsSync(root + target)) return `${page}: ${link}: there is no such file`;
  if (anchor === undefined || anchorsOf(target).includes(anchor)) return undefined;
  return `${page}: ${link}: there is no such heading`;
}

/** Paths of files and folders in backquotes, such as `src/index.ts`. */
const pathsOf = (page: string) => {
  const prose = readText(page).replaceAll(/^ *```.*?^ *```$/gms, "");
  const folders = ["bench", "load", "scripts", "src", "test", ...readdirSync(`${root}src`)].join("|");
  const path = new RegExp(`\`((?:${folders})/[\\w./-]+|[\\w-]+\\.m?ts)\``, "g");
  return [...prose.matchAll(path)].map(([, found = ""]) => found);
};

describe("the pages of the documentation", () => {
  it("link to files and headings that exist", () => {
    const faults = pages.flatMap((page) => linksOf(page).flatMap((link) => faultOf(page, link) ?? []));
    expect(faults, faults.join("\n")).toEqual([]);
  });

  it("name files of the source code that exist, in docs/architecture.md and the decisions", () => {
    const sourcePages = pages.filter((page) => /^docs\/(architecture\.md|decisions\/)/.test(page));
    const named = sourcePages.flatMap((page) => pathsOf(page).map((path) => `${page}: ${path}`));
    const isMissing = (name: string) => {
      const [, path = ""] = name.split(": ");
      return !existsSync(`${root}src/${path}`) && !existsSync(root + path);
    };
    expect(named.length).toBeGreaterThan(20);
    expect(named.filter(isMissing)).toEqual([]);
  });

  it("beside the code name files and folders that exist", () => {
    const named = pages
      .filter((page) => page.startsWith("src/"))
      .flatMap((page) =>
        [...readText(page).matchAll(/`([\w./-]+(?:\.ts|\/))`/g)].map(([, path = ""]) =>
          path.startsWith("test/") ? path : posix.join(posix.dirname(page), path),
        ),
      );
    expect(named.length).toBeGreaterThan(20);
    expect(named.filter((path) => !existsSync(root + path))).toEqual([]);
  });

  it("are all listed in docs/README.md or docs/decisions/README.md", () => {
    const sidebar = readSections(readText("docs/README.md")).flatMap(({ items }) =>
      items.map(({ link }) => `docs/${link}`),
    );
    const decisions = linksOf("docs/decisions/README.md").map((link) => `docs/decisions/${link}`);
    const isIndex = (page: string) => ["docs/README.md", "docs/home.md"].includes(page);
    const missing = pages.filter((page) => page.startsWith("docs/") && !isIndex(page));
    const forContributors = ["docs/architecture.md", "docs/decisions/README.md", ...decisions];
    expect([...sidebar, ...forContributors].toSorted()).toEqual(missing.toSorted());
  });

  it("that the source code names exist, so that its error messages lead somewhere", () => {
    const named = listFiles()
      .filter((path) => /^src\/.*\.ts$/.test(path))
      .flatMap((path) => readText(path).match(/docs\/[\w/-]+\.md(#[\w-]+)?/g) ?? []);

    expect(named.length).toBeGreaterThan(10);
    expect(named.flatMap((link) => faultOf("README.md", link) ?? [])).toEqual([]);
  });

  it("that have moved lead to a page of the site", () => {
    const fileOf = (address: string) => `docs/${address === "pages" ? "README" : address}.md`;

    expect([...movedPages.values()].map(fileOf).filter((page) => !pages.includes(page))).toEqual([]);
  });
});
