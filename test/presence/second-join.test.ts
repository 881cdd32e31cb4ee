import { expect, it } from "vitest";
import { presence } from "../../src/presence/presence.js";
import type { FakeClient } from "../support/channels/node.js";
import { PresenceCluster } from "../support/presence/presence-nodes.js";

type Diff = [null, null, topic: string, event: string, { joins: object; leaves: object }];

async function diffsOf(client: FakeClient): Promise<string[]> {
  const diffs = (await client.received()) as Diff[];
  return diffs.map(([, , , , { joins, leaves }]) => `+${Object.keys(joins)} -${Object.keys(leaves)}`);
}

it("a second join is a leave and a join: two diffs on its node, and one with both on the others", async () => {
  const cluster = new PresenceCluster(presence());
  const [n1, n2] = [await cluster.start("n1@test"), await cluster.start("n2@test")];
  const [ann, near, far] = [await n1.connect(), await n1.connect(), await n2.connect()];
  await ann.join("p:1", "1", { who: "ann" });
  await cluster.pass(25);
  for (const watcher of [near, far]) await watcher.join("p:1");
  await cluster.pass(25);
  for (const watcher of [near, far]) await watcher.received();

  await ann.join("p:1", "2", { who: "ann" });
  await cluster.pass(25);

  expect(await diffsOf(near)).toEqual(["+ -ann", "+ann -"]);
  expect(await diffsOf(far)).toEqual(["+ann -ann"]);
  expect(cluster.keys("p:1")).toEqual(["ann", "ann"]);
});
