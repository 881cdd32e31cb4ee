import { describe, expect, it, onTestFinished, vi } from "vitest";
import { createCounters } from "../../src/adapters/mesh/counters.js";
import { encodeInterest } from "../../src/adapters/mesh/interest-sync.js";
import { SendQueue, Turn } from "../../src/adapters/mesh/send-queue.js";
import { encodeFrame, kinds } from "../../src/adapters/mesh/wire.js";
import { startNode } from "../support/engines/mesh-node.js";
import { dialLinked, type RawFrame, type RawPeer } from "../support/engines/raw-peer.js";
import { slowTest } from "../support/rounds.js";
import { until } from "../support/wait.js";

const mebibyte = 1_048_576;
const limits = { frameBytesMax: mebibyte, queueBytesMax: 2 * mebibyte };
const payload = "x".repeat(10_000);
/** Different for each message, to detect mixed data. */
const payloadOf = (i: number) => String.fromCharCode(97 + (i % 26)).repeat(10_000);

/** Links a peer with interest in `room:1`, which then sends no heartbeats. */
async function dialSubscriber(address: string, name: string): Promise<RawPeer> {
  const peer = await dialLinked(address, name);
  peer.send(...encodeInterest(1, ["+room:1"]));
  await peer.next(kinds.interestAck);
  peer.send(encodeFrame(kinds.interestAck, "1"));
  return peer;
}

/** Sends heartbeats for a peer until the returned function is called. */
function sendHeartbeats(peer: RawPeer): () => void {
  const timer = setInterval(() => peer.send(encodeFrame(kinds.heartbeat)), 100);
  return () => clearInterval(timer);
}

const numbersOf = (peer: RawPeer) =>
  peer.frames
    .filter(({ kind }) => kind === kinds.message)
    .map(({ body }) => Number.parseInt(body.toString("latin1", 8), 10));

function isUnchanged({ kind, body }: RawFrame): boolean {
  if (kind !== kinds.message) return true;
  const text = body.toString("latin1", 8);
  const number = Number.parseInt(text, 10);
  return text === `${number}` || text === `${number} ${payloadOf(number)}`;
}

const nextTurn = () => new Promise<void>((resolve) => void setImmediate(resolve));

it("drops a message that is larger than another node accepts, and logs the reason", async () => {
  const a = await startNode("a", { limits });
  const small = { ...limits, frameBytesMax: 600_000 };
  const b = await startNode("b", { limits: small, peers: [a.address] });
  await b.mesh.subscribe("room:1");
  a.say("room:1", "x".repeat(700_000));
  a.say("room:1", "small");
  await until(() => b.texts("room:1").length > 0, "the other message arrives");
  expect(b.texts("room:1")).toEqual(["small"]);
  expect(a.warnings()).toMatchObject([{ message: "message too large for another node" }]);
});

describe("a mesh peer that does not read", () => {
  it("has a limited queue; further messages are dropped, counted and logged once", async () => {
    const a = await startNode("a", { limits });
    const slow = await dialSubscriber(a.address, "b");
    const fast = await dialSubscriber(a.address, "c");
    const stops = [sendHeartbeats(slow), sendHeartbeats(fast)];
    slow.socket.pause();
    const count = 3_000;
    let queuedMax = 0;
    for (let i = 0; i < count; i++) {
      a.say("room:1", `${i} ${payloadOf(i)}`);
      if (i % 20 === 19) await nextTurn();
      if (i % 200 === 199)
        await until(() => numbersOf(fast).length === i + 1, "the other peer receives all messages");
      queuedMax = Math.max(queuedMax, a.stat("queued_bytes"));
    }
    // 30 MB were published. Buffers of the operating system are not counted.
    expect(queuedMax).toBeLessThan(2 * limits.queueBytesMax);
    expect(a.stat("dropped_messages")).toBeGreaterThan(500);
    expect(a.stat("dropped_bytes")).toBeGreaterThan(500 * payload.length);
    expect(a.warnings()).toMatchObject([
      { message: "mesh queue full, messages to this node are dropped", fields: { node: "b" } },
    ]);
    expect(fast.frames.every(isUnchanged)).toBe(true);
    expect(numbersOf(fast)).toEqual(Array.from({ length: count }, (_, i) => i));

    slow.socket.resume();
    await until(() => a.stat("queued_bytes") === 0, "the queue is empty");
    a.say("room:1", `${count}`);
    await until(() => numbersOf(slow).at(-1) === count, "the last message arrives");
    expect(slow.frames.every(isUnchanged)).toBe(true);
    const got = numbersOf(slow);
    expect(got).toEqual([...got].sort((x, y) => x - y));
    expect(new Set(got).size).toBe(got.length);
    expect(got.length).toBe(count + 1 - a.stat("dropped_messages"));
    for (const stop of stops) stop();
  });

  it("causes few copies of the queue when many small messages are added", () => {
    const concat = vi.spyOn(Buffer, "concat");
    onTestFinished(() => concat.mockRestore());
    let flush = () => {};
    const turn = new Turn((run) => {
      flush = run;
    });
    const link = { remote: "", queuedBytes: 0, write: () => false, end() {}, destroy() {} };
    const sendQueue = new SendQueue(turn, link, mebibyte, createCounters());
    for (let i = 0; i < 5_000; i++) {
      sendQueue.add(new Uint8Array(100));
      flush();
    }
    const copied = concat.mock.results.reduce((sum, { value }) => sum + value.length, 0);
    expect(copied / sendQueue.queuedBytes).toBeLessThan(20);
  });

  it("receives heartbeats after the queued messages", async () => {
    const a = await startNode("a", { limits, timing: { heartbeatPeriodMs: 20, heartbeatTimeoutMs: 5_000 } });
    const slow = await dialSubscriber(a.address, "b");
    slow.socket.pause();
    for (let i = 0; i < 2_000; i++) {
      a.say("room:1", `${i} ${payload}`);
      if (i % 20 === 19) await nextTurn();
    }
    expect(a.stat("dropped_messages")).toBeGreaterThan(0);
    const before = a.stat("heartbeats_out");
    await until(() => a.stat("heartbeats_out") > before + 3, "the node sends heartbeats");
    slow.socket.resume();
    await until(
      () => slow.frames.filter(({ kind }) => kind === kinds.heartbeat).length > before + 3,
      "the heartbeats arrive",
    );
  });

  it("is disconnected when it sends nothing", async () => {
    const a = await startNode("a", { limits, timing: { heartbeatPeriodMs: 50, heartbeatTimeoutMs: 200 } });
    const slow = await dialSubscriber(a.address, "b");
    await until(() => a.mesh.nodes().length === 1, "the link is up");
    slow.socket.pause();
    for (let i = 0; i < 300; i++) a.say("room:1", `${i} ${payload}`);
    await until(() => a.mesh.nodes().length === 0, "the peer is disconnected");
    expect(a.stat("queued_bytes")).toBe(0);
    expect(a.stat("topics_remote")).toBe(0);
    expect(a.events.at(-1)).toEqual({ type: "node_down", node: "b", reason: "silent" });
  });

  slowTest.each([
    ["is disconnected when control frames fill the queue twice", 0, []],
    ["stays linked while it reads control frames slowly", 4, ["b"]],
  ])("%s", async (_what, everyMs, left) => {
    const a = await startNode("a", {
      limits,
      timing: { heartbeatPeriodMs: 500, heartbeatTimeoutMs: 20_000 },
    });
    const peer = await dialSubscriber(a.address, "b");
    await until(() => a.mesh.nodes().length === 1, "the link is up");
    peer.socket.pause();
    const read = () => {
      peer.socket.resume();
      setImmediate(() => peer.socket.pause());
    };
    const reading = everyMs > 0 ? setInterval(read, everyMs) : undefined;
    for (let i = 0; i < 20_000; i++) a.mesh.subscribe(`${i} ${"x".repeat(1_000)}`);
    await until(() => a.stat("queued_bytes") > 2 * limits.queueBytesMax, "control frames are queued");
    await until(() => a.stat("queued_bytes") === 0, "the queue is empty");
    clearInterval(reading);
    expect(a.mesh.nodes()).toEqual(left);
  });

  it("delays stop by at most stopTimeoutMs", async () => {
    const a = await startNode("a", { limits, timing: { stopTimeoutMs: 100 } });
    const slow = await dialSubscriber(a.address, "b");
    slow.socket.pause();
    for (let i = 0; i < 1_000; i++) {
      a.say("room:1", `${i} ${payload}`);
      if (i % 20 === 19) await nextTurn();
    }
    expect(a.stat("queued_bytes")).toBeGreaterThan(0);
    await a.mesh.stop();
  });
});

describe("mesh messages", () => {
  it("arrive unchanged and in order, from 0 bytes to the limit", async () => {
    const a = await startNode("a", { limits });
    const peer = await dialSubscriber(a.address, "b");
    const stop = sendHeartbeats(peer);
    const sizes = [0, 1, 100, 4_095, 4_096, 65_535, 65_536, 70_000, mebibyte - 64, 3, 200_000, 0];
    for (const size of sizes) a.mesh.publish("room:1", new Uint8Array(size).fill(size % 251));
    const bodies = () => peer.frames.filter(({ kind }) => kind === kinds.message).map(({ body }) => body);
    await until(() => bodies().length === sizes.length, "all messages arrive");
    expect(bodies().map((body) => body.length - 8)).toEqual(sizes);
    bodies().forEach((body, i) => {
      expect(body.subarray(8).every((byte) => byte === (sizes[i] ?? 0) % 251)).toBe(true);
    });
    expect(() => a.mesh.publish("room:1", new Uint8Array(mebibyte))).toThrow("payload_too_large");
    stop();
  });

  it("above the frame limit of a peer are not sent to it", async () => {
    const a = await startNode("a");
    const peer = await dialSubscriber(a.address, "b");
    a.mesh.publish("room:1", new Uint8Array(2 * mebibyte));
    a.say("room:1", "small");
    await peer.next(kinds.message);
    expect(a.stat("dropped_messages")).toBe(1);
    expect(a.stat("messages_out")).toBe(1);
  });
});
