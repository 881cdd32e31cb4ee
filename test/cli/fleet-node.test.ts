import { expect, test } from "vitest";
import { FleetNode } from "../../src/cli/fleet/fleet-node.js";
import { fixture } from "../support/program.js";
import { until } from "../support/wait.js";

const program = fixture("silent-node.mjs");

/** A node that has not started. */
function makeNode(folder: string): FleetNode {
  const release = { app: program, folder, env: {}, program };
  const plan = { name: "n1@test", release, peers: async () => [], args: [], env: {}, startMsMax: 10_000 };
  const nothing = () => {};
  return new FleetNode(plan, {
    log: nothing,
    changed: nothing,
    out: nothing,
    err: nothing,
    spawned() {},
    exited() {},
    othersServe: () => false,
  });
}

test("a node starts although the working directory of its command was deleted", async () => {
  const node = makeNode("/deleted");
  await node.start();
  await node.stop();
});

test("a node that does not answer is listed with its last number of clients, so that it is not drained first", async () => {
  const node = makeNode("/");
  await node.start();
  try {
    await until(() => node.report().values, "the node has reported its clients");
    expect(await node.row()).toMatchObject({ connections: 5, ready: false });
  } finally {
    await node.stop();
  }
});
