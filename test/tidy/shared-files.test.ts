import { expect, it } from "vitest";
import { listFiles, readText } from "./repository.js";

it("the packages have the same reader of numbers and names", () => {
  expect(readText("load/src/input.ts")).toBe(readText("src/shared/input.ts"));
});

it("each package whose scripts use exec has the file that cmd.exe runs for it", () => {
  const manifests = listFiles().filter((path) => /^(examples\/\w+\/)?package\.json$/.test(path));
  const withExec = manifests.filter((path) => readText(path).includes('"exec '));

  expect(withExec).toContain("package.json");
  for (const path of withExec)
    expect(readText(path.replace("package.json", "exec.cmd"))).toBe(readText("exec.cmd"));
});
