import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { HostCluster, seconds } from "../support/hosts/host-cluster.js";
import { HostNetwork } from "../support/hosts/host-network.js";
import type { HostNode } from "../support/hosts/host-node.js";
import { Load } from "../support/hosts/load.js";
import { requireHosts } from "../support/servers.js";
import { until } from "../support/wait.js";

const hosts = await requireHosts();

describe.skipIf(hosts.missing)("three hosts with a list of peers", () => {
  let cluster: HostCluster;
  let nodes: [HostNode, HostNode, HostNode];

  const start = (n: number): HostNode => {
    const { network } = cluster;
    const peers = [1, 2, 3].map((other) => `${network.host(other).address}:7000`);
    return cluster.start(network.host(n), [
      "--name",
      `n${n}`,
      "--mesh-port",
      "7000",
      "--peers",
      peers.join(),
    ]);
  };

  beforeAll(async () => {
    cluster = new HostCluster(await HostNetwork.open(3), "uneven faults");
    nodes = [start(1), start(2), start(3)];
    await cluster.untilWhole(nodes, 40_000);
  });
  afterAll(() => cluster?.close());

  test("deliver all kept messages while two of them cannot reach each other", async () => {
    cluster.chronicle.chapter("h1 and h2 reach only h3");
    const [first, second] = nodes;
    const load = new Load("kept:room");
    await load.join(nodes);
    load.begin(50);
    await load.more(5);
    const cutMs = cluster.chronicle.act("drops packets between h1 and h2");
    await cluster.network.part([first.host], [second.host]);
    await cluster.untilLost([first], [second], cutMs);
    await cluster.untilWhole(nodes);
    cluster.chronicle.figure(
      "two nodes are linked through a third one",
      seconds(cluster.lastUp(nodes, cutMs)),
    );
    expect(cluster.lastUp(nodes, cutMs)).toBeLessThan(8_000);
    expect(await Promise.all(nodes.map((node) => node.isReady()))).toEqual([true, true, true]);
    await load.more(20);
    const unkept = new Load("load:room");
    await unkept.join(nodes);
    unkept.begin(2);
    await unkept.more(20);
    await cluster.network.heal();
    const direct = () => first.events.some(({ text }) => /mesh link replaced/.test(text));
    await until(direct, "the nodes are linked directly", 20_000);
    await load.more(5);
    await load.end();
    load.close();
    expect(load.faults(() => 1)).toEqual([]);
    await unkept.end();
    unkept.close();
    expect(
      unkept.faults(() => 1),
      "messages without history, since the third node passes them on",
    ).toEqual([]);
  });

  test("serve clients when only one of them is left, also after its restart", async () => {
    cluster.chronicle.chapter("h2 and h3 disappear");
    const [last, ...others] = nodes;
    const goneMs = cluster.chronicle.act("disconnects h2 and h3");
    for (const { host } of others) await cluster.network.plug(host, false);
    await cluster.untilLost([last], others, goneMs);
    await until(async () => !(await last.isReady()), "h1 may be cut off", 10_000);
    await last.kill();
    const restarted = start(1);
    await restarted.name();
    await until(() => restarted.isReady(), "the last node is ready", 20_000);
    cluster.chronicle.figure("a last node that restarts is ready", seconds(Date.now() - restarted.beganMs));
    const alone = new Load("kept:alone");
    await alone.join([restarted]);
    await alone.end();
    alone.close();
  });
});
