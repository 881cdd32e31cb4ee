import { syncBuiltinESMExports } from "node:module";
import os from "node:os";
import { describe, expect, onTestFinished, test } from "vitest";
import { type DnsOptions, dns } from "../../src/cluster/discovery/dns.js";
import { domainOf, type KubernetesOptions, kubernetes } from "../../src/cluster/discovery/kubernetes.js";
import type { DiscoveryHost, DiscoveryStrategy } from "../../src/cluster/discovery/strategy.js";
import { createEndpoint, mesh } from "../../src/index.js";
import { isWindows } from "../../src/system/windows.js";
import { MemoryLogger } from "../support/channels/node.js";
import { type DnsReply, DnsServer } from "../support/discovery/dns-server.js";
import { startStrategy } from "../support/discovery/strategy.js";
import { FakeClock } from "../support/fake-clock.js";
import { releaseVariants, slowTest } from "../support/rounds.js";
import { until } from "../support/wait.js";

const name = "nodes.example.org";
const service = "_mesh._tcp.example.org";
const timing = { periodMs: 10, queryTimeoutMs: 100 };

async function startServer(replies: Record<string, DnsReply>) {
  const server = new DnsServer();
  await server.open();
  onTestFinished(() => server.close());
  for (const [question, reply] of Object.entries(replies)) server.replies.set(question, reply);
  return server;
}

/** Starts a DNS server with these replies, and a strategy that queries it. */
async function startDns(
  replies: Record<string, DnsReply>,
  options: Partial<DnsOptions> = {},
  host: Partial<DiscoveryHost> = {},
) {
  const server = await startServer(replies);
  const port = options.name === service ? {} : { port: 7000 };
  const started = await startStrategy(
    dns({ name, ...port, servers: [server.address], timing, ...options }),
    host,
  );
  return { server, ...started };
}

describe("dns with a port", () => {
  test.each([
    ["finds the IPv4 and IPv6 addresses of the name", "10.0.0.1", ["[::1]:7000", "[fd00::1]:7000"]],
    ["finds only the IPv4 addresses if this node has both, but listens on IPv4", "127.0.0.1", []],
  ])("%s", async (_, own, further) => {
    const replies = { [`A ${name}`]: [own, "10.0.0.2", own], [`AAAA ${name}`]: ["::1", "fd00::1"] };
    const { untilFinds, server } = await startDns(replies);
    await untilFinds(`${own}:7000`, "10.0.0.2:7000", ...further);
    expect(new Set(server.questions)).toEqual(new Set([`A ${name}`, `AAAA ${name}`]));
  });

  test("finds the nodes also if the process may not list its network interfaces", async () => {
    const { networkInterfaces } = os;
    const set = (list: typeof networkInterfaces) => {
      os.networkInterfaces = list;
      syncBuiltinESMExports();
    };
    onTestFinished(() => set(networkInterfaces));
    set(() => {
      throw new Error("uv_interface_addresses returned Unknown system error 97");
    });
    const { untilFinds } = await startDns({ A: ["10.0.0.1"], AAAA: [] });
    await untilFinds("10.0.0.1:7000");
  });

  test("names --host :: if the network has only IPv6, but this node listens on IPv4", async () => {
    const { untilFinds, logger } = await startDns({ A: [], AAAA: ["fd00::1", "fd00::2"] });

    await untilFinds("[fd00::1]:7000", "[fd00::2]:7000");

    expect(JSON.stringify(logger.lines)).toContain("--host ::");
  });

  test("repeats the query over TCP when the answer is truncated", async () => {
    const many = Array.from({ length: 120 }, (_, i) => `10.0.1.${i}`);
    const { untilFinds, server } = await startDns({ A: { truncated: many }, AAAA: [] });
    await untilFinds(...many.map((host) => `${host}:7000`));
    expect(server.questions).toContain(`tcp A ${name}`);
  });

  test("finds no nodes when the name has no records", async () => {
    const { untilFinds, stat, logger } = await startDns({ A: [], AAAA: [] });
    await untilFinds();
    expect([stat("names_missing"), logger.lines]).toEqual([0, []]);
  });

  test("finds no nodes when the name does not exist, and logs it once", async () => {
    const { untilReports, updates, failures, stat, logger } = await startDns({});
    await untilReports(5);
    expect([updates.flat(), failures]).toEqual([[], []]);
    expect(stat("names_missing")).toBeGreaterThanOrEqual(5);
    expect(logger.lines.map(({ message }) => message)).toEqual(["dns name does not exist"]);
  });
});

describe("dns that leads to no other node", () => {
  test.each([
    ["only this node", ["127.0.0.1"], "needs a record for each"],
    ["the virtual address of a service in Docker Swarm", ["10.0.9.2"], `tasks.${name}`],
  ])("logs it with the fix: %s", async (_what, addresses, fix) => {
    const { untilReports, logger } = await startDns({ A: addresses, AAAA: [] });
    await untilReports(12);
    const lines = logger.lines.filter(({ message }) => message === "dns has found no other node");
    expect(lines.map(({ fields }) => fields.fix)).toEqual([expect.stringContaining(fix)]);
  });

  test("logs nothing if there are several addresses", async () => {
    const { untilReports, logger } = await startDns({ A: ["10.0.0.1", "10.0.0.2"], AAAA: [] });
    await untilReports(12);
    expect(logger.lines).toEqual([]);
  });
});

describe("a failed dns query", () => {
  test.each<[DnsReply, string]>([
    ["SERVFAIL", "SERVFAIL"],
    ["REFUSED", "REFUSED"],
    ["FORMERR", "FORMERR"],
    ["malformed", "nodes.example.org"],
    ["silence", "ETIMEOUT"],
  ])("with %j is reported as a failure until the server recovers", async (reply, reason) => {
    const { server, untilFinds, updates, failures, stat } = await startDns({ A: ["10.0.0.1"], AAAA: [] });
    await untilFinds("10.0.0.1:7000");
    server.override = reply;
    await until(() => failures.length > 0, "a lookup fails");
    expect(failures[0]).toContain(reason);
    expect(updates).not.toContainEqual([]);
    expect(stat("queries_failed")).toBeGreaterThan(0);
    server.override = undefined;
    server.replies.set("A", ["10.0.0.2"]);
    await untilFinds("10.0.0.2:7000");
  });

  test("is repeated at the next server of the list", async () => {
    const stopped = await startServer({});
    const { address } = stopped;
    const { failures, untilReports, strategy } = await startDns({}, { servers: [address] });
    await stopped.close().catch(() => {});
    stopped.close = async () => {};
    await untilReports(2);
    // On Windows, the resolver may not learn that the port is closed.
    expect(failures.at(-1)).toMatch(isWindows ? /ECONNREFUSED|ETIMEOUT/ : /ECONNREFUSED/);
    await strategy.stop();
    const { address: running } = await startServer({ A: ["10.0.0.1"], AAAA: [] });
    const servers = [address, running];
    const { untilFinds } = await startStrategy(dns({ name, port: 7000, timing, servers }));
    await untilFinds("10.0.0.1:7000");
  });

  test("for one address family does not affect the other, and is logged once", async () => {
    const { untilFinds, untilReports, failures, logger } = await startDns({
      A: ["10.0.0.1"],
      AAAA: "SERVFAIL",
    });
    await untilFinds("10.0.0.1:7000");
    await untilReports(3);
    expect(failures).toEqual([]);
    expect(logger.lines.map(({ level, message }) => [level, message])).toEqual([
      ["warn", "dns query failed"],
    ]);
  });

  test("for one address family is a failure if the other has no records", async () => {
    const { untilReports, updates, failures } = await startDns({ A: [], AAAA: "SERVFAIL" });
    await untilReports(2);
    expect([updates, failures[0]]).toEqual([[], expect.stringContaining("queryAaaa")]);
  });
});

describe("a dns query that is never answered", () => {
  const many = Array.from({ length: 40 }, (_, i) => `${7001 + i} n${i}.example.org`);
  const found = (host: string) => many.map((_, i) => `${host}:${7001 + i}`);

  test.each<[string, string, Record<string, DnsReply>, string[]]>([
    ["AAAA", name, { A: ["10.0.0.1"], AAAA: "silence" }, ["10.0.0.1:7000"]],
    ["A", name, { A: "silence", AAAA: ["fd00::1"] }, ["[fd00::1]:7000"]],
    ["AAAA of all SRV targets", service, { SRV: many, A: ["10.0.0.1"], AAAA: "silence" }, found("10.0.0.1")],
    ["A of all SRV targets", service, { SRV: many, A: "silence", AAAA: ["fd00::1"] }, found("[fd00::1]")],
    [
      "both of the first SRV target",
      service,
      {
        SRV: many,
        A: ["10.0.0.1"],
        AAAA: [],
        "A n0.example.org": "silence",
        "AAAA n0.example.org": "silence",
      },
      found("10.0.0.1").slice(1),
    ],
  ])("doesn't hold back the other answers: %s", async (_, name, replies, addresses) => {
    const clock = new FakeClock();
    const { untilFinds } = await startDns(replies, { name, timing: { queryTimeoutMs: 60_000 } }, { clock });

    // The answers arrive after this, as from the second server of a list.
    await clock.advance(3_000);

    await untilFinds(...addresses);
  });

  slowTest("doesn't let a node start without the nodes of its A records", async () => {
    const startEndpoint = async (discover: DiscoveryStrategy[]) => {
      const pubsub = mesh({
        secret: "the secret of both nodes",
        listen: { host: "127.0.0.1", port: 0 },
        discover,
      });
      const endpoint = createEndpoint({ sockets: {}, pubsub, logger: new MemoryLogger() });
      onTestFinished(() => endpoint.stop());
      await endpoint.listen({ host: "127.0.0.1", port: 0 });
      return pubsub;
    };
    const port = (await startEndpoint([])).address?.port ?? 0;
    // As in a typical resolv.conf, there are several servers. Each is asked twice before a query fails.
    const replies = { A: ["127.0.0.1"], AAAA: "silence" } as const;
    const servers = await Promise.all([1, 2, 3].map(async () => (await startServer(replies)).address));

    const second = await startEndpoint([dns({ name, port, servers })]);

    expect(second.nodes()).toHaveLength(1);
  });
});

describe.each(["SERVFAIL", "REFUSED", ...releaseVariants("silence" as const)] as const)(
  "a dns query that begins to fail with %j",
  (reply) => {
    const ofName = { A: ["10.0.0.1"], AAAA: ["fd00::2"] };
    const ofService = {
      SRV: ["7000 n1.example.org", "7000 n2.example.org"],
      "A n1.example.org": ["10.0.0.1"],
      "AAAA n2.example.org": ["fd00::2"],
    };
    const both = ["10.0.0.1:7000", "[fd00::2]:7000"];

    test.each<[string, string, Record<string, DnsReply>]>([
      ["A", name, ofName],
      ["AAAA", name, ofName],
      ["SRV", service, ofService],
      ["A n1.example.org", service, ofService],
      ["AAAA n2.example.org", service, ofService],
    ])("keeps its nodes until it's answered again: %s", async (question, name, replies) => {
      const { server, untilFinds, updates, stat } = await startDns(replies, { name });
      await untilFinds(...both);

      server.replies.set(question, reply);
      await until(() => stat("queries_failed") > 0, "the query fails");
      expect(updates.at(-1)).toEqual(both);

      server.replies.set(question, []);
      await until(() => updates.at(-1)?.length !== 2, "the nodes of the query are gone");
    });
  },
);

describe("dns without a port", () => {
  test("finds the addresses and ports of the SRV targets", async () => {
    const { untilFinds } = await startDns(
      {
        [`SRV ${service}`]: ["7001 n1.example.org", "7002 n2.example.org", "7001 n1.example.org"],
        "A n1.example.org": ["10.0.0.1"],
        "AAAA n1.example.org": ["fd00::1"],
        "AAAA n2.example.org": ["fd00::2"],
      },
      { name: service },
    );
    await untilFinds("10.0.0.1:7001", "[fd00::2]:7002");
  });

  test("ignores records without a target or a port", async () => {
    const { untilFinds } = await startDns(
      { SRV: ["7001 .", "0 n1.example.org", "7002 n2.example.org"], A: ["10.0.0.2"], AAAA: [] },
      { name: service },
    );
    await untilFinds("10.0.0.2:7002");
  });

  test("finds the other targets when the query for one fails", async () => {
    const { untilFinds, failures } = await startDns(
      {
        SRV: ["7001 n1.example.org", "7002 n2.example.org"],
        "A n1.example.org": "SERVFAIL",
        "A n2.example.org": ["10.0.0.2"],
        AAAA: [],
      },
      { name: service },
    );
    await untilFinds("10.0.0.2:7002");
    expect(failures).toEqual([]);
  });

  test("finds the addresses of many targets", async () => {
    const targets = Array.from({ length: 400 }, (_, i) => `${7001 + i} n${i}.example.org`);
    const { untilReports, updates } = await startDns(
      { SRV: { truncated: targets }, A: ["10.0.0.1"], AAAA: [] },
      { name: service, timing: { periodMs: 10, queryTimeoutMs: 1_000 } },
    );
    await untilReports(1);
    expect(updates[0]).toHaveLength(400);
  });
});

test.each<[Partial<DnsOptions>, string]>([
  [{ name: "" }, "not a domain name"],
  [{ name: "10.0.0.1" }, "not a domain name"],
  [{ name: "a b.example.org" }, "not a domain name"],
  [{ name: `${"a".repeat(64)}.org` }, "not a domain name"],
  [{ port: 0 }, "port"],
  [{ port: Number.NaN }, "port"],
  [{ servers: [] }, "servers"],
  [{ servers: ["ns.example.org"] }, "IP address"],
  [{ servers: ["[::1"] }, "IP address"],
  [{ timing: { periodMs: 0 } }, "periodMs"],
])("dns with %j throws discovery_config_invalid", (options, message) => {
  expect(() => dns({ name, port: 7000, ...options })).toThrow(
    expect.objectContaining({
      code: "discovery_config_invalid",
      message: expect.stringContaining(message),
    }),
  );
});

test.each<[Partial<KubernetesOptions>, string]>([
  [{ service: "Chat!" }, "service must be a Kubernetes name"],
  [{ port: 0 }, "port"],
  [{ port: "" }, "port"],
  [{ namespace: "a/b" }, "namespace"],
])("kubernetes with %j throws discovery_config_invalid", (options, message) => {
  expect(() => kubernetes({ service: "chat", port: 7000, ...options })).toThrow(
    expect.objectContaining({
      code: "discovery_config_invalid",
      message: expect.stringContaining(message),
    }),
  );
});

const resolvConf = `nameserver 10.96.0.10
search chat.svc.cluster.local svc.cluster.local cluster.local
options ndots:5
`;

test("kubernetes finds the domain of the services in the pod's resolv.conf", () => {
  expect(domainOf(resolvConf)).toBe("chat.svc.cluster.local");
  expect(domainOf(resolvConf, "birds")).toBe("birds.svc.cluster.local");
  expect(() => domainOf("search example.org")).toThrow("not in a Kubernetes pod");
});
