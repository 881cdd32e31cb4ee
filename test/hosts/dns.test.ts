import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { HostCluster, seconds } from "../support/hosts/host-cluster.js";
import { HostNetwork } from "../support/hosts/host-network.js";
import { Load } from "../support/hosts/load.js";
import { NameServer } from "../support/hosts/name-server.js";
import { fixture, type Program, startProgram } from "../support/program.js";
import { requireHosts, requireServer } from "../support/servers.js";
import { until } from "../support/wait.js";

const dnsmasq = requireServer("dnsmasq");
const hosts = await requireHosts();
const five = [1, 2, 3, 4, 5];
const meshPort = 7_000;

/** The latency of each link in one direction. */
const delayMs = 40;
/** The share of packets that are lost on arrival at each host. */
const loss = 0.03;

describe.skipIf(hosts.missing || dnsmasq.missing)(
  "five nodes with DNS discovery by SRV records and slow links",
  () => {
    let cluster: HostCluster;
    let server: NameServer | undefined;
    let relay: Program | undefined;
    beforeAll(async () => {
      cluster = new HostCluster(await HostNetwork.open(5), `SRV records, latency of ${delayMs} ms`);
      const { hub } = cluster.network;
      // The records point to the relay, which has a port for each host and one for DNS.
      const ports = five.map(
        (n) => `tcp:${hub.address}:${meshPort + n}=${cluster.network.host(n).address}:${meshPort}`,
      );
      const routes = [...ports, `udp:${hub.address}:5353=${hub.address}:53`];
      relay = startProgram(
        ...HostNetwork.within(hub, process.execPath, [
          fixture("delay-relay.mjs"),
          String(delayMs),
          ...routes,
        ]),
      );
      const services = five.map((n) => `_mesh._tcp.mesh.test,hub.mesh.test,${meshPort + n}`);
      server = await NameServer.start(dnsmasq.path, hub, [`${hub.address} hub.mesh.test`], services);
      await relay.line("ready");
    });
    afterAll(async () => {
      relay?.child.kill("SIGKILL");
      await relay?.ended;
      await server?.kill();
      await cluster?.close();
    });

    test("are linked within 3 s", async () => {
      cluster.chronicle.chapter("five nodes start");
      const name = `dns:_mesh._tcp.mesh.test@${cluster.network.hub.address}:5353`;
      for (const n of five) {
        cluster.start(cluster.network.host(n), ["--discover", name, "--mesh-port", String(meshPort)]);
      }
      await cluster.untilWhole(cluster.all, 40_000);
      const tookMs = cluster.lastUp(cluster.all, Math.max(...cluster.all.map(({ beganMs }) => beganMs)));
      const discovery = `SRV records and a latency of ${delayMs} ms`;
      cluster.chronicle.figure(`five nodes are linked with ${discovery}`, seconds(tookMs));
      expect(tookMs).toBeLessThan(3_000);
    });

    test("receive each message once and in order with lost packets and without DNS", async () => {
      cluster.chronicle.chapter(`${loss * 100} % of all packets are lost, and the DNS server stops`);
      const load = new Load("load:far");
      await load.join(cluster.all);
      expect(await load.trip()).toBeGreaterThanOrEqual(delayMs);
      const lossMs = cluster.chronicle.act("drops packets, kills the DNS server");
      await cluster.network.lose(
        loss,
        cluster.all.map(({ host }) => host),
      );
      await server?.kill();
      load.begin(10);
      await until(
        () => cluster.all.every((node) => node.since(lossMs, "discovery fails").length === 1),
        "all nodes report the DNS failure",
        30_000,
      );
      await load.more(100);
      await load.end();
      load.close();
      expect(load.faults(() => 1)).toEqual([]);
      expect(cluster.lines(cluster.all, lossMs, "mesh node")).toEqual([]);
      await cluster.untilWhole(cluster.all);
      const received = load.clients.reduce((sum, client) => sum + client.received.length, 0);
      cluster.chronicle.figure(
        `messages received with ${loss * 100} % of the packets lost; lost or duplicate messages`,
        `${received}; none`,
      );
      cluster.chronicle.figure("the DNS server stops", "one log line, no node is lost");
    });
  },
);
