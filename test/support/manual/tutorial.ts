/** Edits a project as a reader of docs/tutorial.md does. */
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { readText } from "../../tidy/repository.js";
import { codeBlocks } from "./code-blocks.js";

const PAGE = "docs/tutorial.md";

/** The text under the heading with this number. */
export function textOfStep(step: number): string {
  const sections = readText(PAGE).split("\n## ");
  const section = sections.find((text) => text.startsWith(`${step}. `));
  if (section === undefined) throw new Error(`${PAGE} has no step ${step}`);

  return section;
}

/** Applies the changes of a `diff`. A line `// …` separates them, and each must fit exactly one place. */
function applyDiff(source: string, diff: string): string {
  let changed = source;

  for (const change of diff.split(" // …\n")) {
    const before = change.replaceAll(/^\+.*\n/gm, "").replaceAll(/^./gm, "");
    const after = change.replaceAll(/^-.*\n/gm, "").replaceAll(/^./gm, "");
    const parts = changed.split(before);
    if (parts.length !== 2) throw new Error(`these lines fit ${parts.length - 1} places:\n${before}`);

    changed = parts.join(after);
  }
  return changed;
}

export function followStep(folder: string, step: number): void {
  const section = textOfStep(step);

  for (const [, path = ""] of section.matchAll(/Delete `(.+?)`/g)) rmSync(join(folder, path));

  for (const { language, text } of codeBlocks(PAGE, section)) {
    const [, path, code = ""] = /^ ?\/\/ (\S+)\n(.*)/s.exec(text) ?? [];
    if (path === undefined) throw new Error(`a block of step ${step} names no file`);

    const file = join(folder, path);
    writeFileSync(file, language === "diff" ? applyDiff(readFileSync(file, "utf8"), code) : code);
  }
}
