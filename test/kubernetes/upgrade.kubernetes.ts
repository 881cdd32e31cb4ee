import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFailed, onTestFinished, test } from "vitest";
import { startCluster } from "../support/kubernetes/cluster.js";
import { lastRelease } from "../support/releases/releases.js";
import { joinBidders } from "./bidders.js";
import { base, createSecrets, during, untilRolledOut } from "./rollouts.js";

test("a rollout from the last release, and back, keeps the rooms and takes every bid", async () => {
  const cluster = await startCluster();
  const { api, kubelet } = cluster;
  onTestFinished(() => cluster.stop());
  onTestFailed(() => {
    for (const { name, log } of kubelet.pods) console.log(`${name}:\n${log}`);
  });

  const oldManifests = join(cluster.folder, "old.yaml");
  const manifests = await api.kubectl("kustomize", base);
  writeFileSync(oldManifests, manifests.replace("image: simurgh-chat:", "image: simurgh-old:"));

  await createSecrets(cluster);
  await api.kubectl("apply", "-f", oldManifests);
  await untilRolledOut(cluster);

  const pod = kubelet.pods.findLast(({ container }) => container?.spec.name === "node");
  const printed = await pod?.container?.exec([
    "node",
    "/srv/app/node_modules/simurgh/dist/cli/main.js",
    "--version",
  ]);
  expect(printed?.output).toContain(lastRelease);

  const quietBids = await (await joinBidders("auction:quiet")).bidInTurn();
  const busy = await joinBidders("auction:busy");

  for (const source of [`--kustomize=${base}`, `--filename=${oldManifests}`]) {
    const { nodes } = await joinBidders("auction:quiet");

    await api.kubectl("apply", source);
    await busy.expectState({ bids: await during(untilRolledOut(cluster), busy.bidInTurn) });

    const later = await joinBidders("auction:quiet");
    expect([...later.nodes].filter((node) => nodes.has(node))).toEqual([]);
    await later.expectState({ bids: quietBids, isSold: true });
  }
  expect(kubelet.failures).toEqual([]);
});
