import { describe, expect, test } from "vitest";
import { fixture, startProgram } from "../../support/program.js";

interface Measured {
  /** Bytes by which the memory of the process has grown. */
  readonly used: number;
  /** Bytes that it counts towards `nodeBytes`. */
  readonly counted: number;
  /** How many messages of the last topic it can replay, up to one. */
  readonly latest: number;
}

async function measure(topics: number, messages: number, nodeBytes: number): Promise<Measured> {
  const program = startProgram(process.execPath, ["--expose-gc", fixture("history-memory.mjs")], {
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

  test("limits the memory of a node with a topic for each order, and keeps the newest orders", async () => {
    const nodeBytes = 6_000_000;
    const { used, latest } = await measure(12_000, 1, nodeBytes);
    expect(used).toBeLessThan(1.3 * nodeBytes);
    expect(latest).toBe(1);
  });
});
