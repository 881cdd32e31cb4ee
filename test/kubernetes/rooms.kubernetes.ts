import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { type Cluster, startCluster } from "../support/kubernetes/cluster.js";
import { joinBidders } from "./bidders.js";
import { base, createSecrets, during, replicas, untilRolledOut } from "./rollouts.js";

let cluster: Cluster;

const kubectl = (...args: readonly string[]) => cluster.api.kubectl(...args);

const rolledOut = () => untilRolledOut(cluster);

describe("the auction in the manifests for Kubernetes", () => {
  beforeAll(async () => {
    cluster = await startCluster();

    await createSecrets(cluster);
    await kubectl("apply", "-k", base);
  });

  beforeEach(async ({ onTestFailed }) => {
    onTestFailed(async () => {
      for (const { name, log } of cluster.kubelet.pods) console.log(`${name}:\n${log}`);
      console.log(await kubectl("get", "pods,events"));
    });
    await rolledOut();
  });

  afterEach(() => expect(cluster.kubelet.failures).toEqual([]));
  afterAll(() => cluster?.stop());

  test("lets six clients on three pods share one room", async () => {
    const bidders = await joinBidders("auction:shared");
    expect(bidders.nodes.size).toBe(replicas);

    await bidders.expectState({ bids: await bidders.bidInTurn() });
  });

  test("is found by simurgh rooms in a pod", async () => {
    const bidders = await joinBidders("auction:shown");
    await bidders.bidInTurn();

    const pod = cluster.kubelet.pods.findLast(({ container }) => container?.spec.name === "node");
    const result = await pod?.container?.exec([
      "node",
      "/srv/app/node_modules/simurgh/dist/cli/main.js",
      "rooms",
      "show",
      "auction:shown",
    ]);
    expect(result).toMatchObject({ code: 0, output: expect.stringContaining("Fay") });
  });

  test("keeps its rooms in a rollout, and takes every bid meanwhile", async () => {
    const quiet = await joinBidders("auction:quiet");
    const bids = await quiet.bidInTurn();
    const busy = await joinBidders("auction:busy");

    await kubectl("rollout", "restart", "deployment/chat");
    await busy.expectState({ bids: await during(rolledOut(), busy.bidInTurn) });

    const later = await joinBidders("auction:quiet");
    expect([...later.nodes].filter((node) => quiet.nodes.has(node))).toEqual([]);
    await later.expectState({ bids, isSold: true });
  });

  test("keeps a room and its timer when all pods are deleted, also that of the store", async () => {
    const bidders = await joinBidders("auction:deleted");
    const bids = await bidders.bidInTurn();

    await kubectl("delete", "pods", "--all");
    await rolledOut();

    const later = await joinBidders("auction:deleted");
    expect([...later.nodes].filter((node) => bidders.nodes.has(node))).toEqual([]);
    await later.expectState({ bids, isSold: true });
    await bidders.expectState({ bids, isSold: true });
  });

  test.each([
    ["memory", "SIMURGH_STORE=memory"],
    ["another database", "DATABASE_URL=postgresql://simurgh@chat-store:5432/postgres"],
  ])("stalls a rollout to %s, while the old pods serve", async (store, variable) => {
    const topic = `auction:${store}`;
    const bidders = await joinBidders(topic);

    // By default, Kubernetes reports a stalled rollout only after ten minutes.
    await kubectl("patch", "deployment/chat", '--patch={"spec":{"progressDeadlineSeconds":30}}');
    await kubectl("set", "env", "deployment/chat", variable);
    const stalled = expect(rolledOut()).rejects.toThrow("exceeded its progress deadline");
    const bids = await during(stalled, bidders.bidInTurn);

    const later = await joinBidders(topic);
    expect(later.nodes).toEqual(bidders.nodes);
    await later.expectState({ bids });

    const newPod = cluster.kubelet.pods.at(-1);
    expect(newPod?.readiness).toEqual(["failed"]);
    expect(newPod?.log).toContain("no common store");

    await kubectl("rollout", "undo", "deployment/chat");
    await kubectl("wait", "deployment/chat", "--for=condition=Progressing");
    await bidders.expectState({ bids: await during(rolledOut(), bidders.bidInTurn) });
  });
});
