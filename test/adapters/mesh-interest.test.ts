import { describe, expect, it } from "vitest";
import { decodeInterest, encodeInterest } from "../../src/adapters/mesh/interest-sync.js";
import { encodeFrame, kinds } from "../../src/adapters/mesh/wire.js";
import { turn } from "../support/channels/node.js";
import { MemoryNetwork } from "../support/engines/memory-network.js";
import { type MeshNode, startCluster, startNode, untilMeshed } from "../support/engines/mesh-node.js";
import { dialLinked } from "../support/engines/raw-peer.js";
import { FakeClock } from "../support/fake-clock.js";
import { freePort } from "../support/http.js";
import { slowTest } from "../support/rounds.js";
import { until } from "../support/wait.js";

/** No heartbeats during a test that counts bytes. */
const rare = { heartbeatPeriodMs: 60_000, heartbeatTimeoutMs: 120_000 };

describe("a mesh message", () => {
  it("is sent only to nodes with subscribers", async () => {
    const [a, b, c] = (await startCluster(["a", "b", "c"], { timing: rare })) as [
      MeshNode,
      MeshNode,
      MeshNode,
    ];
    await b.mesh.subscribe("room:1");
    const before = { b: b.stat("bytes_in"), c: c.stat("bytes_in"), out: a.stat("bytes_out") };
    for (let i = 0; i < 1_000; i++) a.say("room:1", `${i}`);
    for (let i = 0; i < 1_000; i++) a.say("room:unused", `${i}`);
    await until(() => b.texts("room:1").length === 1_000, "all messages arrive");
    expect(c.stat("bytes_in")).toBe(before.c);
    expect(a.stat("bytes_out") - before.out).toBe(b.stat("bytes_in") - before.b);
    // Header 5, topic length 2, topic 6, and the data.
    expect(b.stat("bytes_in") - before.b).toBe(1_000 * 13 + 2_890);
    expect(a.stat("messages_published")).toBe(2_000);
    expect(a.stat("messages_out")).toBe(1_000);
  });

  it("is sent with the other messages of its turn in one write per peer", async () => {
    const [a, ...others] = (await startCluster(["a", "b", "c"], { timing: rare })) as [
      MeshNode,
      ...MeshNode[],
    ];
    for (const other of others) await other.mesh.subscribe("room:1");
    await others[0]?.mesh.subscribe("room:2");
    const before = a.stat("writes");
    for (let i = 0; i < 100; i++) {
      a.say("room:1", `${i}`);
      // Only one of the two peers receives these.
      a.say("room:2", `${i}`);
    }
    await until(() => others.every((other) => other.texts("room:1").length === 100), "all messages arrive");
    expect(others[0]?.texts("room:2")).toHaveLength(100);
    expect(a.stat("writes") - before).toBe(2);
  });

  it("without a subscriber is dropped by the receiving node", async () => {
    const a = await startNode("a");
    const peer = await dialLinked(a.address, "b");
    void a.mesh.subscribe("room:1");
    for (const topic of ["room:1", "room:2"]) {
      const head = Buffer.from([0, topic.length]);
      peer.send(encodeFrame(kinds.message, Buffer.concat([head, Buffer.from(`${topic}data`)])));
    }
    await until(() => a.stat("messages_in") === 2, "both messages arrive");
    expect(a.texts("room:1")).toEqual(["data"]);
    expect(a.stat("messages_unwanted")).toBe(1);
  });
});

describe("subscribe() of the mesh", () => {
  it("returns undefined while there is no other node", async () => {
    const a = await startNode("a");
    expect(a.mesh.subscribe("room:1")).toBeUndefined();
  });

  it("waits until every linked peer acknowledges the topics, once for all topics of a turn", async () => {
    const a = await startNode("a", { timing: rare });
    const peers = [await dialLinked(a.address, "b"), await dialLinked(a.address, "c")] as const;
    for (const peer of peers) await peer.next(kinds.interest);
    const promises = ["room:1", "room:2", "room:3"].map((topic) => a.mesh.subscribe(topic));
    expect(new Set(promises).size).toBe(1);
    let settled = false;
    const settling = promises[0]?.then(() => {
      settled = true;
    });
    const changes = [];
    for (const peer of peers) {
      expect(settled).toBe(false);
      const change = decodeInterest(await peer.next(kinds.interest));
      expect(change?.changes).toEqual(["+room:1", "+room:2", "+room:3"]);
      changes.push(change);
      // An older acknowledgement is ignored.
      peer.send(encodeFrame(kinds.interestAck, `${(change?.sequence ?? 0) - 1}`));
      peer.send(encodeFrame(kinds.interestAck, `${change?.sequence}`));
    }
    expect(changes[0]?.sequence).toBe(changes[1]?.sequence);
    await settling;
  });

  it("does not wait for a peer that disconnects", async () => {
    const a = await startNode("a", { timing: rare });
    const peer = await dialLinked(a.address, "b");
    const settling = a.mesh.subscribe("room:1");
    await peer.next(kinds.interest);
    await peer.next(kinds.interest);
    peer.socket.destroy();
    await settling;
    expect(a.stat("interest_timeouts")).toBe(0);
  });

  it("waits at most interestTimeoutMs", async () => {
    const a = await startNode("a", { timing: { ...rare, interestTimeoutMs: 50 } });
    const peer = await dialLinked(a.address, "b");
    await a.mesh.subscribe("room:1");
    expect(a.stat("interest_timeouts")).toBe(1);
    expect(peer.closed).toBe(false);
  });

  it("resolves when the node stops", async () => {
    const a = await startNode("a", { timing: rare });
    await dialLinked(a.address, "b");
    const settling = a.mesh.subscribe("room:1");
    await a.mesh.stop();
    await settling;
    expect(a.stat("interest_timeouts")).toBe(0);
  });

  it("takes effect for a node that links at the same time", async () => {
    for (let round = 0; round < 30; round++) {
      const a = await startNode("a");
      const b = await startNode("b");
      b.mesh.connect(a.address);
      // Subscribes during every phase of the handshake.
      let topics = 0;
      while (!b.mesh.nodes().includes("a")) {
        await a.mesh.subscribe(`room:${topics}`);
        topics += 1;
        await new Promise((resolve) => setImmediate(resolve));
      }
      // The last topic may not be acknowledged yet.
      for (let i = 0; i < topics - 1; i++) b.say(`room:${i}`, "first");
      await until(() => a.deliveries.length >= topics - 1, "a message arrives on every topic");
      await Promise.all([a.mesh.stop(), b.mesh.stop()]);
    }
  });

  it("can be called while the node is not running", async () => {
    const [a] = (await startCluster(["a"])) as [MeshNode];
    await a.mesh.stop();
    await a.mesh.subscribe("room:early");
    const b = await startNode("b");
    b.mesh.connect(`127.0.0.1:${await freePort()}`);
    expect(b.mesh.stats()).toMatchObject({ topics_remote: 0 });
    expect(a.mesh.stats()).toMatchObject({ topics_local: 1 });
  });

  it("of an invalid topic takes effect on this node only", async () => {
    const [a, b] = (await startCluster(["a", "b"])) as [MeshNode, MeshNode];
    for (const topic of ["x".repeat(65_536), "lone surrogate \ud800"]) {
      expect(a.mesh.subscribe(topic)).toBeUndefined();
    }
    b.say("lone surrogate \ud800", "lost");
    expect(() => b.say("x".repeat(65_536), "lost")).toThrow("payload_too_large");
    await a.mesh.subscribe("x".repeat(65_535));
    b.say("x".repeat(65_535), "carried");
    await until(() => a.deliveries.length === 1, "the message on the longest topic arrives");
  });
});

describe("interest", () => {
  slowTest("in 100,000 topics is sent in several frames before the link is up", async () => {
    const a = await startNode("a");
    const topics = Array.from({ length: 100_000 }, (_, i) => `room:with:a:longer:name:${i}`);
    for (const topic of topics) void a.mesh.subscribe(topic);
    const b = await startNode("b", { peers: [a.address] });
    await untilMeshed([a, b]);
    expect(b.stat("topics_remote")).toBe(100_000);
    expect(b.stat("interest_in")).toBeGreaterThan(30);
    b.say(topics[99_999] ?? "", "hello");
    await until(() => a.deliveries.length === 1, "the message arrives");
  });

  it("of a peer is removed when it disconnects", async () => {
    const [a, b] = (await startCluster(["a", "b"])) as [MeshNode, MeshNode];
    await Promise.all(["room:1", "room:2"].map((topic) => b.mesh.subscribe(topic)));
    expect(a.stat("topics_remote")).toBe(2);
    await b.mesh.stop();
    await until(() => a.stat("topics_remote") === 0, "the interest is removed");
  });

  it("in several frames is complete when the last one is acknowledged", async () => {
    const a = await startNode("a", { timing: rare });
    const peer = await dialLinked(a.address, "b");
    const changes = Array.from({ length: 5_000 }, (_, i) => `+a topic with some length ${i}`);
    const frames = encodeInterest(7, changes);
    expect(frames.length).toBeGreaterThan(1);
    const bytes = Buffer.concat(frames);
    for (let i = 0; i < bytes.length; i += 10_007) peer.send(bytes.subarray(i, i + 10_007));
    for (let i = 0; i < frames.length; i++) {
      expect((await peer.next(kinds.interestAck)).toString()).toBe(`${7 + i}`);
    }
    expect(a.stat("topics_remote")).toBe(5_000);
  });

  it("must be acknowledged by both sides before the peer is listed", async () => {
    const a = await startNode("a", { timing: rare });
    const peer = await dialLinked(a.address, "b");
    const full = decodeInterest(await peer.next(kinds.interest));
    peer.send(...encodeInterest(1, ["+room:1"]));
    await peer.next(kinds.interestAck);
    expect(a.mesh.nodes()).toEqual([]);
    peer.send(encodeFrame(kinds.interestAck, `${full?.sequence}`));
    await until(() => a.mesh.nodes().length === 1, "the link is up");
  });
});

describe("with a simulated clock and network, the mesh", () => {
  const settle = async () => {
    for (let i = 0; i < 20; i++) await turn();
  };

  async function startPair() {
    const network = new MemoryNetwork();
    const clock = new FakeClock();
    const start = async (name: string, peers: string[]) => {
      let node: MeshNode | undefined;
      void startNode(name, { network, peers }, clock).then((started) => {
        node = started;
      });
      while (node === undefined) await clock.advance(1, settle);
      return node;
    };
    const a = await start("a", []);
    const b = await start("b", [`a@${a.address}`]);
    return { network, clock, a, b };
  }

  it("sends heartbeats and closes silent links", async () => {
    const { network, clock, a, b } = await startPair();
    expect([a.mesh.nodes(), b.mesh.nodes()]).toEqual([["b"], ["a"]]);
    await clock.advance(60_000, settle);
    expect(b.stat("heartbeats_in")).toBe(120);
    network.silent = true;
    await clock.advance(9_400, settle);
    expect(a.mesh.nodes()).toEqual(["b"]);
    await clock.advance(1_200, settle);
    expect([a.mesh.nodes(), b.mesh.nodes()]).toEqual([[], []]);
    network.silent = false;
    await clock.advance(5_000, settle);
    expect([a.mesh.nodes(), b.mesh.nodes()]).toEqual([["b"], ["a"]]);
  });

  it("sends only heartbeats while there are no messages", async () => {
    const { network, clock, a } = await startPair();
    network.writes.length = 0;
    await clock.advance(10_000, settle);
    expect(network.writes).toHaveLength(2 * 20);
    expect(network.writes.every((bytes) => bytes.length === 5)).toBe(true);
    for (let i = 0; i < 100; i++) a.say("room:unused", "x");
    await settle();
    expect(network.writes).toHaveLength(2 * 20);
  });

  it("keeps its links after its own process was blocked", async () => {
    const { clock, a, b } = await startPair();
    clock.skip(30_000);
    await clock.advance(3_000, settle);
    expect([a.mesh.nodes(), b.mesh.nodes()]).toEqual([["b"], ["a"]]);
    expect(a.events.filter(({ type }) => type === "node_down")).toEqual([]);
  });

  it("leaves no timer after stop", async () => {
    const { clock, a, b } = await startPair();
    await Promise.all([a.mesh.stop(), b.mesh.stop()]);
    expect(clock.pending).toBe(0);
  });
});
