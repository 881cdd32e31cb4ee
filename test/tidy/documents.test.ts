import { describe, expect, it } from "vitest";
import { errorCodes } from "../../src/shared/errors.js";
import { codeBlocks, pageFiles } from "../support/manual/code-blocks.js";
import { listFiles, readText } from "./repository.js";
import { publicEntryFiles } from "./rules/all.js";

/** The rows of all tables whose first cell is a name in backquotes: the name and the second cell. */
function tableRows(page: string): [string, string][] {
  return [...page.matchAll(/^\| `([^`]+)` +\| +(.*?) +\|/gm)].map(([, name = "", text = ""]) => [name, text]);
}

/** The text under a heading of the second level. */
function section(page: string, heading: string): string {
  const [, after = ""] = page.split(`\n## ${heading}\n`);
  return after.split("\n## ")[0] ?? "";
}

describe("the documentation", () => {
  it("lists every error code, and no other, in docs/errors.md", () => {
    const [codes = ""] = readText("docs/errors.md").split("\n## ");
    const documented = tableRows(codes).map(([name]) => name);
    expect(documented.toSorted()).toEqual(errorCodes.toSorted());
  });

  it("lists every public entry, and no other, in docs/architecture.md under Entries", () => {
    const documented = tableRows(section(readText("docs/architecture.md"), "Entries")).map(([name]) => name);
    const exported = [...publicEntryFiles().keys()].filter((entry) => entry !== "simurgh/package.json");
    expect(documented.toSorted()).toEqual(exported.toSorted());
  });

  it("has an example in docs/testing.md that is also a test", () => {
    const example = readText("test/testing/testing-example.test.ts");
    expect(readText("docs/testing.md")).toContain(`\`\`\`ts\n${example}\`\`\`\n`);
  });

  it("shows whole files of the template in docs/start.md", () => {
    const files = pageFiles(codeBlocks("docs/start.md"));

    expect(files.length).toBeGreaterThan(0);
    for (const { page, path, text } of files) {
      const name = path.slice(page.length + 1);
      expect(text.trimStart()).toBe(`// ${name}\n${readText(`create-simurgh/template/${name}`)}`);
    }
  });

  it("introduces Simurgh in the README with the package's description", () => {
    const { description } = JSON.parse(readText("package.json"));

    expect(readText("README.md").replaceAll("\n", " ")).toContain(description);
  });

  it("starts each callout with a bold sentence, which the site shows as its title", () => {
    const untitled = /^ *> \[!\w+\]\n(?! *> \*\*[^*]+\.\*\*\s)/m;
    const pages = listFiles("docs/").filter((path) => path.endsWith(".md"));

    expect(pages.filter((page) => untitled.test(readText(page)))).toEqual([]);
  });
});

describe("tableRows and section", () => {
  it("read only rows with a name in backquotes", () => {
    expect(tableRows("| Code | Meaning |\n|---|---|\n| `a_b` | Text. |\n| no code | x |\n")).toEqual([
      ["a_b", "Text."],
    ]);
  });

  it("read one section", () => {
    expect(section("# T\n\n## Entries\n| `a` | x |\n\n## Other\n| `b` | y |\n", "Entries")).toBe(
      "| `a` | x |\n",
    );
  });
});
