import { Command } from "commander";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { addDeploy, addDrain, addNodes, addScale } from "../../src/cli/commands/fleet.js";
import { addNode } from "../../src/cli/commands/node.js";
import { addUp } from "../../src/cli/commands/up.js";
import { freePort } from "../support/http.js";

// A command that is not rejected cannot reach another fleet.
beforeEach(async () => {
  vi.stubEnv("PORT", String(await freePort()));
  vi.stubEnv("SIMURGH_SECRET", "");
});
afterEach(() => vi.unstubAllEnvs());

/** Runs a command line that is expected to be rejected before the command does anything. */
function run(args: readonly string[]): Promise<unknown> {
  const program = new Command("simurgh").exitOverride().configureOutput({ writeErr: () => {} });
  for (const add of [addDeploy, addDrain, addNode, addNodes, addScale, addUp]) add(program);
  return program.parseAsync(args, { from: "user" });
}

describe("the command line is rejected with the reason", () => {
  it.each([
    ["up --nodes none", "--nodes"],
    ["up --nodes 0", "from 1 to 64"],
    ["up --port 70000", "from 0 to 65535"],
    ["up --balancer nginx", "Allowed choices are auto, embedded, haproxy"],
    ["up --engine rabbit", "Allowed choices are mesh, nats, postgres, redis"],
    ["up --no-such-option", "unknown option '--no-such-option'"],
    ["up one.js two.js", "too many arguments"],
    ["up --autoscale 6..2", "MIN..MAX"],
    ["up --autoscale 0..2", "MIN..MAX"],
    ["up --policy p.json", "--policy needs --autoscale MIN..MAX"],
    ["up --autoscale 2..4 --nodes 5", "--nodes must be within --autoscale"],
    ["node --name ä", "the name of a node"],
    ["node --peers n1", "name@host:port"],
    ["node --discover carrier-pigeon", "It must begin with one of"],
    ["drain", "missing required argument 'name'"],
    ["drain ä", "the name of a node"],
    ["drain n1 --timeout soon", "a time from 0"],
    ["deploy --settle -1", "a time from 0"],
    ["scale many", "a whole number"],
    ["scale 0", "a whole number from 1 to 64"],
  ])("%s", async (line, reason) => {
    await expect(run(line.split(" "))).rejects.toThrow(reason);
  });

  it.each([
    ["--discover", "gossip:"],
    ["--peers", "n1@127.0.0.1:"],
    ["--mesh-port", ""],
  ])("node %s without a secret", async (option, address) => {
    const line = ["node", option, `${address}${await freePort()}`];
    await expect(run(line)).rejects.toThrow("need the secret of the cluster in SIMURGH_SECRET");
  });

  it("if PORT is invalid", async () => {
    vi.stubEnv("PORT", "http");
    await expect(run(["nodes"])).rejects.toThrow("from env 'PORT' is invalid");
  });
});
