import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it, test } from "vitest";
import { durationMs } from "../../load/src/scenario/durations.js";
import { loadScenarioFile } from "../../load/src/scenario/load-file.js";
import { readDuration } from "../../src/cli/support/duration.js";
import { readJsonFile } from "../../src/cli/support/json-file.js";
import { findName, readNumber } from "../../src/shared/input.js";

describe("a number", () => {
  const refused = expect.stringContaining("use only digits");

  it.each([
    ["2000", 2_000, 2_000],
    [" 7\r", 7, 7],
    ["-1", -1, -1],
    ["1.5", 1.5, refused],
    ["0.500", 0.5, refused],
    ["10.000", 10, refused],
  ])("is read, also as a whole number: %j", (text, expected, whole) => {
    expect([readNumber(text), readNumber(text, true)]).toEqual([expected, whole]);
  });

  it.each([
    ...["1,5", "1,000", "1.000,5", "1.000.000", "1,2,3", "2_000", "1 000", "10k", "1e3", "0x10", "+2"],
    ...["", " ", "ten", "Infinity", "１２"],
  ])("is refused: %j", (text) => {
    expect([readNumber(text), readNumber(text, true)]).toEqual([refused, refused]);
  });
});

describe.each([
  ["simurgh", readDuration],
  ["phoenix-load", durationMs],
])("a duration of %s", (_program, read) => {
  it.each([
    ["250ms", 250],
    ["50 ms", 50],
    ["500us", 0.5],
    ["850 µs", 0.85],
    ["1hr 5 mins 30secs", 3_930_000],
    ["2 HRS", 7_200_000],
    ["300", 300],
    ["0s", 0],
    ["10S", 10_000],
    ["10sec", 10_000],
    ["10 seconds", 10_000],
    [" 1.5s\r", 1_500],
    ["1m30s", 90_000],
    ["5M", 300_000],
    ["5min", 300_000],
    ["2h", 7_200_000],
    ["1d 2h", 93_600_000],
    ["30d", 2_592_000_000],
  ])("is read: %j", (text, expected) => {
    expect(read(text)).toBe(expected);
  });

  it.each([
    ["d day days", 86_400_000],
    ["h hr hrs hour hours", 3_600_000],
    ["m min mins minute minutes", 60_000],
    ["s sec secs second seconds", 1_000],
    ["ms millisecond milliseconds", 1],
    ["us µs", 0.001],
  ])("has a value for each spelling of a unit: %s", (spellings, ms) => {
    for (const unit of spellings.split(" ")) expect(read(`1 ${unit}`), unit).toBe(ms);
  });

  it.each([
    ...["1,5s", "1,500ms", "1 5s", "1.2.3s", "1:30", "00:01:30", "1h30", "PT1M30S", "30s1m", "1s1s"],
    // The library skips these units. The first has the Greek letter that looks like the micro sign.
    "1s 850\u03bcs",
    "1s 5msec",
    ...["5 months", "1mo", "1w", "1y", "3Od", "10 apples", "1m 30x", "-1d", "1h-5m", "", "s", "soon"],
  ])("is refused: %j", (text) => {
    expect(read(text)).toContain("each with the unit");
  });
});

test("a duration without a unit has the unit of its option", () => {
  expect([readDuration("30", 1_000), readDuration("30ms", 1_000)]).toEqual([30_000, 30]);
});

test("a name is found in any spelling, the exact one first", () => {
  const names = ["thinkTime", "rate", "Rate"];
  expect(["think-time", "ThinkTime", "Rate", "RATE", "rates"].map((text) => findName(text, names))).toEqual([
    ...["thinkTime", "thinkTime", "Rate", "rate", undefined],
  ]);
});

const folder = await mkdtemp(join(tmpdir(), "input-"));
afterAll(() => rm(folder, { recursive: true }));

describe.each([
  ["simurgh", readJsonFile],
  ["phoenix-load", loadScenarioFile],
])("a JSON file of %s", (_program, readFile) => {
  async function read(content: string | Buffer): Promise<unknown> {
    const file = join(folder, "input.json");
    await writeFile(file, content);
    return readFile(file);
  }

  const text = '{ // all\n  "a": "é /* no */ // comment, }", /* one,\n  two */ "b": [1, 2,],\n}';
  const utf16 = (content: string) => Buffer.from(content, "utf16le");

  it.each([
    ["UTF-8", text],
    ["UTF-8 with a byte order mark and CRLF", `\uFEFF${text.replaceAll("\n", "\r\n")}`],
    ["UTF-16", utf16(`\uFEFF${text}`)],
    ["big-endian UTF-16", utf16(`\uFEFF${text}`).swap16()],
  ])("is read as %s, with comments and trailing commas", async (_encoding, content) => {
    expect(await read(content)).toEqual({ a: "é /* no */ // comment, }", b: [1, 2] });
  });

  it.each([
    ["Latin-1", Buffer.from(text, "latin1"), "save it as UTF-8"],
    ["UTF-16 without a byte order mark", utf16("{}"), "save it as UTF-8"],
    ["UTF-16 with half a character", utf16("\uFEFF{} ").subarray(0, -1), "save it as UTF-8"],
    ["empty", " \n", "is empty"],
    ["missing a comma", '{\n  "a": 1\n  "b": 2\n}', "3: expected JSON (CommaExpected)"],
    ["two values", "{}\n{}", "2: expected JSON"],
  ])("is refused if it is %s", async (_fault, content, reason) => {
    await expect(read(content)).rejects.toThrow(reason);
  });

  it("is refused wherever it is cut off", async () => {
    for (let length = 1; length < text.length; length++)
      await expect(read(text.slice(0, length))).rejects.toThrow("cut-off file");
  });

  it("keeps __proto__ as a field", async () => {
    expect(Object.keys(Object(await read('{ "__proto__": { "a": 1 } }')))).toEqual(["__proto__"]);
  });
});
