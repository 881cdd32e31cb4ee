import { describe, expect, it } from "vitest";
import { readRepository } from "./repository.js";
import { allRules, breaks } from "./rules/all.js";
import { browserEntries, findUsesOfNode } from "./rules/browser.js";
import { findTypeCycles } from "./rules/type-cycles.js";

const files = readRepository();

// Several rules need the syntax trees of `src`. They are built here, so that the first rule does not pay for all.
for (const file of files) if (file.path.startsWith("src/")) void file.program;

describe("the source files", () => {
  it("include programs and scripts, but no installed packages", () => {
    const paths = files.map(({ path }) => path);
    expect(paths).toEqual(
      expect.arrayContaining(["package.json", "src/shared/errors.ts", "scripts/test.mjs"]),
    );
    expect(paths.filter((path) => path.includes("node_modules"))).toEqual([]);
  });

  it.each(allRules())("follow the rule: $name", (rule) => {
    const found = files.flatMap((file) => breaks(rule, file));
    if (found.length > 0) expect.fail(`${found.length} violations:\n${found.join("\n")}`);
  });

  it("for browsers use nothing of Node", () => {
    expect(findUsesOfNode(files, browserEntries)).toEqual([]);
  });

  it("have cycles of types between at most three files", () => {
    const cycles = findTypeCycles(files.filter(({ path }) => path.startsWith("src/")));
    if (cycles.length > 0) expect.fail(`import cycles:\n${cycles.join("\n")}`);
  });
});
