import { readExamples } from "../../../scripts/lib/doc-examples.mjs";
import { codeBlocks, type PageFile } from "./code-blocks.js";

/** A file for each `@example` in `src`. It continues the program of `docs/server-api.md`, and its name says where it comes from. */
export function docExampleFiles(): PageFile[] {
  const page = "docs/server-api.md";
  const [program] = codeBlocks(page);

  return readExamples().map(({ path, line, code }) => {
    // The block lets an example declare the names of the program again. Imports cannot stand in it.
    const [imports = ""] = /^(import .*\n)*/.exec(code) ?? [];
    const text = `${program?.text}${imports}{\n${code.slice(imports.length)}}\n`;

    return { page, path: `${page}/${path}/line-${line}.mts`, text };
  });
}
