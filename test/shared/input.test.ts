import { describe, expect, it, test } from "vitest";
import { encodingOf, findName, plainJson, readDuration, readNumber } from "../../src/shared/input.js";

const twoMeanings = expect.stringContaining("can mean");

describe("a number", () => {
  it.each([
    ["2000", 2_000, 2_000],
    [" 7 ", 7, 7],
    ["2_000", 2_000, 2_000],
    ["1 000 000", 1_000_000, 1_000_000],
    ["1,000,000", 1_000_000, 1_000_000],
    ["1.000,5", 1_000.5, undefined],
    ["10k", 10_000, 10_000],
    ["1e3", 1_000, 1_000],
    ["１２", 12, 12],
    ["1,5", 1.5, undefined],
    ["0.500", 0.5, undefined],
    ["1,500", twoMeanings, 1_500],
    ["1,000", twoMeanings, twoMeanings],
    ["10.000", 10, twoMeanings],
    ["", undefined, undefined],
    ["ten", undefined, undefined],
    ["1,2,3", undefined, undefined],
  ])("is read, also as a whole number: %j", (text, expected, whole) => {
    expect([readNumber(text), readNumber(text, true)]).toEqual([expected, whole]);
  });
});

describe("a duration", () => {
  it.each([
    ["250ms", 250],
    ["300", 300],
    ["10S", 10_000],
    ["10sec", 10_000],
    ["10 seconds", 10_000],
    ["1,5s", 1_500],
    ["1m30s", 90_000],
    ["1 min and 30 secs", 90_000],
    ["1h30", 5_400_000],
    ["PT1M30S", 90_000],
    ["00:01:30", 90_000],
    ["5M", 300_000],
    ["1d 2h", 93_600_000],
    ["250 µs", 0.25],
    ["1:30", twoMeanings],
    ["1,500ms", twoMeanings],
    ["", undefined],
    ["soon", undefined],
    ["10 apples", undefined],
    ["30s1m", undefined],
  ])("is read: %j", (text, expected) => {
    expect(readDuration(text)).toEqual(expected);
  });

  test("without a unit has the unit of its option", () => {
    expect([readDuration("30", 1_000), readDuration("30ms", 1_000)]).toEqual([30_000, 30]);
  });
});

test("a name is found in any spelling, the exact one first", () => {
  const names = ["thinkTime", "rate", "Rate"];
  expect(["think-time", "ThinkTime", "Rate", "RATE", "rates"].map((text) => findName(text, names))).toEqual([
    ...["thinkTime", "thinkTime", "Rate", "rate", undefined],
  ]);
});

test.each(["utf-8", "utf-16le"] as const)("a file in %s is decoded, with and without a mark", (encoding) => {
  for (const text of ['{"a": "é"}', '\uFEFF{"a": "é"}']) {
    const bytes = Buffer.from(text, encoding);
    // The other byte order of UTF-16.
    for (const one of encoding === "utf-8" ? [bytes] : [bytes, Buffer.from(bytes).swap16()])
      expect(new TextDecoder(encodingOf(one)).decode(one)).toBe('{"a": "é"}');
  }
});

test("JSON may have comments and a comma at the end, but texts stay as they are", () => {
  const text = `{ // all
    "a": "/* no */ // comment, }", /* one,
    two */ "b": [1, 2,],
  }`;
  expect(JSON.parse(plainJson(text))).toEqual({ a: "/* no */ // comment, }", b: [1, 2] });
  expect(plainJson(text)).toHaveLength(text.length);
});
