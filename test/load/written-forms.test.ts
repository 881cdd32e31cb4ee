import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { type LoadFlags, planOf } from "../../load/src/command/scenario-of-flags.js";
import { readReport } from "../../load/src/report/read-report.js";
import { checkReportFile } from "../../load/src/report/write-report.js";
import { parseScenario } from "../../load/src/scenario/parse-scenario.js";

const url = "ws://localhost:4000/socket";
let folder = "";
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "load-forms-"));
});
afterAll(() => rm(folder, { recursive: true }));

async function fileOf(name: string, text: string, encoding: BufferEncoding = "utf8"): Promise<string> {
  const file = join(folder, name);
  await writeFile(file, text, encoding);
  return file;
}

/** The plan of a command line, and its warnings. */
async function planFor(flags: Partial<LoadFlags>, file?: string) {
  const warnings: string[] = [];
  const plan = await planOf(file, { workers: 1, remoteWorkers: 0, url: [url], ...flags }, warnings);
  return { plan, warnings };
}

describe("the options of phoenix-load", () => {
  it("keep whitespace around a topic, an event or a parameter, and warn about it", async () => {
    const flags = { connections: "2\r", rate: " 1", source: ["127.0.0.2\n"] };
    const { plan, warnings } = await planFor({ ...flags, topic: "a\r", event: " b", param: ["token=c\n"] });

    expect(plan).toMatchObject({ connections: 2, sources: ["127.0.0.2"], topics: { name: "a\r" } });
    expect(warnings.toSorted()).toEqual(
      ["params.token", "publish.event", "topics.name"].map(
        (name) => `${name} begins or ends with whitespace`,
      ),
    );
  });

  it("read a list of tokens with any line ends, and warn if it's empty", () => {
    const warnings: string[] = [];
    const read = (tokens: string) => parseScenario({ url, connections: 1, tokens }, warnings);

    expect(read("a\rb\r\nc\n\n")).toMatchObject({ tokens: ["a", "b", "c"] });
    expect(warnings).toEqual([]);
    expect(read(" \r\n")).toMatchObject({ tokens: [] });
    expect(warnings).toEqual(["tokens is empty"]);
  });

  it("warn about times under a second without a unit", async () => {
    const { plan, warnings } = await planFor({ connections: "20", duration: "300", thinkTime: "20" });
    expect(plan).toMatchObject({ durationMs: 300, publish: { rate: 1_000 } });
    expect(warnings).toEqual([
      "duration: 300 means 300 ms. Write 300s for seconds, or 300ms.",
      "publish.thinkTime: 20 means 20.0 ms. Write 20s for seconds, or 20ms.",
    ]);
    expect((await planFor({ connections: "1", duration: "300ms", thinkTime: "2m" })).warnings).toEqual([]);
  });

  it.each([
    [{ duration: "10" }, "write 10s for seconds"],
    [{ connections: "1,000" }, "use only digits, as in 10000"],
    [{ duration: "1h30" }, "each with the unit"],
    [{ bytes: "2k", rate: "1" }, "it can mean 2000 or 2048"],
    [{ slow: "10" }, "a percentage such as 5%"],
    [{ assert: ["p99 < 50 ms"] }, "broadcast.p99, transit.p99"],
    [{ assert: ["lost = few"] }, "a number after the comparison"],
  ])("name the cause of %j", async (flags, reason) => {
    await expect(planFor({ connections: "5", ...flags })).rejects.toThrow(reason);
  });

  it.each([
    ["localhost:4000/socket", url],
    ["http://localhost:4000/socket", url],
    ["HTTPS://example.com/socket", "wss://example.com/socket"],
    ["//localhost:4000/socket", url],
  ])("accept the address %s", async (given, expected) => {
    expect((await planFor({ connections: "1", url: [given] })).plan.urls).toEqual([expected]);
  });
});

describe("a scenario", () => {
  it("is read with numbers, names and words in other spellings", () => {
    const scenario = {
      ...{ URL: url, Connections: "10000", vsn: "2.0.0", duration: "1m30s", slow: { share: "10 %" } },
      ...{ publish: { rate: "1.5", expect: "Reply", bytes: "64 bytes" }, params: { user: 5 } },
      ...{ assert: "Broadcast.P99 < 50 ms", authToken: null, storms: null },
    };
    expect(parseScenario(scenario)).toMatchObject({
      ...{ connections: 10_000, durationMs: 90_000, slow: { share: 0.1 }, params: { user: "5" } },
      publish: { rate: 1.5, expect: "reply", bytesMin: 64 },
      ...{ asserts: ["broadcast.p99 < 50 ms"], authToken: null, storms: [] },
    });
  });

  it("can have the tokens of a file, with an empty last line", () => {
    const lines = "one\r\ntwo\n";
    for (const tokens of [lines, lines.split("\n")])
      expect(parseScenario({ url, connections: 1, tokens })).toMatchObject({ tokens: ["one", "two"] });
  });

  it.each([
    [{ url, connections: null }, "connections"],
    [{ url, connections: 1, Connections: 2 }, "Connections"],
    [{ url, connections: 1, publish: { rate: null } }, "publish.rate"],
  ])("is refused if a field is missing or doubled: %j", (scenario, path) => {
    expect(parseScenario(scenario)).toEqual([expect.objectContaining({ path })]);
  });

  it.each([
    ["bom.json", "\uFEFF", "utf8"],
    ["utf16.JSON", "\uFEFF", "utf16le"],
  ] as const)("can be the file %s", async (name, mark, encoding) => {
    const text = `${mark}{\r\n  // all\r\n  "connections": 3,\r\n  "publish": { "rate": 2 },\r\n}\r\n`;
    const { plan } = await planFor({ thinkTime: "3s" }, await fileOf(name, text, encoding));
    expect(plan).toMatchObject({ connections: 3, publish: { rate: 1 } });
  });

  it.each([
    ["empty.json", "", "is empty"],
    ["latin1.json", '{"name": "Zoé"}', "save it as UTF-8"],
    ["nan.json", '{\n\n  "connections": NaN\n}', "nan.json:3: expected JSON"],
  ])("is refused with the cause: %s", async (name, text, reason) => {
    await expect(planFor({}, await fileOf(name, text, "latin1"))).rejects.toThrow(reason);
  });
});

describe("a report", () => {
  it("can be compared if a shell has written it in UTF-16", async () => {
    const report = { format: "phoenix-load", version: 2, totals: {} };
    const file = await fileOf("report.json", `\uFEFF${JSON.stringify(report)}`, "utf16le");
    expect(await readReport(file)).toEqual(report);
  });

  it("has a place that is checked before the run", async () => {
    await mkdir(join(folder, "there"));
    await checkReportFile(join(folder, "there", "x.html"));
    await expect(checkReportFile(join(folder, "nodir", "x.html"))).rejects.toThrow("there is no folder");
    await expect(checkReportFile(join(folder, "there"))).rejects.toThrow("is a folder");
  });
});
