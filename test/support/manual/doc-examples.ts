import { listFiles, readText } from "../../tidy/repository.js";
import { codeBlocks, type PageFile } from "./code-blocks.js";

/** The examples of a source file's doc comments, each with the line at which its code begins. */
function examplesOf(source: string): { line: number; code: string }[] {
  const withoutStars = source.replaceAll(/^ *\* ?/gm, "");

  return [...withoutStars.matchAll(/^@example\n```ts\n(.*?)^```$/gms)].map(({ index, 1: code = "" }) => ({
    line: withoutStars.slice(0, index).split("\n").length + 2,
    code,
  }));
}

/** A file for each `@example` in `src`. It continues the program of `docs/server-api.md`, and its name says where it comes from. */
export function docExampleFiles(): PageFile[] {
  const page = "docs/server-api.md";
  const [program] = codeBlocks(page);

  return listFiles("src/").flatMap((path) =>
    examplesOf(readText(path)).map(({ line, code }) => {
      // The block lets an example declare the names of the program again. Imports cannot stand in it.
      const [imports = ""] = /^(import .*\n)*/.exec(code) ?? [];
      const text = `${program?.text}${imports}{\n${code.slice(imports.length)}}\n`;

      return { page, path: `${page}/${path}/line-${line}.mts`, text };
    }),
  );
}
