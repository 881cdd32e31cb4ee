import { dns } from "../../../src/cluster/discovery/dns.js";
import { gossip } from "../../../src/cluster/discovery/gossip.js";
import type { DiscoveryStrategy } from "../../../src/cluster/discovery/strategy.js";
import type { DiscoveryUnderTest } from "../contract/discovery-env.js";
import { systemParts } from "../engines/pubsub-engines.js";
import { DnsServer } from "./dns-server.js";
import { discoveredNode } from "./fake-discovery.js";
import { freeUdpPort, gossipTap } from "./udp.js";

const threeAddresses = ["127.0.0.1:7001", "127.0.0.1:7002", "127.0.0.1:7003"];
const noop = async () => {};

/** Gossip for the contract. The other nodes run in this process. */
export const gossipUnderTest: DiscoveryUnderTest = {
  ...systemParts,
  kind: "gossip",
  missing: { failures: "there are no lookups" },
  createFixture: async () => {
    const port = await freeUdpPort();
    const make = () => gossip({ port, timing: { periodMs: 40, expiryMs: 2_000 } });
    const others = new Map<string, DiscoveryStrategy>();
    const remove = async (address: string) => {
      await others.get(address)?.stop();
      others.delete(address);
    };
    return {
      strategy: make(),
      addresses: threeAddresses,
      setNodes: async (addresses) => {
        for (const address of [...others.keys()]) if (!addresses.includes(address)) await remove(address);
        for (const address of addresses) {
          if (others.has(address)) continue;
          const other = make();
          others.set(address, other);
          await other.start({
            ...systemParts,
            nodeName: `n${discoveredNode(address).address.port}@contract`,
            address: discoveredNode(address).address,
            secrets: ["the secret of the contract"],
            update: () => {},
            failed: () => {},
          });
        }
      },
      fail: noop,
      sendMalformed: async () => {
        const tap = await gossipTap(port);
        for (const size of [0, 1, 27, 28, 60, 1_200, 9_000]) await tap.send(Buffer.alloc(size, 0x53));
      },
      dispose: async () => {
        for (const address of [...others.keys()]) await remove(address);
      },
    };
  },
};

/** DNS discovery for the contract, with a DNS server on loopback. */
export function dnsUnderTest(records: "addresses" | "services"): DiscoveryUnderTest {
  return {
    ...systemParts,
    kind: "dns",
    missing: {},
    createFixture: async () => {
      const server = new DnsServer();
      await server.open();
      const ofServices = records === "services";
      return {
        strategy: dns({
          name: ofServices ? "_mesh._tcp.example.org" : "nodes.example.org",
          ...(ofServices ? {} : { port: 7000 }),
          servers: [server.address],
          timing: { periodMs: 20, queryTimeoutMs: 100 },
        }),
        addresses: ["10.0.0.1:7000", "10.0.0.2:7000", "[fd00::3]:7000"],
        setNodes: async (addresses) => {
          const hosts = addresses.map((address) => discoveredNode(address).address.host);
          const [a, aaaa] = [
            hosts.filter((host) => host.includes(".")),
            hosts.filter((host) => host.includes(":")),
          ];
          server.override = undefined;
          server.replies.clear();
          if (ofServices) {
            const ports = addresses.map((address) => discoveredNode(address).address.port);
            const targets = ports.map((port, index) => `${port} n${index}.example.org`);
            server.replies
              .set("SRV", [...targets, ...targets])
              .set("A", [])
              .set("AAAA", []);
            hosts.forEach((host, index) => {
              server.replies.set(`${host.includes(":") ? "AAAA" : "A"} n${index}.example.org`, [host]);
            });
          } else server.replies.set("A", [...a, ...a]).set("AAAA", aaaa);
        },
        fail: async () => {
          server.override = "SERVFAIL";
        },
        sendMalformed: async () => {
          server.override = "malformed";
        },
        dispose: () => server.close(),
      };
    },
  };
}
