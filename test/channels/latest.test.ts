import { describe, expect, it } from "vitest";
import { type AnyChannel, channel } from "../../src/channels/channel-definition.js";
import type { Frame, FrameBatch } from "../../src/channels/frame.js";
import type { Session } from "../../src/channels/session.js";
import { nodeReporter } from "../../src/dashboard/node-details.js";
import { listMetrics } from "../../src/endpoint/endpoint-metrics.js";
import { admitHandshake, openSession } from "../../src/sockets/connect.js";
import { socket } from "../../src/sockets/socket-definition.js";
import { FakeSink } from "../support/channels/fake-sink.js";
import { type FakeNode, handshake, startNode, turn } from "../support/channels/node.js";

interface Tick {
  readonly key: string;
  readonly n: number;
  readonly atMs: number;
  readonly pad?: string;
}

type Events = { tick: Tick; note: Tick };

const plain = channel<Events>().join(() => {});
const feed = plain.latest("tick", (tick) => tick.key);

/** A link in fake time. Like the buffers of a system, it accepts everything at once. */
class Link extends FakeSink {
  bytesPerS: number;
  answersPings = true;
  session: Session | undefined = undefined;
  readonly received: (Tick & { readonly event: string; readonly ageMs: number })[] = [];
  readonly #node: FakeNode;
  readonly #roundTripMs: number;
  #freeAtMs = 0;

  constructor(node: FakeNode, bytesPerS: number, roundTripMs: number) {
    super();
    this.#node = node;
    this.bytesPerS = bytesPerS;
    this.#roundTripMs = roundTripMs;
  }

  override write({ text = "", byteLength }: Frame): boolean {
    const [, , , event, payload] = JSON.parse(text);
    const nowMs = this.#node.clock.monotonic();
    this.#freeAtMs = Math.max(this.#freeAtMs, nowMs) + (byteLength / this.bytesPerS) * 1_000;

    const ageMs = this.#freeAtMs + this.#roundTripMs / 2 - payload.atMs;
    if (event !== "phx_reply") this.received.push({ ...payload, event, ageMs });
    return true;
  }

  override writeAll({ frames }: FrameBatch): boolean {
    return frames.every((frame) => this.write(frame));
  }

  override ping(id?: number): void {
    this.pings++;
    if (!this.answersPings) return;

    const { clock } = this.#node;
    clock.after(Math.max(0, this.#freeAtMs - clock.monotonic()) + this.#roundTripMs, () => {
      this.bytesReceived++;
      if (id !== undefined) this.session?.onPong(id);
    });
  }

  get oldestMs(): number {
    return Math.max(...this.received.map(({ ageMs }) => ageMs));
  }

  get values(): Record<string, number> {
    return Object.fromEntries(this.received.map(({ key, n }) => [key, n]));
  }
}

async function setUp(route: AnyChannel = feed, websocket = {}) {
  const node = await startNode(socket().channel("feed:*", route as typeof feed), { websocket });
  const values: Record<string, number> = {};
  let sent = 0;

  const join = async (bytesPerS: number, { roundTripMs = 40, answersPings = true } = {}) => {
    const decision = await admitHandshake(node.mount, handshake());
    if (decision.kind === "refused") throw new Error("the connection was refused");

    const link = new Link(node, bytesPerS, roundTripMs);
    link.answersPings = answersPings;
    link.session = openSession(node.mount, decision, link);
    link.session.onText('["1","1","feed:1","phx_join",{}]');
    await turn();
    return link;
  };

  /** The payload has about 100 bytes. */
  const send = (event: keyof Events, key: string): void => {
    values[key] = sent;
    node.core.broadcast("feed:1", event, {
      key,
      n: sent++,
      atMs: node.clock.monotonic(),
      pad: "x".repeat(55),
    });
  };

  /** 200 updates a second. */
  const run = async (seconds: number, keyOf = (n: number) => `k${n % 20}`, eachSecond = () => {}) => {
    for (let step = 1; step <= seconds * 50; step++) {
      for (let i = 0; i < 4; i++) send("tick", keyOf(sent));
      if (step % 50 === 0) eachSecond();
      await turn();
      node.clock.pass(20);
    }
  };

  return { node, values, join, send, run };
}

describe("latest, with 200 updates a second", () => {
  it.each([10, 40, 150])(
    "keeps a client with 6 KB/s and a round trip of %i ms within 2 s",
    async (roundTripMs) => {
      const { node, values, join, run } = await setUp();
      const link = await join(6_000, { roundTripMs });
      await run(30);
      await node.clock.advance(3_000, turn);

      expect(link.oldestMs).toBeLessThan(2_000);
      expect(link.values).toEqual(values);
      expect(node.core.counters.replaced_messages_total).toBe(6_000 - link.received.length);
    },
  );

  it("is what makes the difference: without it the lag grows, and is measured", async () => {
    const { node, join, run } = await setUp(plain);
    const [slow, quick] = [await join(6_000), await join(1e6)];
    await run(30);

    expect(slow.received).toHaveLength(6_000);
    const sample = (name: string) =>
      listMetrics(node.core).find((metric) => metric.name === name)?.samples[0]?.value;
    expect(sample("simurgh_clients_behind")).toBe(1);
    expect(sample("simurgh_client_lag_max_seconds")).toBeGreaterThan(10);
    expect(nodeReporter(node.core)().slowTopics).toEqual([["feed:1", 1, expect.any(Number)]]);
    expect(quick.pings).toBeLessThanOrEqual(3);
  });

  it.each([2, 600])("sends everything to a quick client with a round trip of %i ms", async (roundTripMs) => {
    const { join, run } = await setUp();
    const [quick] = [await join(1e6, { roundTripMs }), await join(6_000)];
    await run(5);

    expect(quick.received).toHaveLength(1_000);
    expect(quick.pings).toBeLessThan(15);
  });

  it("is behind by up to 4 s once, if a quick link narrows suddenly", async () => {
    const { join, run } = await setUp();
    const link = await join(1e6);
    await run(3);
    link.bytesPerS = 6_000;
    await run(5);
    expect(link.oldestMs).toBeLessThan(4_000);

    link.received.length = 0;
    await run(5);
    expect(link.oldestMs).toBeLessThan(2_000);
  });

  it("sends everything again when the link has recovered", async () => {
    const { join, run } = await setUp();
    const link = await join(6_000);
    await run(5, () => "only");
    link.bytesPerS = 1e6;
    await run(3, () => "only");

    const before = link.received.length;
    await run(2, () => "only");
    expect(link.received.length - before).toBe(400);
  });

  it("drops no other event, and changes no order", async () => {
    const { node, join, run, send } = await setUp();
    const link = await join(6_000);
    await run(10, undefined, () => send("note", "k1"));
    await node.clock.advance(3_000, turn);

    const numbers = link.received.map(({ n }) => n);
    expect(numbers.length).toBeLessThan(1_000);
    expect(numbers).toEqual(numbers.toSorted((a, b) => a - b));
    expect(link.received.filter(({ event }) => event === "note")).toHaveLength(10);
  });

  it("gives each key its turn if there are more than the link can carry", async () => {
    const { node, values, join, run } = await setUp();
    const link = await join(6_000);
    await run(30, (n) => (n % 2 === 0 ? "hot" : `k${n % 400}`));
    const hotTicks = link.received.filter(({ key, n }) => key === "hot" && n > 1_000);
    await node.clock.advance(12_000, turn);

    // One value of each key takes 4.5 s.
    expect(link.oldestMs).toBeLessThan(9_000);
    expect(hotTicks.length).toBeGreaterThanOrEqual(4);
    expect(link.values).toEqual(values);
  });

  it("does not wait for a client that answers no pings", async () => {
    const { join, run } = await setUp();
    const link = await join(1e6, { answersPings: false });
    await run(2);

    expect(link.received).toHaveLength(400);
  });

  it("sends no pings if they are off", async () => {
    const { join, run } = await setUp(feed, { pings: false });
    const link = await join(6_000);
    await run(11);

    expect(link.pings).toBe(0);
  });

  it("closes a client that sends heartbeats, but has stopped reading", async () => {
    const { join, run } = await setUp();
    const link = await join(1e6);
    await run(1);
    link.answersPings = false;
    await run(50, undefined, () => link.bytesReceived++);

    expect(link.closing).toEqual({ code: 1013, reason: "too slow" });
  });
});

describe("latest, with a full socket", () => {
  async function blocked(route: AnyChannel) {
    const { node, send } = await setUp(route);
    const client = await node.connect();
    client.sink.full = true;
    await client.join("feed:1");

    const numbers = async () => (await client.received()).map((message) => Object(message)[4].n);
    const drain = async () => {
      await turn();
      client.sink.empty(client.session);
      return numbers();
    };
    return { node, client, send, numbers, drain };
  }

  it("replaces pushes, and so intercepted broadcasts", async () => {
    const { send, drain } = await blocked(feed.intercept("tick", (ch, tick) => ch.push("tick", tick)));
    for (const key of ["a", "b", "a"]) send("tick", key);

    expect(await drain()).toEqual([1, 2]);
  });

  it("has one value for each topic without a key", async () => {
    const { node, client, send, drain } = await blocked(plain.latest("tick"));
    await client.join("feed:2", "2");
    node.core.broadcast("feed:2", "tick", { n: 7 });
    for (const key of ["a", "b"]) send("tick", key);

    expect(await drain()).toEqual([undefined, 7, 1]);
  });

  it("delivers and logs messages in which the application finds no key", async () => {
    const { node, drain } = await blocked(feed);
    for (const n of [1, 2]) node.core.broadcast("feed:1", "tick", { n });

    expect(await drain()).toEqual([1, 2]);
    expect(node.logger.at("error")).toEqual(["key of latest crashed"]);
  });

  it("counts the backlog as buffered, and sends it before a close", async () => {
    const { node, client, send, numbers } = await blocked(feed);
    const before = node.core.guards.buffers.measure();
    for (const key of ["a", "a"]) send("tick", key);
    await turn();
    expect(node.core.guards.buffers.measure()).toBeGreaterThan(before);

    client.session.close(1012, "drain");
    expect(await numbers()).toEqual([1]);
  });
});

it("refuses latest and history for the same event, in either order", () => {
  const message = /"tick" has both latest and history/;
  expect(() => feed.history("note", "tick")).toThrow(message);
  expect(() => plain.history("tick").latest("tick")).toThrow(message);
  expect(() => feed.history("note")).not.toThrow();
  expect(() => feed.latest("tick")).toThrow(/called twice/);
});
