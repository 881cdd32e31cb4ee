/** What the presences of clients may take of a node's memory. */
import { afterEach, describe, expect, it, vi } from "vitest";
import { z } from "zod";
import { channel, presence } from "../../src/index.js";
import { events } from "../../src/yjs/protocol.js";
import { withDocument } from "../../src/yjs.js";
import { collectGarbage } from "../support/collect-garbage.js";
import { pass, type RoomNode, useRoomCluster } from "../support/rooms/room-cluster.js";

const cluster = useRoomCluster();
afterEach(() => void vi.unstubAllEnvs());

const documents = withDocument(channel().join(() => ({ canWrite: false })));
const dense = (length: number) => ({ list: Array.from({ length }, () => ({})) });
const selection = (length = 1_000) => ({
  shapes: Array.from({ length }, (_, n) => `shape:${String(n).padStart(21, "0")}`),
});

function heapBytes(): number {
  collectGarbage();
  return process.memoryUsage().heapUsed;
}

async function open(node: RoomNode, topic: string) {
  const client = await node.join(topic);
  let clock = 0;

  /** Resolves with the reason of a refusal. */
  async function set(provider: number, state: object | null): Promise<unknown> {
    const payload = { secret: `${topic} ${provider}`, client: provider, clock: ++clock, state };
    return (await client.ask(events.awareness, payload, `once:${clock}`)).response.reason;
  }

  /** Resolves with the first refusal. */
  async function fill(state: object = selection()): Promise<unknown> {
    for (let provider = 0; provider < 10; provider++) {
      const reason = await set(provider, state);
      if (reason !== undefined) return reason;
    }
    return undefined;
  }
  return { client, set, fill };
}

const carets = (node: RoomNode, topic: string) => [...node.core.presences.values()][0]?.count(topic).metas;

describe("dense values", () => {
  it("of awareness take about as much as their text, on every node and with readers", async () => {
    const [first, second] = [await cluster().start(documents), await cluster().start(documents)];
    const before = heapBytes();

    for (const topic of ["room:1", "room:2"]) {
      const { client, fill } = await open(first, topic);
      expect(await fill(dense(10_500))).toBeUndefined();
      await pass(200);

      const reader = await second.join(topic);
      void reader.push("phx_others");
      await pass(200);
      expect(Object.keys(Object(reader.payloads("phx_others")[0]?.patch))).toHaveLength(10);
      for (const { events } of [client, reader]) events.length = 0;
    }

    // Parsed, they would take 27 MB.
    expect(heapBytes() - before).toBeLessThan(10_000_000);
  });

  it("that the server tracks do too", async () => {
    const people = presence<object>();
    const room = channel()
      .join()
      .on("track", z.looseObject({}), (ch, meta) => {
        for (let key = 0; key < 100; key++) people.track(ch, "elsewhere", String(key), meta);
        return {};
      });
    const [first, second] = await cluster().startThree(room, { presence: people });
    const before = heapBytes();

    await (await first.join("room:1")).ask("track", dense(1_300));
    await pass(200);

    expect(carets(second, "elsewhere")).toBe(100);
    expect(heapBytes() - before).toBeLessThan(10_000_000);
  });
});

describe("on a node with little memory", () => {
  const ofConnection = "too much presence data on this connection";
  const ofNode = "too much presence data on this node";

  /** With 32 MB, the node has room for 34 selections, and a connection for 8. */
  function startWith(megabytes: number): Promise<RoomNode> {
    vi.stubEnv("SIMURGH_MEMORY_MB", String(megabytes));
    return cluster().start(documents);
  }

  it("a connection gets only a share, and gets back what it removes", async () => {
    const node = await startWith(32);
    const { set, fill } = await open(node, "room:1");

    expect(await fill()).toBe(ofConnection);
    expect(await (await open(node, "room:2")).set(0, selection())).toBeUndefined();
    expect(await set(9, { x: 1 })).toBeUndefined();

    expect(await set(0, null)).toBeUndefined();
    expect(await set(9, selection())).toBeUndefined();
  });

  it("all values of other nodes arrive, and only its own clients' large ones stop growing", async () => {
    const [small, large] = [await startWith(32), await startWith(512)];
    const { set, client } = await open(small, "room:own");
    await set(0, selection());

    const topics = ["room:1", "room:2", "room:3", "room:4"];
    for (const topic of topics) expect(await (await open(large, topic)).fill()).toBeUndefined();
    await pass(200);
    expect(topics.map((topic) => carets(small, topic))).toEqual([10, 10, 10, 10]);

    expect(await set(1, { ...selection(), isRefused: true })).toBe(ofNode);
    for (const state of [{ x: 1 }, { x: 1_000, name: "Ada" }, null])
      expect(await set(1, state)).toBeUndefined();
    for (const state of [selection(), selection(500)]) expect(await set(0, state)).toBeUndefined();
    expect(small.log.join()).toContain("presenceMemory");

    large.kill();
    // A client of that node returns while its earlier value is still listed.
    expect(await (await open(small, "room:1")).set(0, selection())).toBeUndefined();
    await pass(10_000);
    expect(await set(1, selection())).toBeUndefined();
    expect(JSON.stringify(client.events)).not.toContain("isRefused");
  });
});
