import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { root } from "../package/installed-package.js";

/**
 * A fenced code block of a page. The first word after the fence decides how it is checked:
 *
 * - `ts`, `tsx` and `js` are files. They are compiled with the packages that the page or `docs/install.md` installs with
 *   `npm install`. Files that import only `simurgh` and packages of this repository are also run, except clients and tests.
 * - A first line such as `// server.ts` names the file for the other blocks of the page. A later block with the same name and without
 *   `import` is the next part of the file.
 * - A block that has no name, no `import` and no `export` continues the file before it, and can use its variables. To continue another
 *   file, name it after the language: `ts client.ts`.
 * - A block that starts with a dot, as in `.action(…)`, continues the first channel of the page.
 * - An HTML comment directly before a block has code that the block needs, and that readers do not, such as `declare function …`.
 * - `import { app } from "./socket.js"` works on every page. It represents the application's own sockets.
 * - A block with `example=NAME` after the language repeats an `@example` of the source, and is compiled as that.
 * - In `sh`, the commands and options of `simurgh` and the scripts of `npm run` must exist. `json` and `yaml` must be valid.
 * - `text` is not checked, nor is a block with `unchecked` after the language: code of another project, or a part of a file.
 */
export interface CodeBlock {
  /** The path of the page, such as `docs/channels.md`. */
  readonly page: string;
  /** The line of the opening fence, from 1. */
  readonly line: number;
  /** The first word after the fence, such as `ts`. */
  readonly language: string;
  /** The file that the block continues, if the fence names one. */
  readonly continues: string | undefined;
  /** The code in the comment before the block, on one line. */
  readonly hidden: string;
  readonly text: string;
}

/** Their code belongs to the template's project, in which `test/browser/tutorial.test.ts` compiles and runs it. */
export const pagesOfTemplate = ["docs/start.md", "docs/tutorial.md"];

const read = (page: string) => readFileSync(join(root, page), "utf8");

/** The blocks of a page, in order. Those with the word `unchecked` have the language `text`. */
export function codeBlocks(page: string, content = read(page)): CodeBlock[] {
  return [...content.matchAll(/^( *)```(\S*)(.*)\n((?:.*\n)*?) *```$/gm)].map(
    ({ index, 1: indent = "", 2: language = "", 3: words = "", 4: text = "" }) => {
      const before = content.slice(0, index);
      const comment = before.endsWith("-->\n") ? before.slice(before.lastIndexOf("<!--")) : "";

      return {
        page,
        line: before.split("\n").length,
        language: /unchecked|example=/.test(words) ? "text" : language,
        continues: /\S+\.\w+/.exec(words)?.[0],
        hidden: comment.replaceAll(/<!--|-->|\n/g, " ").trim(),
        text: text.replaceAll(new RegExp(`^${indent}`, "gm"), ""),
      };
    },
  );
}

/** A file of a page. */
export interface PageFile {
  readonly page: string;
  /** The path, which begins with that of the page. */
  path: string;
  text: string;
}

const extensions = new Map([
  ["ts", "mts"],
  ["tsx", "tsx"],
  ["js", "mjs"],
]);

/** The file that a block without a name continues, and the code that it adds there. */
function continuation({ page, line, continues, text }: CodeBlock, files: readonly PageFile[]) {
  if (continues !== undefined) {
    const file = files.find(({ path }) => path === `${page}/${continues}`);
    if (file === undefined) throw new Error(`${page}:${line}: there is no ${continues} before this block`);

    return { file, code: `{\n${text}}` };
  }
  if (!text.startsWith(".")) return { file: files.at(-1), code: `{\n${text}}` };

  for (const file of files.toReversed()) {
    const [, channel] = /const (\w+) = channel\b/.exec(file.text) ?? [];
    if (channel !== undefined) return { file, code: `${channel}\n${text};` };
  }
  throw new Error(`${page}:${line}: there is no channel before this block`);
}

/** The files in the blocks of a page. Each line has the same number as in the page. */
export function pageFiles(blocks: readonly CodeBlock[]): PageFile[] {
  const files: PageFile[] = [];

  for (const block of blocks) {
    const { page, line, language, hidden, text } = block;
    const extension = extensions.get(language);
    if (extension === undefined) continue;

    const [, name] = /^\/\/ (\S+\.\w+)\n/.exec(text) ?? [];
    const path = `${page}/${name ?? `line-${line}.${extension}`}`;
    const sameName = files.find((file) => file.path === path);
    const isNew = /^import /m.test(text) || (name === undefined && /^export /m.test(text));

    if (!isNew) {
      const { file, code } =
        name === undefined ? continuation(block, files) : { file: sameName, code: `\n${text}` };
      if (file !== undefined) {
        file.text += "\n".repeat(line - file.text.split("\n").length) + hidden + code;
        continue;
      }
    }

    // A new version of the file: other blocks import this one.
    if (sameName !== undefined) sameName.path = path.replace(/([^/]+)$/, `before-line-${line}-$1`);
    files.push({ page, path, text: hidden + "\n".repeat(line) + text });
  }
  return files;
}

/** The packages that the commands of a page install. */
export function packagesOf(page: string): string[] {
  const text = read(page).replaceAll("\\\n", "");
  const commands = [...text.matchAll(/npm install ([^\n`#]+)/g)];
  const words = commands.flatMap(([, names = ""]) => names.split(" "));
  // A name with a range is in quotes: "zod@^4.7.0".
  return words.map((word) => word.replace(/^"(.+)@.*/, "$1")).filter((name) => /^[@a-z]/.test(name));
}

/** The packages and own entries that a file imports: `simurgh/client`, `react-dom`. */
export function importsOf({ text }: PageFile): string[] {
  const names = [...text.matchAll(/(?:^|; )(?:import|\})[^;]* from "([^."][^"]*)"(?=;)/gm)].map(
    ([, name = ""]) => name,
  );
  return names
    .filter((name) => !name.startsWith("node:"))
    .map((name) => (name.startsWith("simurgh/") ? name : name.replace(/^((?:@[^/]+\/)?[^/]+).*/, "$1")));
}

/** Whether a package is installed here. Blocks that import other packages are compiled without types, and not run. */
export const isAvailable = (name: string) => existsSync(join(root, "node_modules", name));

/** The sockets of the application, which pages import as `./socket.js`. */
export const socketFile = `import { channel, socket } from "simurgh";
export const app = socket().channel("room:*", channel().join(() => {}));
`;

const compilerOptions = {
  strict: true,
  target: "es2023",
  lib: ["es2023", "dom"],
  module: "nodenext",
  types: ["node"],
  jsx: "react-jsx",
  allowJs: true,
  checkJs: true,
  skipLibCheck: true,
  rewriteRelativeImportExtensions: true,
  rootDir: ".",
  outDir: "built",
};

/** Writes the files of all pages into a project, with the configuration that compiles them to `built`. */
export function writePages(folder: string, files: readonly PageFile[]): void {
  const pages = [...new Set(files.map(({ page }) => page))];
  const untyped = [...new Set(pages.flatMap(packagesOf))].filter((name) => !isAvailable(name));
  const config = { compilerOptions, include: ["untyped.d.ts", ...pages.map((page) => `${page}/**/*`)] };
  const all = [
    ...pages.map((page) => ({ path: `${page}/socket.ts`, text: socketFile })),
    ...files,
    { path: "untyped.d.ts", text: untyped.map((name) => `declare module "${name}";\n`).join("") },
    { path: "tsconfig.json", text: JSON.stringify(config) },
  ];
  for (const { path, text } of all) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  }
}

/** Errors in names, modules and syntax. JavaScript files can have type errors. */
const javaScriptError = /error TS(1\d{3}|2304|2305|2307|2552):/;

/** The errors in the output of the compiler, with the page and the line. */
export function compilerFaults(output: string): string[] {
  return output
    .split("\n")
    .filter((line) => line.includes("error TS") && (!line.includes(".mjs(") || javaScriptError.test(line)))
    .map((line) => line.replace(/^(\S+\.md)\/[^(]+\((\d+),\d+\)/, "$1:$2"));
}
