import { describe, expect, it } from "vitest";
import { readDuration } from "../../../src/cli/support/duration.js";
import { policyDefaults } from "../../../src/cluster/autoscale/policy.js";
import { readPolicy } from "../../../src/cluster/autoscale/read-policy.js";

describe("readPolicy", () => {
  it("returns the defaults for an empty policy", () => {
    expect(readPolicy({})).toEqual({ problems: [], policy: policyDefaults });
  });

  it("adds defaults for missing fields, also in nested objects", () => {
    const found = readPolicy({
      maxNodes: 6,
      scaleInDelayMs: 5,
      signals: { connections: { target: 0.5 } },
    });
    expect(found).toEqual({
      problems: [],
      policy: {
        ...policyDefaults,
        maxNodes: 6,
        scaleInDelayMs: 5,
        signals: { connections: { capacity: 10_000, target: 0.5 } },
      },
    });
  });

  it.each([
    ["policy", []],
    ["policy", null],
    ["minNodes", { minNodes: 0 }],
    ["maxNodes", { maxNodes: "many" }],
    ["maxNodes", { maxNodes: null }],
    ["maxNodes", { minNodes: 5, maxNodes: 4 }],
    ["minNodes", { minNodes: 1.5 }],
    ["scaleInDelayMs", { scaleInDelayMs: Number.NaN }],
    ["spare", { spare: 1 }],
    ["__proto__", JSON.parse('{"__proto__": {"minNodes": 3}}')],
    ["signals", { signals: {} }],
    ["signals", { signals: 7 }],
    ["signals.cpu", { signals: { cpu: { target: 0.5 } } }],
    ["signals.rssBytes.capacity", { signals: { rssBytes: { target: 0.5 } } }],
    ["signals.connections.target", { signals: { connections: { target: 70 } } }],
    ["signals.connections", { signals: { connections: 5_000 } }],
  ])("reports an invalid %s", (field, given) => {
    expect(readPolicy(given).problems.map((problem) => problem.split(" ")[0])).toContain(field);
  });

  it("reads numbers and durations as people write them", () => {
    const given = { MinNodes: "2", max_nodes: 6, scaleInDelayMs: "1m30s" };
    expect(readPolicy(given, readDuration)).toMatchObject({
      ...{ problems: [], policy: { minNodes: 2, maxNodes: 6, scaleInDelayMs: 90_000 } },
    });
  });

  it("reports all invalid fields", () => {
    expect(readPolicy({ minNodes: -1, scaleInDelayMs: 0.5 }).problems).toEqual([
      "minNodes must be a whole number from 1 to 1000",
      "scaleInDelayMs must be a whole number from 0 to 3600000",
    ]);
  });
});
