import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Command } from "commander";
import { afterEach, describe, expect, it, vi } from "vitest";
import { appPath } from "../../src/cli/fleet/release.js";
import { addServerOptions, fleetNodeName, loadPolicy, readHost, wholeNumber } from "../../src/cli/options.js";

afterEach(() => vi.unstubAllEnvs());

/** The options of a server command as they are understood. */
function optionsOf(...args: string[]): Record<string, unknown> {
  const quiet = { writeErr: () => {}, writeOut: () => {} };
  const command = addServerOptions(new Command().exitOverride().configureOutput(quiet));
  return command.parse(args, { from: "user" }).opts();
}

describe("the options of a server", () => {
  it.each([
    [["--drain-timeout", "30s"], { drainTimeout: 30 }],
    [["--drain-timeout", "1m30s"], { drainTimeout: 90 }],
    [["--drain-timeout", "45"], { drainTimeout: 45 }],
    [["--log-level", "INFO"], { logLevel: "info" }],
    [["--engine", "Redis"], { engine: "redis" }],
    [["--port", " 4001 "], { port: 4_001 }],
    [["--port", "localhost:4001"], { port: 4_001 }],
    [["--port", "http://localhost:4001/"], { port: 4_001 }],
    [["--port", ":4001"], { port: 4_001 }],
  ])("accept %j", (args, expected) => {
    expect(optionsOf(...args)).toMatchObject(expected);
  });

  it.each([
    [["--port", "10.000"], "use only digits, as in 10000"],
    [["--port", "example.com:4001"], "a whole number from 0 to 65535"],
    [["--port", ""], "a whole number"],
    [["--drain-timeout", "1:30"], "each with the unit d, h, m, s or ms"],
    [["--engine", "kafka"], "mesh, nats, postgres, redis"],
  ])("refuse %j with the reason", (args, reason) => {
    expect(() => optionsOf(...args)).toThrow(reason);
  });

  it.each([
    ["", 4_000],
    [" 4000 ", 4_000],
    ["4002", 4_002],
  ])("read the environment variable PORT=%j", (text, port) => {
    vi.stubEnv("PORT", text);
    expect(optionsOf()).toMatchObject({ port });
  });
});

describe("an argument of a command", () => {
  it("can be the short name of a node", () => {
    expect(["n1", " N2 ", "n1@10.0.0.1"].map(fleetNodeName)).toEqual([
      ...["n1@127.0.0.1", "n2@127.0.0.1", "n1@10.0.0.1"],
    ]);
  });

  it("can be a host, without a port", () => {
    expect(["0.0.0.0", "[::1]", "::1", " localhost"].map(readHost)).toEqual([
      ...["0.0.0.0", "::1", "::1", "localhost"],
    ]);
    expect(() => readHost("http://localhost:4001")).toThrow("--host localhost --port 4001");
    expect(() => readHost("")).toThrow("an address or a name");
  });

  it("can be a number of nodes, but not a difference", () => {
    expect(wholeNumber(1, 64)("6")).toBe(6);
    expect(() => wholeNumber(1, 64)("+2")).toThrow("a whole number from 1 to 64");
  });

  it("cannot be a folder instead of an application", () => {
    expect(() => appPath({ app: ".", folder: tmpdir() })).toThrow("is a folder; pass the module inside it");
  });
});

describe("a policy file", () => {
  const bounds = { minNodes: 2, maxNodes: 6 };

  /** Loads a file with this text. */
  async function load(text: string, encoding: BufferEncoding = "utf8") {
    const folder = await mkdtemp(join(tmpdir(), "policy-"));
    try {
      const file = join(folder, "policy.JSON");
      await writeFile(file, text, encoding);
      return await loadPolicy(file, bounds);
    } finally {
      await rm(folder, { recursive: true });
    }
  }

  it("can be UTF-16, with comments and numbers as texts", async () => {
    const text = '\uFEFF{\r\n  // at night\r\n  "ScaleInDelayMs": "2m",\r\n}';
    expect(await load(text, "utf16le")).toMatchObject({ ...bounds, scaleInDelayMs: 120_000 });
  });

  it.each([
    ["invalid JSON", "{", "cannot read"],
    ["a cut-off end", '{ "scaleInDelayMs": 25', "line 1: expected JSON"],
    ["a field named __proto__", '{ "__proto__": { "scaleInDelayMs": 1 } }', "__proto__ is unknown"],
    ["an unclear duration", '{ "scaleInDelayMs": "1,5m" }', "use plain numbers"],
    ["an unknown field", '{ "speed": 1 }', "speed is unknown; use one of"],
    ["a number out of range", '{ "scaleInDelayMs": -1 }', "scaleInDelayMs must be a whole number from 0"],
  ])("is refused with %s", async (_what, text, reason) => {
    const message = expect.stringContaining(reason);
    await expect(load(text)).rejects.toMatchObject({ code: "scale_config_invalid", message });
  });
});
