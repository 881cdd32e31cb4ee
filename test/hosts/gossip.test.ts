import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { HostCluster, seconds } from "../support/hosts/host-cluster.js";
import { HostNetwork } from "../support/hosts/host-network.js";
import type { HostNode } from "../support/hosts/host-node.js";
import { Load } from "../support/hosts/load.js";
import { requireHosts } from "../support/servers.js";
import { until } from "../support/wait.js";

/** The duration of a partition. It must be longer than the time to detect one. */
const partitionMs = Number(process.env.SIMURGH_PARTITION_S ?? 4) * 1_000;
const meshPort = 7_000;
const gossip = ["--discover", "gossip", "--mesh-port", String(meshPort)];
const hosts = await requireHosts();

describe.skipIf(hosts.missing)("a mesh of five hosts with gossip", () => {
  let cluster: HostCluster;
  let nodes: HostNode[] = [];
  const node = (n: number): HostNode => {
    const found = nodes.find(({ host }) => host.label === `h${n}`);
    if (found === undefined) throw new Error(`no node runs on h${n}`);
    return found;
  };
  const others = (...gone: readonly HostNode[]) => nodes.filter((one) => !gone.includes(one));
  const start = (n: number) => {
    const started = cluster.start(cluster.network.host(n), gossip);
    nodes.push(started);
    return started;
  };
  const hostsOf = (some: readonly HostNode[]) => some.map(({ host }) => host);

  beforeAll(async () => {
    cluster = new HostCluster(await HostNetwork.open(8), "gossip");
  });
  afterAll(() => cluster?.close());

  test("links all nodes within 3 s", async () => {
    cluster.chronicle.chapter("five nodes start");
    for (let n = 1; n <= 5; n++) start(n);
    await cluster.untilWhole(nodes, 40_000);
    const lastMs = Math.max(...nodes.map(({ beganMs }) => beganMs));
    const tookMs = cluster.lastUp(nodes, lastMs);
    cluster.chronicle.figure("five nodes are linked", seconds(tookMs));
    expect(tookMs).toBeLessThan(3_000);
  });

  test("links a sixth node under load, and loses or duplicates no message between the other nodes", async () => {
    cluster.chronicle.chapter("a sixth node joins under load");
    const load = new Load("load:sixth");
    await load.join(nodes);
    const five = [...load.clients];
    load.begin(10);
    await load.more(50);
    const sixth = start(6);
    await cluster.untilWhole(nodes, 40_000);
    const tookMs = cluster.lastUp(nodes, sixth.beganMs);
    cluster.chronicle.figure("a sixth node joins under load", seconds(tookMs));
    expect(tookMs).toBeLessThan(3_000);
    await load.join([sixth]);
    load.clients.at(-1)?.begin(10);
    await load.more(50);
    await load.end();
    load.close();
    const faults = load.faults((receiver, publisher) =>
      five.includes(receiver) ? 1 : (receiver.from(publisher.name)[0] ?? 0),
    );
    expect(faults).toEqual([]);
    const received = load.clients.reduce((sum, client) => sum + client.received.length, 0);
    cluster.chronicle.figure("messages received meanwhile, lost or duplicate", `${received}, none`);
  });

  test("removes two killed nodes from all other nodes within 3 s", async () => {
    cluster.chronicle.chapter("kill -9 of two nodes");
    const killed = [node(5), node(6)];
    const rest = others(...killed);
    const killedMs = cluster.chronicle.act("kills h5 and h6");
    for (const one of killed) one.signal("SIGKILL");
    const tookMs = await cluster.untilLost(rest, killed, killedMs);
    nodes = rest;
    await cluster.untilWhole(nodes);
    cluster.chronicle.figure("two killed nodes are detected by all others", seconds(tookMs));
    expect(tookMs).toBeLessThan(3_000);
    const back = start(5);
    await cluster.untilWhole(nodes, 40_000);
    cluster.chronicle.figure(
      "a node that replaces a killed one is linked",
      seconds(cluster.lastUp(nodes, back.beganMs)),
    );
  });

  test("closes a link that fails in one direction, keeps all others, and restores it within 5 s", async () => {
    cluster.chronicle.chapter("nothing of h1 arrives at h2");
    const cutMs = cluster.chronicle.act("cuts h1 -> h2; h2 -> h1 stays");
    await cluster.network.cut([node(1).host], [node(2).host]);
    const ends = [
      await cluster.untilLost([node(2)], [node(1)], cutMs),
      await cluster.untilLost([node(1)], [node(2)], cutMs),
    ];
    cluster.chronicle.figure(
      "a failure in one direction is detected by the receiver, by the sender",
      ends.map(seconds).join(", "),
    );
    expect(Math.max(...ends)).toBeLessThan(5_000);
    const affected = others(node(1), node(2)).flatMap((one) => one.since(cutMs, "mesh node lost"));
    expect(affected).toEqual([]);
    await heal("a failure in one direction");
  });

  test(
    "detects a partition on both sides, and recovers within 5 s without a restart",
    async () => {
      cluster.chronicle.chapter("h1 h2 | h3 h4 h5");
      const left = [node(1), node(2)];
      const right = others(...left);
      const cutMs = Date.now();
      await cluster.network.part(hostsOf(left), hostsOf(right));
      cluster.chronicle.act("drops packets in both directions");
      const tookMs = Math.max(
        await cluster.untilLost(left, right, cutMs),
        await cluster.untilLost(right, left, cutMs),
      );
      cluster.chronicle.figure("a partition is detected by all", seconds(tookMs));
      await cluster.untilWhole(left);
      await cluster.untilWhole(right);
      await until(() => Date.now() - cutMs >= partitionMs, "the partition has lasted", partitionMs + 5_000);
      await heal(`a partition of ${partitionMs / 1_000} s`);
    },
    partitionMs + 60_000,
  );

  test("detects a disconnected host on both sides, and links it within 5 s after it is connected", async () => {
    cluster.chronicle.chapter("h5 is disconnected");
    const alone = node(5);
    const rest = others(alone);
    const disconnectedMs = cluster.chronicle.act("disconnects h5");
    await cluster.network.plug(alone.host, false);
    const tookMs = Math.max(
      await cluster.untilLost(rest, [alone], disconnectedMs),
      await cluster.untilLost([alone], rest, disconnectedMs),
    );
    cluster.chronicle.figure("a disconnected host is detected by all", seconds(tookMs));
    await heal("a disconnected host", () => cluster.network.plug(alone.host, true));
  });

  test("removes a suspended node, and links it again when it continues", async () => {
    cluster.chronicle.chapter("SIGSTOP of h4");
    const suspended = node(4);
    const suspendedMs = cluster.chronicle.act("suspends h4");
    suspended.signal("SIGSTOP");
    const tookMs = await cluster.untilLost(others(suspended), [suspended], suspendedMs);
    cluster.chronicle.figure("a suspended node is detected by all", seconds(tookMs));
    await cluster.untilWhole(others(suspended));
    const continuedMs = Date.now();
    await heal("a suspended node", async () => suspended.signal("SIGCONT"));
    const lost = suspended
      .since(continuedMs, "mesh node lost")
      .filter(({ text }) => /reason=silent/.test(text));
    expect(lost).toEqual([]);
  });

  test("refuses a node with another secret, and logs it once on each node", async () => {
    // Not on h6, where the others may still look for the node that was killed.
    cluster.chronicle.chapter("h8 has another secret");
    const beganMs = Date.now();
    const address = `${node(1).host.address}:${meshPort}`;
    const other = cluster.start(
      cluster.network.host(8),
      [...gossip, "--peers", address],
      "another secret, long enough",
    );
    await until(
      async () => {
        const [first, ...rest] = await Promise.all(nodes.map((one) => one.view()));
        const refused = rest.every(({ stats }) => (stats.discovery_gossip_packets_refused ?? 0) > 1);
        return refused && (first?.stats.refused_secret ?? 0) > 1;
      },
      "h8 has tried twice",
      40_000,
    );
    expect(cluster.lines(nodes, beganMs, "mesh link refused")).toEqual([
      expect.stringMatching(
        /^h1: .*remote=10\.77\.0\.8.* reason="the secret is wrong or missing" refused_by="this node"/,
      ),
    ]);
    expect(cluster.lines(nodes, beganMs, "gossip packet refused")).toEqual(
      nodes.map(({ label }) =>
        expect.stringMatching(new RegExp(`^${label}: .*from=10\\.77\\.0\\.8 reason=`)),
      ),
    );
    expect(cluster.lines(nodes, beganMs, "mesh node")).toEqual([]);
    await other.kill();
    await cluster.untilWhole(nodes);
  });

  test("refuses a second node with the same name, and logs it once on each node", async () => {
    cluster.chronicle.chapter("h7 has the name of the node on h2");
    const beganMs = Date.now();
    const name = await node(2).name();
    const duplicate = cluster.start(cluster.network.host(7), [...gossip, "--name", name]);
    await until(
      async () => {
        const views = await Promise.all(nodes.map((one) => one.view()));
        return views.every(({ stats }) => (stats.refused_duplicate_name ?? 0) > 1);
      },
      "all nodes have refused the node twice",
      40_000,
    );
    expect(cluster.lines(nodes, beganMs, "mesh link refused")).toEqual(
      nodes.map(({ label }) =>
        expect.stringMatching(`^${label}: .* node=${name} reason="another running node has the same name"`),
      ),
    );
    expect(cluster.lines(nodes, beganMs, "mesh node")).toEqual([]);
    await duplicate.kill();
    await cluster.untilWhole(nodes);
    await checkDelivery("duplicate");
  });

  test("removes a node that stops, and does not dial it again", async () => {
    cluster.chronicle.chapter("SIGTERM of h5");
    const stopping = node(5);
    const rest = others(stopping);
    const address = `${stopping.host.address}:${meshPort}`;
    const peersKnown = async () =>
      (await Promise.all(rest.map((one) => one.view()))).map(({ stats }) => stats.peers_known ?? 0);
    const before = await peersKnown();
    const stoppedMs = cluster.chronicle.act("stops h5");
    stopping.signal("SIGTERM");
    const tookMs = await cluster.untilLost(rest, [stopping], stoppedMs);
    expect(await stopping.program.ended).toEqual({ code: 0, signal: null });
    nodes = rest;
    await cluster.untilWhole(nodes);
    cluster.chronicle.figure("a stopped node is removed by all", seconds(tookMs));
    await until(
      async () => {
        const known = await peersKnown();
        return known.every((count, i) => count < (before[i] ?? 0));
      },
      "all nodes have removed the peer",
      20_000,
    );
    expect(cluster.lines(rest, stoppedMs, "mesh node lost")).toEqual([]);
    expect(cluster.lines(rest, stoppedMs, `mesh peer unreachable remote=${address}`)).toEqual([]);
  });

  async function heal(what: string, repair = () => cluster.network.heal()): Promise<void> {
    const healedMs = cluster.chronicle.act("heals");
    await repair();
    await cluster.untilDirect(nodes);
    const tookMs = cluster.lastUp(nodes, healedMs);
    cluster.chronicle.figure(`${what} heals`, seconds(tookMs));
    expect(tookMs).toBeLessThan(5_000);
    await checkDelivery(what);
  }

  /** Checks that each message arrives once. Two links between the same nodes would duplicate messages. */
  async function checkDelivery(topic: string): Promise<void> {
    const load = new Load(`load:${topic}`);
    await load.join(nodes);
    await load.end();
    load.close();
    expect(load.faults(() => 1)).toEqual([]);
  }
});
