import { describe, expect, it } from "vitest";
import { formatPosition, parsePosition } from "../../../src/history/position.js";

describe("a formatted history position", () => {
  it("is parsed to the same position", () => {
    for (const position of [
      { epoch: "e0", offset: 0 },
      { epoch: "e0123456789abcdef", offset: 2 ** 40 },
    ]) {
      expect(parsePosition(formatPosition(position))).toEqual(position);
    }
  });

  it.each([
    "",
    "-",
    "e",
    "e-",
    "e-01",
    "E-1",
    "1-1",
    "e-1-1",
    "e--1",
    "e-1,",
    'e"-1',
    `e${"0".repeat(40)}-1`,
    "e-1\n",
  ])("is rejected if it is malformed: %j", (text) => {
    expect(parsePosition(text)).toBeUndefined();
  });
});
