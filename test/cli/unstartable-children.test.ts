import childProcess, { ChildProcess } from "node:child_process";
import { syncBuiltinESMExports } from "node:module";
import { fileURLToPath } from "node:url";
import { afterEach, expect, test } from "vitest";
import { startGuarded } from "../../src/cli/balancer/haproxy/guarded-child.js";
import { FleetNode } from "../../src/cli/fleet/fleet-node.js";

const { spawn: realSpawn } = childProcess;
/** Replaces `spawn` of Node.js in all modules. */
function setSpawn(spawn: () => unknown): void {
  Object.assign(childProcess, { spawn });
  syncBuiltinESMExports();
}
afterEach(() => setSpawn(realSpawn as () => unknown)); // The arguments do not matter here.

/** Failures of `spawn` without enough memory or file descriptors. */
const spawnErrors: [string, () => unknown][] = [
  [
    "ENOMEM",
    () => {
      throw new Error("spawn ENOMEM");
    },
  ],
  [
    "EMFILE",
    () => {
      // Node.js creates no pipes in this case.
      const child = Object.assign(new ChildProcess(), { kill: () => false });
      process.nextTick(() => child.emit("error", new Error("spawn EMFILE")));
      return child;
    },
  ],
];

test.each(spawnErrors)("startGuarded() reports an exit if spawn fails with %s", async (code, spawn) => {
  setSpawn(spawn);
  const child = startGuarded(["haproxy"], () => {});
  expect(await child.exited).toContain(`spawn ${code}`);
  await child.stop();
});

test.each(spawnErrors)("the start of a node fails if spawn fails with %s", async (code, spawn) => {
  setSpawn(spawn);
  const release = { app: fileURLToPath(import.meta.url), folder: "/", env: {}, program: "simurgh" };
  const plan = { name: "n1@test", release, peers: async () => [], args: [], env: {}, startMsMax: 1_000 };
  const nothing = () => {};
  const events = {
    log: nothing,
    changed: nothing,
    out: nothing,
    err: nothing,
    spawned() {},
    exited() {},
    othersServe: () => false,
  };
  await expect(new FleetNode(plan, events).start()).rejects.toThrow(`spawn ${code}`);
});
