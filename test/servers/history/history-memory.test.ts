import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { build } from "esbuild";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { root } from "../../support/package/installed-package.js";
import { fixture, startProgram } from "../../support/program.js";

interface Measured {
  /** Bytes by which the memory of two nodes has grown. */
  readonly used: number;
  /** Bytes that they count towards `nodeBytes`. */
  readonly counted: number;
  /** How many messages of the last topic each node can replay, up to one. */
  readonly latest: readonly number[];
}

const folder = mkdtempSync(join(tmpdir(), "simurgh-history-"));
/** The package does not export this class. */
const store = join(folder, "memory-history.mjs");
beforeAll(async () => {
  const entryPoints = [join(root, "src/history/replicated/memory-history.ts")];
  await build({ entryPoints, outfile: store, bundle: true, platform: "node", format: "esm" });
});
afterAll(() => rmSync(folder, { recursive: true }));

async function measure(topics: number, messages: number, nodeBytes: number): Promise<Measured> {
  const program = startProgram(process.execPath, ["--expose-gc", fixture("history-memory.mjs")], {
    STORE: pathToFileURL(store).href,
    TOPICS: String(topics),
    MESSAGES: String(messages),
    NODE_BYTES: String(nodeBytes),
  });
  expect(await program.ended, program.stderr).toEqual({ code: 0, signal: null });
  return JSON.parse(program.stdout);
}

describe("history.nodeBytes", () => {
  test.each([
    ["many topics with one message", 4_000, 1],
    ["few topics with many messages", 30, 500],
  ])("counts the memory of %s", async (_, topics, messages) => {
    const { used, counted } = await measure(topics, messages, 1e9);
    expect(used / counted).toBeGreaterThan(0.6);
    expect(used / counted).toBeLessThan(1.2);
  });

  test("limits the memory of nodes with a topic for each order, and keeps the newest orders", async () => {
    const nodeBytes = 6_000_000;
    const { used, latest } = await measure(12_000, 1, nodeBytes);
    expect(used / 2).toBeLessThan(1.3 * nodeBytes);
    expect(latest).toEqual([1, 1]);
  });
});
