import { expect, it } from "vitest";
import { readText } from "./repository.js";

it("the packages have the same reader of numbers, durations and files", () => {
  expect(readText("load/src/input.ts")).toBe(readText("src/shared/input.ts"));
});
