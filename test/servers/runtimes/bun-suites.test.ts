import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { startProgram } from "../../support/program.js";
import { requireBun } from "../../support/servers.js";

const bun = requireBun();

/** Test files of transports and PubSub engines, each with the minimum number of passed tests. */
const suites = [
  ["channels/conformance", 60],
  ["transports/handshake", 25],
  ["transports/told-refusals", 10],
  ["transports/refusal-wait", 4],
  ["transports/full-node", 5],
  ["endpoint/listen", 5],
  ["transports/unusual-requests", 5],
  ["channels/channel-end", 20],
  ["channels/broadcasts", 5],
  ["transports/closes", 5],
  ["transports/last-messages", 1],
  ["transports/longpoll", 25],
  ["transports/longpoll-post", 15],
  ["system/process-load", 4],
  ["contracts/pubsub", 20],
] as const;

/** The run takes long, because it starts workers in addition to those of this layer. */
const runMsMax = 120_000;

/** The part of vitest's JSON report that this test reads. */
interface Report {
  readonly testResults: readonly {
    readonly name: string;
    readonly message: string;
    readonly assertionResults: readonly { readonly status: string; readonly fullName: string }[];
  }[];
}

describe.skipIf(bun.missing)("with Bun as the runtime of server and client", () => {
  const folder = mkdtempSync(join(tmpdir(), "simurgh-bun-"));
  let results: Report["testResults"] = [];
  beforeAll(async () => {
    const report = join(folder, "report.json");
    const files = suites.map(([file]) => `test/${file}.test.ts`);
    const args = [
      "--bun",
      "node_modules/vitest/vitest.mjs",
      "run",
      "--reporter=json",
      `--outputFile=${report}`,
    ];
    const program = startProgram(bun.path, [...args, ...files], { SIMURGH_RUNTIME: "bun" });
    await program.ended;
    try {
      results = (JSON.parse(readFileSync(report, "utf8")) as Report).testResults; // The format of vitest.
    } catch (cause) {
      throw new Error(`vitest wrote no report: ${program.stdout}${program.stderr}`, { cause });
    }
  }, runMsMax);
  afterAll(() => rmSync(folder, { recursive: true, force: true }));

  test.each(suites)("all tests of %s pass", (file, passedMin) => {
    const result = results.find(({ name }) => name.endsWith(`${file}.test.ts`));
    const all = result?.assertionResults ?? [];
    expect(all.filter(({ status }) => status === "failed").map(({ fullName }) => fullName)).toEqual([]);
    expect(result?.message, basename(file)).toBe("");
    expect(all.filter(({ status }) => status === "passed").length).toBeGreaterThanOrEqual(passedMin);
  });
});
