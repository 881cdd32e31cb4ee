/** Several nodes write one topic of a history in JetStream. Time stands still unless a test passes it. */

import type { HistoryStore } from "simurgh";
import { natsStore } from "simurgh/nats";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { defaultLimits, type HistoryLimits } from "../../../src/options/history-limits.js";
import type { Broker } from "../../support/brokers/brokers.js";
import { askJetStream, startJetStream } from "../../support/brokers/jetstream.js";
import { systemParts } from "../../support/engines/pubsub-engines.js";
import { FakeClock } from "../../support/fake-clock.js";
import { requireServer } from "../../support/servers.js";
import { newPrefix } from "../../support/stores/room-stores.js";
import { until } from "../../support/wait.js";

const natsServer = requireServer("nats-server");

const TOPIC = "room:1";

/** Longer than a node waits for the reply of a writer. */
const NO_REPLY_MS = 600;

type Node = "a" | "b" | "c";

/** An engine between three nodes, in which a test can hold what one of them sends to a writer, or replies as one. */
class Engine {
  readonly held: (() => void)[] = [];
  holdsFrom: Node | undefined;
  readonly #subscribers = new Set<{ node: Node; channel: string; receive: (data: Uint8Array) => void }>();

  endOf(node: Node) {
    return {
      publish: (channel: string, data: Uint8Array) => {
        const deliver = () => {
          for (const one of this.#subscribers)
            if (one.channel === channel && one.node !== node) one.receive(data);
        };
        if (node === this.holdsFrom && channel.startsWith("writer.")) this.held.push(deliver);
        else setImmediate(deliver);
      },
      subscribe: (channel: string, receive: (data: Uint8Array) => void) => {
        const subscriber = { node, channel, receive };
        this.#subscribers.add(subscriber);
        return { ready: undefined, end: () => void this.#subscribers.delete(subscriber) };
      },
    };
  }
}

describe.skipIf(natsServer.missing)("nodes that write one topic in JetStream", () => {
  let server: Broker;

  beforeAll(async () => {
    server = await startJetStream(natsServer);
  });
  afterAll(() => server.end());

  async function openNodes(limits: Partial<HistoryLimits> = {}) {
    const prefix = newPrefix();
    const store = natsStore({ servers: `127.0.0.1:${server.port}`, prefix });
    const clock = new FakeClock();
    // Otherwise each node would correct it by the clock of the server.
    clock.skip(Date.now() - clock.now());
    const engine = new Engine();

    const open = async (node: Node): Promise<HistoryStore> => {
      const history = await store.history?.({
        ...systemParts,
        ...engine.endOf(node),
        clock,
        listener: { deliver: () => {}, missed: () => {} },
        limits: { ...defaultLimits, ...limits },
      });
      onTestFinished(() => history?.stop());
      return history ?? expect.fail("the store keeps no history");
    };
    const nodes = { a: await open("a"), b: await open("b"), c: await open("c") };
    const append = (node: Node, id: string, bytes = 1) =>
      nodes[node].append(TOPIC, { id, data: Buffer.alloc(bytes) });

    return {
      clock,
      engine,
      nodes,
      append,

      /** The message, or its reply, is held until its node has stopped waiting. */
      async appendWithoutReply(node: Node, id: string, holdsFrom: Node) {
        const heldBefore = engine.held.length;
        engine.holdsFrom = holdsFrom;

        const appending = append(node, id);
        await until(() => engine.held.length > heldBefore, "the engine holds a message");
        engine.holdsFrom = undefined;
        clock.pass(NO_REPLY_MS);
        await appending;
      },

      async lastWriter(): Promise<string> {
        const { message } = await askJetStream<{ message: { data: string } }>(
          server,
          `STREAM.MSG.GET.${prefix}_history`,
          { last_by_subj: `${prefix}.store.history.topic.t.${TOPIC}` },
        );
        const [head = ""] = Buffer.from(message.data, "base64").toString().split("\n");
        return JSON.parse(head).writer ?? expect.fail("the batch names no writer");
      },

      async storedIds(): Promise<string[]> {
        nodes.c.open(TOPIC);
        await nodes.c.resume(TOPIC);
        return nodes.c.replay(TOPIC, "-1000").messages.map(({ id }) => id);
      },
    };
  }

  it("leaves a busy topic to one writer, and keeps the order of each node", async () => {
    const { append, lastWriter, storedIds } = await openNodes();
    await append("a", "first");
    const writer = await lastWriter();

    const idsOf = (node: Node) => Array.from({ length: 40 }, (_, n) => `${node}${n}`);
    await Promise.all(
      (["b", "c"] as const).map(async (node) => {
        for (const id of idsOf(node)) await append(node, id);
      }),
    );

    const stored = await storedIds();
    expect(await lastWriter()).toBe(writer);
    expect(stored.filter((id) => id.startsWith("b"))).toEqual(idsOf("b"));
    expect(stored.filter((id) => id.startsWith("c"))).toEqual(idsOf("c"));
  });

  it("writes a quiet topic itself", async () => {
    const { clock, append, lastWriter } = await openNodes();
    await append("a", "m1");
    const writer = await lastWriter();

    clock.pass(2_000);
    await append("b", "m2");
    expect(await lastWriter()).not.toBe(writer);
  });

  it("keeps a message that is too large to forward in its place", async () => {
    const { append, storedIds } = await openNodes();
    await append("a", "m1");

    await Promise.all([append("b", "m2"), append("b", "m3", 200_000), append("b", "m4")]);
    await append("a", "m5");
    expect(await storedIds()).toEqual(["m1", "m2", "m3", "m4", "m5"]);
  });

  it("stores a message once if the reply of the writer is lost", async () => {
    const { append, appendWithoutReply, storedIds } = await openNodes();
    await append("a", "m1");

    await appendWithoutReply("b", "m2", "a");
    await append("b", "m3");
    expect(await storedIds()).toEqual(["m1", "m2", "m3"]);
  });

  it("waits only once for a writer that is gone", async () => {
    const { nodes, append, appendWithoutReply } = await openNodes();
    await append("a", "m1");
    await nodes.a.append("room:2", { id: "m1", data: Buffer.alloc(1) });

    await appendWithoutReply("b", "m2", "b");
    await nodes.a.stop();
    await expect(nodes.b.append("room:2", { id: "m2", data: Buffer.alloc(1) })).resolves.toBe(true);
  });

  it("does not write a request that arrives after its id was forgotten", async () => {
    const { clock, engine, append, appendWithoutReply, storedIds } = await openNodes({ messages: 2 });
    await append("a", "m1");
    await appendWithoutReply("b", "late", "b");

    clock.pass(2_000);
    for (let n = 2; n <= 30; n++) await append("a", `m${n}`);
    for (const deliver of engine.held) deliver();
    await append("a", "last");

    expect(await storedIds()).toEqual(["m30", "last"]);
  });
});
