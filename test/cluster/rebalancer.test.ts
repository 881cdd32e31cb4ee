import { describe, expect, it } from "vitest";
import { Dashboard } from "../../src/dashboard/dashboard.js";
import { EndpointCore, type EndpointCoreOptions } from "../../src/endpoint/endpoint.js";
import { channel, socket } from "../../src/index.js";
import type { FleetOptions } from "../../src/options/option-groups.js";
import type { AnyEvents } from "../support/channels/any-events.js";
import { type FakeClient, MemoryLogger, openClient, turn } from "../support/channels/node.js";
import { FakeCluster } from "../support/engines/fake-cluster.js";
import { FakeClock } from "../support/fake-clock.js";

const users = socket();
const room = channel<AnyEvents>()
  .join(() => {})
  .on("ping", () => ({}));
const sockets = {
  "/socket": { socket: users.channel("room:*", room), websocket: { timeoutMs: 10_000_000 } },
};

/** Nodes with a shared network and clock, and their clients. */
class Nodes {
  readonly clock = new FakeClock();
  readonly lan = new FakeCluster(this.clock, { latencyMs: 0 });
  readonly logger = new MemoryLogger();
  /** Event loop utilization of each node. */
  readonly busy = new Map<string, number>();

  async start(name: string, fleet: FleetOptions, more: Partial<EndpointCoreOptions> = {}) {
    const core = this.make(name, fleet, more);
    await core.start();
    return core;
  }

  make(name: string, fleet: FleetOptions, more: Partial<EndpointCoreOptions> = {}): EndpointCore {
    const processLoad = { eventLoop: () => this.busy.get(name) ?? 0, rssBytes: () => 1 };
    const random = { fraction: () => 0.5, bytes: (length: number) => new Uint8Array(length) };
    return new EndpointCore({
      name,
      host: undefined,
      sockets,
      adapter: this.lan.createAdapter(),
      drain: { noticeMs: 60_000 },
      fleet: { ...fleet, processLoad },
      signerFor: undefined,
      clock: this.clock,
      random,
      logger: this.logger,
      ...more,
    });
  }

  advance(byMs: number): Promise<void> {
    return this.clock.advance(byMs, turn);
  }
}

async function connect(core: EndpointCore | undefined, count: number): Promise<FakeClient[]> {
  const clients: FakeClient[] = [];
  for (let one = 0; one < count; one++) {
    clients.push(await openClient(core?.mounts[0]));
  }
  return clients;
}

const closed = (clients: readonly FakeClient[]) => clients.filter(({ sink }) => sink.closing !== undefined);

describe("a node with more connections than the mean", () => {
  it("closes the surplus with 1012, a few each second, and stops at the mean", async () => {
    const nodes = new Nodes();
    const first = await nodes.start("n1", { rebalance: true });
    const clients = await connect(first, 40);
    const second = await nodes.start("n2", { rebalance: true });
    const counts: number[] = [];
    for (let second = 0; second < 40; second++) {
      await nodes.advance(1_000);
      counts.push(closed(clients).length);
    }
    const from = counts.findIndex((count) => count > 0);
    expect(from, "not before the fleet was stable for 10 s").toBeGreaterThanOrEqual(10);
    expect(counts.slice(from, from + 2)).toEqual([3, 6]);
    expect(counts.at(-1), "closed clients did not reconnect, so the mean is lower").toBeGreaterThanOrEqual(
      20,
    );
    expect(closed(clients)[0]?.sink.closing).toEqual({ code: 1012, reason: "rebalancing" });
    expect(first.counters.rebalanced_connections_total).toBe(counts.at(-1));
    expect(second.counters.rebalanced_connections_total).toBe(0);
    expect(nodes.logger.at("info")).toContain("rebalancing started");
  });

  it("stops when the clients have reconnected to the other nodes", async () => {
    const nodes = new Nodes();
    const first = await nodes.start("n1", { rebalance: true });
    const clients = await connect(first, 40);
    const second = await nodes.start("n2", { rebalance: true });
    let moved = 0;
    for (let second_ = 0; second_ < 40; second_++) {
      await nodes.advance(1_000);
      const closedCount = closed(clients).length;
      await connect(second, closedCount - moved);
      moved = closedCount;
    }
    expect([moved, first.counters.connections, second.counters.connections]).toEqual([20, 20, 20]);
    expect(second.counters.rebalanced_connections_total, "no connection is moved back").toBe(0);
  });

  it.each([
    ["is within the tolerance", [109, 91, 100]],
    ["is a single connection", [3, 1, 2]],
  ])("keeps its connections if the difference %s", async (_what, counts) => {
    const nodes = new Nodes();
    const clients: FakeClient[] = [];
    for (const [at, count] of counts.entries()) {
      clients.push(...(await connect(await nodes.start(`n${at}`, { rebalance: true }), count)));
    }
    await nodes.advance(30_000);
    expect(closed(clients)).toEqual([]);
  });

  it("does not count open pages of the dashboard", async () => {
    const nodes = new Nodes();
    const first = nodes.make("n1", { rebalance: true });
    const token = "token-of-at-least-20-bytes";
    new Dashboard(first, token);
    await first.start();
    const protocol = `base64url.bearer.phx.${Buffer.from(token).toString("base64url")}`;
    const open = () => openClient(first.mounts.at(-1), { headers: { "sec-websocket-protocol": protocol } });
    const pages = await Promise.all(Array.from({ length: 8 }, open));
    await nodes.start("n2", {});
    await nodes.advance(30_000);
    expect(closed(pages)).toEqual([]);
  });

  it("closes at most 200 connections in a second", async () => {
    const nodes = new Nodes();
    const clients = await connect(await nodes.start("n1", { rebalance: true }), 3_400);
    await nodes.start("n2", {});
    while (closed(clients).length === 0) await nodes.advance(1_000);
    expect(closed(clients)).toHaveLength(200);
  });

  it("closes each connection above the mean once if its client reconnects to the emptiest node", async () => {
    const nodes = new Nodes();
    const cores: EndpointCore[] = [];
    for (const name of ["n1", "n2", "n3", "n4"]) cores.push(await nodes.start(name, { rebalance: true }));
    const clients = [...(await connect(cores[0], 50)), ...(await connect(cores[1], 30))];
    const countOf = (core: EndpointCore | undefined) => core?.counters.connections ?? 0;
    for (let second = 0, moved = 0; second < 60; second++) {
      await nodes.advance(1_000);
      for (; moved < closed(clients).length; moved++) {
        const [emptiest] = cores.toSorted((a, b) => countOf(a) - countOf(b));
        clients.push(...(await connect(emptiest, 1)));
      }
    }
    expect(closed(clients)).toHaveLength(40);
    expect(cores.map(countOf)).toEqual([20, 20, 20, 20]);
  });

  it("considers only nodes behind the same load balancer", async () => {
    const nodes = new Nodes();
    const start = async (name: string, balancer: string | undefined) => {
      const core = nodes.make(name, { rebalance: true });
      if (balancer !== undefined) core.behind({ name: balancer });
      await core.start();
      return core;
    };
    const first = await start("n1", "one");
    const clients = await connect(first, 40);
    await start("n2", "two");
    await start("n3", undefined);
    await nodes.advance(30_000);
    expect(closed(clients)).toEqual([]);
    await start("n4", "one");
    await nodes.advance(30_000);
    expect(closed(clients).length).toBeGreaterThanOrEqual(20);
  });

  it("does not start rebalancing while many clients connect to all nodes", async () => {
    const nodes = new Nodes();
    const cores = [
      await nodes.start("n1", { rebalance: true }),
      await nodes.start("n2", { rebalance: true }),
    ];
    await nodes.advance(6_000);
    const clients: FakeClient[] = [];
    for (let step = 0; step < 40; step++) {
      for (const core of cores) clients.push(...(await connect(core, 3)));
      await nodes.advance(100);
    }
    await nodes.advance(10_000);
    expect(closed(clients)).toEqual([]);
  });

  it("does not start rebalancing while the clients of all nodes disconnect", async () => {
    const nodes = new Nodes();
    const first = await nodes.start("n1", { rebalance: true });
    const second = await nodes.start("n2", { rebalance: true });
    const [staying, leaving] = [await connect(first, 40), await connect(second, 40)];
    await nodes.advance(30_000);
    for (const client of leaving) client.hangUp();
    await nodes.advance(2_000);
    expect(closed(staying)).toEqual([]);
    for (const client of staying) client.hangUp();
    await nodes.advance(30_000);
    expect(nodes.logger.at("info")).not.toContain("rebalancing started");
  });

  it("closes connections without channels first, then the longest-idle ones", async () => {
    const nodes = new Nodes();
    const first = await nodes.start("n1", { rebalance: true });
    const clients = await connect(first, 8);
    for (const client of clients.slice(0, 7)) await client.join("room:1");
    await nodes.advance(10);
    for (const client of clients.slice(0, 3)) client.send(["1", "2", "room:1", "ping", {}]);
    await nodes.start("n2", { rebalance: true });
    while (closed(clients).length === 0) await nodes.advance(1_000);
    expect(closed(clients), "the connection without a channel").toEqual([clients[7]]);
    while (closed(clients).length < 4) await nodes.advance(1_000);
    expect(closed(clients).every((client) => clients.indexOf(client) >= 3)).toBe(true);
  });

  it("closes connections that were opened since a node was lost last, because they may be its clients", async () => {
    const nodes = new Nodes();
    const first = await nodes.start("n1", { rebalance: true });
    const lost = await nodes.start("n2", { rebalance: true });
    const clients = await connect(first, 4);
    for (const client of clients) await client.join("room:1");
    await nodes.advance(2_000);
    await lost.stop();
    clients.push(...(await connect(first, 4)));
    for (const client of clients.slice(4)) await client.join("room:1");
    await nodes.advance(2_000);
    for (const client of clients.slice(0, 4)) client.send(["1", "2", "room:1", "ping", {}]);
    await nodes.start("n2", { rebalance: true });
    while (closed(clients).length < 4) await nodes.advance(1_000);
    expect(new Set(closed(clients))).toEqual(new Set(clients.slice(0, 4)));
  });

  it("restarts its wait time after a node joins or leaves", async () => {
    const nodes = new Nodes();
    const first = await nodes.start("n1", { rebalance: true });
    const clients = await connect(first, 40);
    await nodes.start("n2", {});
    await nodes.advance(9_000);
    await nodes.start("n3", {});
    await nodes.advance(10_000);
    expect(closed(clients)).toEqual([]);
    nodes.lan.crash("n3");
    await nodes.advance(10_000);
    expect(closed(clients)).toEqual([]);
    await nodes.advance(10_000);
    expect(closed(clients).length).toBeGreaterThan(0);
  });

  it("is rebalanced after a call of `rebalance` before its start, unless the option is false", async () => {
    const nodes = new Nodes();
    const first = nodes.make("n1", {});
    const excluded = nodes.make("n2", { rebalance: false });
    for (const core of [first, excluded]) {
      core.rebalance();
      await core.start();
    }
    const clients = await connect(first, 40);
    const kept = await connect(excluded, 40);
    await nodes.start("n3", {});
    await nodes.advance(45_000);
    expect([closed(clients).length > 0, closed(kept).length]).toEqual([true, 0]);
    expect(() => first.rebalance()).toThrow(/rebalance failed: the endpoint is ready/);
  });

  it("waits while another node drains, because its clients will reconnect", async () => {
    const nodes = new Nodes();
    const first = await nodes.start("n1", { rebalance: true });
    const clients = await connect(first, 40);
    await nodes.start("n2", {});
    const leaving = await nodes.start("n3", {});
    void leaving.drain();
    await nodes.advance(20_000);
    expect(closed(clients)).toEqual([]);
    leaving.cancelDrain();
    await nodes.advance(20_000);
    expect(closed(clients).length).toBeGreaterThan(0);
  });

  it.each(["n1", "n2"])("waits while the event loop of %s is busy", async (name) => {
    const nodes = new Nodes();
    nodes.busy.set(name, 0.9);
    const first = await nodes.start("n1", { rebalance: true });
    const clients = await connect(first, 40);
    await nodes.start("n2", {});
    await nodes.advance(30_000);
    expect(closed(clients)).toEqual([]);
    nodes.busy.clear();
    await nodes.advance(20_000);
    expect(closed(clients).length).toBeGreaterThan(0);
  });

  it("stops if the closed clients reconnect to it, until the ready nodes change", async () => {
    const nodes = new Nodes();
    const first = await nodes.start("n1", { rebalance: true });
    const clients = await connect(first, 40);
    await nodes.start("n2", {});
    const pass = async (seconds: number) => {
      for (let second = 0; second < seconds; second++) {
        const before = closed(clients).length;
        await nodes.advance(1_000);
        clients.push(...(await connect(first, closed(clients).length - before)));
      }
      return closed(clients).length;
    };
    const moved = await pass(60);
    expect(moved).toBeGreaterThan(0);
    expect(moved, "twice the surplus, and the last step").toBeLessThanOrEqual(43);
    expect(nodes.logger.at("warn")).toEqual(["rebalancing stopped: closed clients reconnected to this node"]);
    await nodes.start("n3", {});
    expect(await pass(20)).toBeGreaterThan(moved);
  });

  it.each([
    { method: "round robin", closesMax: 30, warnings: 2 },
    { method: "least connections", closesMax: 102, warnings: 0 },
  ])("behind $method closes at most $closesMax of 300 clients for a third node", async (expected) => {
    const nodes = new Nodes();
    const cores = [
      await nodes.start("n1", { rebalance: true }),
      await nodes.start("n2", { rebalance: true }),
    ];
    const clients = [...(await connect(cores[0], 150)), ...(await connect(cores[1], 150))];
    cores.push(await nodes.start("n3", { rebalance: true }));

    const emptiest = () => cores.toSorted((a, b) => a.counters.connections - b.counters.connections)[0];
    let returned = 0;
    for (let second = 0; second < 90; second++) {
      await nodes.advance(1_000);
      for (; returned < closed(clients).length; returned++)
        clients.push(
          ...(await connect(expected.method === "round robin" ? cores[returned % 3] : emptiest(), 1)),
        );
    }

    expect(returned).toBeGreaterThan(0);
    expect(returned).toBeLessThanOrEqual(expected.closesMax);
    const fixes = nodes.logger.lines.filter(({ level }) => level === "warn").map(({ fields }) => fields.fix);
    expect(fixes).toEqual(Array(expected.warnings).fill(expect.stringContaining("not round robin")));
  });

  it("does not rebalance while it drains, or if rebalancing is off", async () => {
    const nodes = new Nodes();
    const first = await nodes.start("n1", { rebalance: true });
    const other = await nodes.start("n2", {});
    const clients = [...(await connect(first, 40)), ...(await connect(other, 1))];
    await nodes.start("n3", {});
    void first.drain();
    await nodes.advance(30_000);
    expect(closed(clients)).toEqual([]);
  });
});
