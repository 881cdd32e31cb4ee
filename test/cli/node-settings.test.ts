import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { readApiKeys } from "../../src/cli/fleet/messages.js";
import type { NodeOptions } from "../../src/cli/node/node-options.js";
import { automaticHost } from "../../src/cli/node/platform.js";
import { warnAboutSettings, warnOnPlatform } from "../../src/cli/node/settings-check.js";
import { MemoryLogger } from "../support/channels/node.js";

const defaults: NodeOptions = {
  name: "n1@test",
  engine: "mesh",
  store: "memory",
  prefix: "simurgh",
  peers: [],
  discover: [],
  drainTimeout: 30,
  logLevel: "info",
  logFormat: "text",
};

function warningsOf(options: Partial<NodeOptions>, clientHost = options.host ?? "127.0.0.1"): string[] {
  const logger = new MemoryLogger();
  warnAboutSettings({ ...defaults, ...options }, clientHost, logger);
  return logger.lines.map(({ message, fields }) => `${message}: ${fields.fix}`);
}

beforeEach(() => {
  vi.stubEnv("PORT", "");
  vi.stubEnv("SIMURGH_SECRET", "a-secret-of-the-cluster");
});
afterEach(() => void vi.unstubAllEnvs());

describe("a node warns at its start", () => {
  test.each<[string, Record<string, string>, Partial<NodeOptions>, string]>([
    ["PORT on loopback", { PORT: "8080" }, {}, "--host 0.0.0.0"],
    ["a broker without a secret", { SIMURGH_SECRET: "" }, { engine: "redis" }, "set SIMURGH_SECRET"],
    ["all addresses without a secret", { SIMURGH_SECRET: "" }, { host: "::" }, "set SIMURGH_SECRET"],
    ["a platform without an engine", { DYNO: "web.1" }, { host: "::" }, "SIMURGH_ENGINE=postgres"],
    ["peers beside a broker", {}, { engine: "nats", peers: ["a:1"] }, "have no effect"],
    ["--idle-period without a broker", {}, { idlePeriod: 90 }, "has no effect"],
  ])("about %s", (_name, env, options, warning) => {
    for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value);

    expect(warningsOf(options)).toEqual([expect.stringContaining(warning)]);
  });

  test("about a mesh on loopback, if only the application has set a host", () => {
    expect(warningsOf({ meshPort: 7000 }, "0.0.0.0")).toEqual([expect.stringContaining("--host")]);
  });

  test("about nothing on the machine of a developer", () => {
    vi.stubEnv("SIMURGH_SECRET", "");

    expect(warningsOf({})).toEqual([]);
  });
});

test("up warns on a platform, and only there", () => {
  const logger = new MemoryLogger();
  vi.stubEnv("SIMURGH_SECRET", "");

  warnOnPlatform(logger);
  expect(logger.lines).toEqual([]);

  vi.stubEnv("DYNO", "web.1");
  warnOnPlatform(logger);
  expect(JSON.stringify(logger.lines)).toMatch(/use simurgh node.*set SIMURGH_SECRET/);
});

test("--host auto is all addresses only on a platform", () => {
  expect(automaticHost()).toBe("127.0.0.1");

  vi.stubEnv("K_SERVICE", "chat");
  expect(["::", "0.0.0.0"]).toContain(automaticHost());
});

test.each([
  ["a-key\n", ["a-key"], 0],
  [' ["one","two"]\n', ["one", "two"], 0],
  ["one,two", ["one,two"], 1],
  ['"a-key"', ['"a-key"'], 1],
])("SIMURGH_API_KEYS=%j gives %j, with %i warnings", (value, keys, warnings) => {
  const logger = new MemoryLogger();

  expect(readApiKeys(value, logger)).toEqual(keys);
  expect(logger.at("warn")).toHaveLength(warnings);
});
