import { describe, expect, it } from "vitest";
import { refusals } from "../../src/adapters/mesh/handshake.js";
import type { Address } from "../../src/cluster/network.js";
import { type MeshNode, startCluster, startNode, untilMeshed } from "../support/engines/mesh-node.js";
import { systemParts } from "../support/engines/pubsub-engines.js";
import { speedUpTime } from "../support/fast-time.js";
import { freePort } from "../support/http.js";
import { Relay } from "../support/relay.js";
import { slowTest } from "../support/rounds.js";
import { until } from "../support/wait.js";

const quick = { backoffBaseMs: 5, backoffMaxMs: 50 };
/** Silent peers are detected within 0.3 s. */
const fast = { ...quick, heartbeatPeriodMs: 50, heartbeatTimeoutMs: 250 };

const downs = (node: MeshNode) => node.events.filter(({ type }) => type === "node_down");
const ups = (node: MeshNode) => node.events.filter(({ type }) => type === "node_up");

describe("nodes that dial each other at the same time", () => {
  it("keep one link without losing, repeating or reordering messages", async () => {
    for (let round = 0; round < 40; round++) {
      const a = await startNode("a", { timing: quick });
      const b = await startNode("b", { timing: quick });
      await Promise.all([a.mesh.subscribe("room:1"), b.mesh.subscribe("room:1")]);
      a.mesh.connect(b.address);
      b.mesh.connect(a.address);
      // Both publish from the start. After `node_up` no message may be missing.
      let published = 0;
      await until(() => {
        a.say("room:1", `${published}`);
        b.say("room:1", `${published}`);
        published += 1;
        return a.mesh.nodes().length === 1 && b.mesh.nodes().length === 1;
      }, "the nodes are linked");
      for (let i = 0; i < 50; i++, published++) {
        a.say("room:1", `${published}`);
        b.say("room:1", `${published}`);
      }
      await until(() => a.texts("room:1").at(-1) === `${published - 1}`, "a receives the last message");
      await until(() => b.texts("room:1").at(-1) === `${published - 1}`, "b receives the last message");
      for (const node of [a, b]) {
        const numbers = node.texts("room:1").map(Number);
        const first = numbers[0] ?? 0;
        expect(numbers).toEqual(Array.from({ length: published - first }, (_, i) => first + i));
        expect(numbers.length).toBeGreaterThanOrEqual(50);
        expect(ups(node)).toHaveLength(1);
        expect(downs(node)).toHaveLength(0);
        expect(node.stat("links_open")).toBe(1);
      }
      await until(
        () => a.stat("handshakes_open") + b.stat("handshakes_open") === 0,
        "the second connection is closed",
      );
      await Promise.all([a.mesh.stop(), b.mesh.stop()]);
    }
  });

  it("form a full mesh of six nodes", async () => {
    const names = ["f", "d", "a", "c", "b", "e"];
    const nodes = await Promise.all(names.map((name) => startNode(name, { timing: quick })));
    for (const node of nodes) for (const other of nodes) node.mesh.connect(other.address);
    await untilMeshed(nodes);
    for (const node of nodes) {
      expect(ups(node)).toHaveLength(5);
      expect(downs(node)).toHaveLength(0);
      await until(
        () => node.mesh.peers().filter(({ state }) => state === "linked").length === 5,
        "all peers are linked",
      );
      expect(node.mesh.peers().filter(({ state }) => state === "self")).toMatchObject([
        { address: node.address },
      ]);
    }
  });
});

describe("a node with the name of a running node", () => {
  it("is refused and logged on both sides, and the first one stays linked", async () => {
    const [a, b] = await startCluster(["a", "b"], { timing: quick });
    const duplicate = await startNode("b", { timing: quick, peers: [a?.address ?? ""] });
    await until(() => (a?.stat("refused_duplicate_name") ?? 0) >= 3, "the link is refused three times");
    expect(duplicate.mesh.nodes()).toEqual([]);
    expect(a?.mesh.nodes()).toEqual(["b"]);
    expect(a && downs(a)).toEqual([]);
    const fields = { node: "b", reason: refusals.duplicate_name, refused_by: "this node" };
    expect(a?.warnings()).toMatchObject([{ message: "mesh link refused", fields }]);
    expect(duplicate.warnings()).toMatchObject([
      {
        message: "mesh link refused",
        fields: { reason: refusals.duplicate_name, refused_by: "the peer" },
      },
    ]);
    expect(b?.warnings()).toEqual([]);
  });

  it("is refused in both directions, whatever the order of the names", async () => {
    for (const [first, second] of [
      ["a", "m"],
      ["z", "m"],
    ] as const) {
      const other = await startNode(first, { timing: quick });
      const holder = await startNode(second, { timing: quick, peers: [other.address] });
      await untilMeshed([other, holder]);
      const duplicate = await startNode(second, { timing: quick });
      other.mesh.connect(duplicate.address);
      await until(() => other.stat("refused_duplicate_name") > 0, "the dialled duplicate is refused");
      duplicate.mesh.connect(other.address);
      await until(() => duplicate.stat("refused_duplicate_name") > 1, "the dialling duplicate is refused");
      expect(other.mesh.nodes()).toEqual([second]);
      expect(downs(other)).toEqual([]);
    }
  });

  it("is refused by the running node itself", async () => {
    const a = await startNode("a", { timing: quick });
    const duplicate = await startNode("a", { timing: quick, peers: [a.address] });
    await until(() => a.warnings(refusals.duplicate_name).length > 0, "the link is refused");
    await until(
      () => duplicate.warnings(refusals.duplicate_name).length > 0,
      "the duplicate logs the refusal",
    );
  });

  it("is linked after the running node has stopped", async () => {
    const [a, b] = await startCluster(["a", "b"], { timing: quick });
    const duplicate = await startNode("b", { timing: quick, peers: [a?.address ?? ""] });
    await until(() => duplicate.stat("refused_duplicate_name") > 0, "the link is refused");
    await b?.mesh.stop();
    await until(() => duplicate.mesh.nodes().length === 1, "the duplicate is linked");
  });
});

describe("a wrong wall clock", () => {
  it("does not affect links, messages or restarts", async () => {
    const hourMs = 3_600_000;
    let [offsetMs, jumpMs] = [-hourMs, 0];
    const offsetClock = { ...systemParts.clock, now: () => systemParts.clock.now() + offsetMs };
    const jumpingClock = { ...systemParts.clock, now: () => systemParts.clock.now() + jumpMs };
    const timing = { ...quick, heartbeatPeriodMs: 20, heartbeatTimeoutMs: 2_000 };
    const a = await startNode("a", { timing });
    const b = await startNode("b", { timing, peers: [a.address] }, offsetClock);
    const c = await startNode("c", { timing, peers: [a.address, b.address] }, jumpingClock);
    await untilMeshed([a, b, c]);
    for (jumpMs of [hourMs, -hourMs, 0]) {
      const before = c.stat("heartbeats_in");
      await until(() => c.stat("heartbeats_in") > before + 10, "ten more heartbeats arrive");
    }
    // The clock of the restarted node is an hour behind the previous one.
    await b.mesh.stop();
    offsetMs -= hourMs;
    await b.restart();
    b.mesh.connect(c.address);
    await untilMeshed([a, b, c]);
    await a.mesh.subscribe("room:1");
    b.say("room:1", "hello");
    await until(() => a.texts("room:1").length === 1, "the message arrives");
    expect([a, b, c].flatMap((node) => [...node.warnings(), node.stat("links_lost")])).toEqual([0, 0, 0]);
  });
});

describe("a broken link", () => {
  it("is replaced before the heartbeat timeout if the node restarts", async () => {
    const a = await startNode("a", { timing: { ...quick, heartbeatPeriodMs: 100, heartbeatTimeoutMs: 600 } });
    const relay = await Relay.start(a.address);
    const b = await startNode("b", { timing: fast, peers: [relay.address] });
    await untilMeshed([a, b]);
    relay.silence();
    const restarted = await startNode("b", { timing: quick, peers: [a.address] });
    await untilMeshed([a, restarted]);
    expect(a.events).toMatchObject([
      { type: "node_up", node: "b" },
      { type: "node_down", node: "b", reason: "silent" },
      { type: "node_up", node: "b" },
    ]);
    await restarted.mesh.subscribe("room:1");
    a.say("room:1", "second hello");
    await until(() => restarted.texts("room:1").length === 1, "the restarted node receives the message");
    expect(b.texts("room:1")).toEqual([]);
  });

  it("is opened again each time", async () => {
    const b = await startNode("b");
    const relay = await Relay.start(b.address);
    const a = await startNode("a", { timing: quick, peers: [relay.address] });
    await untilMeshed([a, b]);
    for (let i = 1; i <= 5; i++) {
      relay.cut();
      await until(() => downs(a).length === i && downs(b).length === i, "both nodes close the link");
      await untilMeshed([a, b]);
    }
    expect(a.warnings().filter(({ message }) => message === "mesh node lost")).toHaveLength(5);
  });
});

describe("a silent peer", () => {
  it("is disconnected by both sides, and linked again when it answers", async () => {
    const b = await startNode("b", { timing: fast });
    const relay = await Relay.start(b.address);
    const a = await startNode("a", {
      timing: { ...fast, dialTimeoutMs: 100, handshakeTimeoutMs: 200 },
      peers: [relay.address],
    });
    await untilMeshed([a, b]);
    relay.silence();
    await until(
      () => a.mesh.nodes().length === 0 && b.mesh.nodes().length === 0,
      "both nodes close the link",
    );
    expect(downs(a)).toEqual([{ type: "node_down", node: "b", reason: "silent" }]);
    expect(a.stat("links_silent")).toBe(1);
    relay.heal();
    await untilMeshed([a, b]);
  });

  slowTest("is disconnected within 3 s by default when its health port is silent, too", async () => {
    let loopSilentMs: number | undefined = 0;
    const health = { port: 1, ask: async () => loopSilentMs };
    const b = await startNode("b", {}, undefined, health);
    const relay = await Relay.start(b.address);
    const a = await startNode("a", { peers: [relay.address] }, undefined, health);
    await untilMeshed([a, b]);
    relay.silence();
    loopSilentMs = undefined;
    await until(
      () => a.mesh.nodes().length === 0 && b.mesh.nodes().length === 0,
      "both nodes close the link",
      3_000,
    );
  });

  it("stays linked for longer if a firewall blocks its health port", async () => {
    const health = { port: 1, ask: async () => undefined };
    const b = await startNode("b", { timing: fast }, undefined, health);
    const relay = await Relay.start(b.address);
    const a = await startNode("a", { timing: fast, peers: [relay.address] }, undefined, health);
    await untilMeshed([a, b]);
    const silentMs = performance.now();
    relay.silence();
    await until(() => downs(a).length === 1 && downs(b).length === 1, "both nodes close the link");
    expect(performance.now() - silentMs).toBeGreaterThan(4 * fast.heartbeatTimeoutMs);
  });

  it("stays linked while its health port reports a busy event loop", async () => {
    speedUpTime(3);
    const asked: Address[] = [];
    /** The health ports report that the event loops were blocked for this time. */
    let loopSilentMs: number | undefined = 1_000;
    const health = {
      port: 4_001,
      ask: async (address: Address) => {
        asked.push(address);
        return loopSilentMs;
      },
    };
    const b = await startNode("b", { timing: fast }, undefined, health);
    const relay = await Relay.start(b.address);
    const a = await startNode("a", { timing: fast, peers: [relay.address] }, undefined, health);
    await untilMeshed([a, b]);
    relay.silence();
    await until(() => asked.length > 40, "more than 40 health checks, much longer than the timeout");
    expect(asked[0]).toEqual({ host: "127.0.0.1", port: 4_001 });
    expect([...downs(a), ...downs(b)]).toEqual([]);
    loopSilentMs = undefined;
    await until(() => downs(a).length === 1 && downs(b).length === 1, "both nodes close the link");
    relay.heal();
    await untilMeshed([a, b]);
    // The peer is not blocked, but its heartbeats do not arrive: the connection is dead.
    loopSilentMs = 0;
    relay.silence();
    await until(() => downs(a).length === 2 && downs(b).length === 2, "both nodes close the link again");
  });
});

describe("a node that stops", () => {
  it("is not dialled for redialAfterLeaveMs, unless connect is called again", async () => {
    const b = await startNode("b", { timing: quick });
    const { address } = b;
    const a = await startNode("a", { timing: { ...quick, redialAfterLeaveMs: 600_000 } });
    a.mesh.connect(address);
    await untilMeshed([a, b]);
    await b.mesh.stop();
    await until(() => a.mesh.nodes().length === 0, "the peer has left");
    expect(downs(a)).toEqual([{ type: "node_down", node: "b", reason: "left" }]);
    expect(a.mesh.peers()).toMatchObject([{ address, node: "b", state: "waiting" }]);
    expect(a.warnings()).toEqual([]);
    const port = Number(address.split(":")[1]);
    const restarted = await startNode("b", { timing: quick, listen: { port } });
    const dials = a.stat("dials");
    // Many times the longest backoff.
    const c = await startNode("c", { timing: quick, peers: [`127.0.0.1:${await freePort()}`] });
    await until(() => c.stat("dials") > 20, "another node retries twenty times");
    expect(a.stat("dials")).toBe(dials);
    a.mesh.connect(address);
    await untilMeshed([a, restarted]);
  });

  it("is linked again when it dials", async () => {
    const a = await startNode("a", { timing: quick });
    const b = await startNode("b", { timing: quick, peers: [a.address] });
    a.mesh.connect(b.address);
    await untilMeshed([a, b]);
    const port = Number(b.address.split(":")[1]);
    await b.mesh.stop();
    const restarted = await startNode("b", { timing: quick, listen: { port }, peers: [a.address] });
    await untilMeshed([a, restarted]);
    await until(() => a.mesh.peers()[0]?.state === "linked", "the peer is listed as linked");
  });

  it("is dialled at once when it has returned to another node", async () => {
    const timing = { ...quick, redialAfterLeaveMs: 600_000 };
    const a = await startNode("a", { timing });
    const b = await startNode("b", { timing, peers: [a.address] });
    const c = await startNode("c", { timing, peers: [a.address, b.address] });
    await untilMeshed([a, b, c]);
    const port = Number(b.address.split(":")[1]);
    await b.mesh.stop();
    await until(() => [a, c].every(({ mesh }) => mesh.nodes().length === 1), "the peer has left");

    // It does not know the address of c.
    const restarted = await startNode("b", { timing, listen: { port }, peers: [a.address] });
    await untilMeshed([a, restarted, c]);
  });

  it("is dialled again after redialAfterLeaveMs", async () => {
    const b = await startNode("b", { timing: quick });
    const port = Number(b.address.split(":")[1]);
    const a = await startNode("a", { timing: { ...quick, redialAfterLeaveMs: 200 }, peers: [b.address] });
    await untilMeshed([a, b]);
    await b.mesh.stop();
    await until(() => a.mesh.nodes().length === 0, "the peer has left");
    const restarted = await startNode("b", { timing: quick, listen: { port } });
    await untilMeshed([a, restarted]);
  });

  it("sends its queued messages first", async () => {
    const [a, b] = await startCluster(["a", "b"]);
    await b?.mesh.subscribe("room:1");
    for (let i = 0; i < 2_000; i++) a?.say("room:1", `${i} ${"x".repeat(500)}`);
    await a?.mesh.stop();
    await until(() => b?.texts("room:1").length === 2_000, "all messages arrive");
  });
});

describe("the peers of a node", () => {
  it("can be changed at run time with connect and disconnect", async () => {
    const [a, b] = [await startNode("a", { timing: quick }), await startNode("b", { timing: quick })];
    a.mesh.connect(`b@${b.address}`);
    b.mesh.connect(a.address);
    await untilMeshed([a, b]);
    a.mesh.disconnect("b");
    await until(() => a.mesh.nodes().length + b.mesh.nodes().length === 0, "the link is closed");
    expect(a.mesh.peers()).toEqual([]);
    b.mesh.connect(a.address);
    await untilMeshed([a, b]);
  });

  it("can have Erlang-style names, with a host in any case", async () => {
    const a = await startNode("n1@127.0.0.1", { timing: quick });
    const b = await startNode("n2@LocalHost", { timing: quick });
    const byHost = b.address.replace("127.0.0.1", "localhost");
    const c = await startNode("c", { timing: quick, peers: [`n1@${a.address}`, `n2@${byHost}`] });
    await until(() => c.mesh.nodes().length === 2, "both nodes are linked");
  });

  it("are refused, and logged once, if the node at the address has another name", async () => {
    const a = await startNode("a", { timing: quick });
    const b = await startNode("b", { timing: quick, peers: [`x@${a.address}`] });
    await until(() => b.stat("refused_name_unexpected") >= 3, "the link is refused three times");
    expect(b.mesh.nodes()).toEqual([]);
    expect(b.warnings(refusals.name_unexpected)).toHaveLength(1);
  });

  it("are refused above linksMax", async () => {
    const a = await startNode("a", { timing: quick, limits: { linksMax: 2 } });
    const others = await Promise.all(
      ["b", "c", "d"].map((name) => startNode(name, { timing: quick, peers: [a.address] })),
    );
    await until(() => a.stat("refused_links_full") > 0, "the third link is refused");
    expect(a.mesh.nodes()).toHaveLength(2);
    const linked = others.filter(({ mesh }) => mesh.nodes().length === 1);
    await linked[0]?.mesh.stop();
    await until(
      () => others.filter(({ mesh }) => mesh.nodes().length === 1).length === 2,
      "the refused node is linked",
    );
  });

  it("that do not answer are logged once", async () => {
    const timing = { ...quick, backoffMaxMs: 5, unreachableGraceMs: 1 };
    const a = await startNode("a", { timing, peers: [`127.0.0.1:${await freePort()}`] });
    await until(() => a.stat("dials_failed") >= 20, "20 dials fail");
    expect(a.warnings()).toMatchObject([{ message: "mesh peer unreachable", fields: { reason: "refused" } }]);
    // A crash is the usual cause, and no setting mends it.
    expect(a.warnings()).toMatchObject([
      { fields: { fix: expect.stringContaining("if that node has died") } },
    ]);
  });

  it("that do not answer are logged as a warning only after unreachableGraceMs", async () => {
    const b = await startNode("b", { timing: quick });
    const timing = { ...quick, backoffMaxMs: 5, unreachableGraceMs: 600_000 };
    const closed = `127.0.0.1:${await freePort()}`;
    const a = await startNode("a", { timing, peers: [closed, b.address] });
    const untilDialled = async () => {
      const before = a.stat("dials_failed");
      await until(() => a.stat("dials_failed") >= before + 20, "20 more dials fail");
    };
    await until(() => a.mesh.nodes().length === 1, "the other peer is linked");
    await untilDialled();
    const awaited = a.lines.filter(({ message }) => message === "mesh peer does not answer yet");
    expect(awaited[0]).toMatchObject({
      level: "debug",
      fields: { remote: closed, reason: "refused" },
    });
    expect(a.warnings()).toEqual([]);
  });
});
