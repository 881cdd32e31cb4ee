import { describe, expect, it } from "vitest";
import { tickMs } from "../../../src/history/replicated/cluster.js";
import { TopicCopies } from "../../../src/history/replicated/topic-copies.js";
import { defaultLimits } from "../../../src/options/history-limits.js";

/** Enough topics for each node to lead some. */
const topics = Array.from({ length: 20 }, (_, at) => `chat:${at}`);

/** Linked nodes whose frames arrive within a tick. */
class Nodes {
  /** The frames of this topic wait until it is unset. */
  slowTopic: string | undefined;
  readonly #running = new Map<string, TopicCopies>();
  readonly #inTransit: (() => void)[] = [];
  readonly #held: (() => void)[] = [];
  #nowMs = 0;
  #epochs = 0;

  start(name: string): TopicCopies {
    const node = new TopicCopies(
      {
        name,
        keeps: "chat:*",
        now: () => this.#nowMs,
        createEpoch: () => `e${++this.#epochs}`,
        isSearching: () => false,
        subscribed: () => [],
        send: (peer, topic, frame) => {
          const queue = topic === this.slowTopic ? this.#held : this.#inTransit;
          queue.push(() => this.#running.get(peer)?.onFrame(name, topic, frame));
        },
        deliver: () => {},
        missed: (topic) => expect.fail(`${name} has missed messages of ${topic}`),
      },
      defaultLimits,
    );

    for (const [otherName, other] of this.#running) {
      other.onLinked(name);
      node.onLinked(otherName);
    }
    this.#running.set(name, node);
    return node;
  }

  end(name: string): void {
    this.#running.delete(name);
    for (const other of this.#running.values()) other.onLost(name);
  }

  pass(durationMs: number): void {
    if (this.slowTopic === undefined) this.#inTransit.push(...this.#held.splice(0));

    for (let passedMs = 0; passedMs < durationMs; passedMs += tickMs) {
      this.#nowMs += tickMs;
      for (const node of this.#running.values()) node.tick();
      while (this.#inTransit.length > 0) this.#inTransit.shift()?.();
    }
  }
}

/** Four nodes have all topics, so one follower of each topic has not been asked to confirm its only message. */
function withQuietTopics() {
  const nodes = new Nodes();
  const started = { a: nodes.start("a"), b: nodes.start("b"), c: nodes.start("c"), d: nodes.start("d") };
  nodes.pass(2_000);

  for (const node of Object.values(started)) for (const topic of topics) node.open(topic);
  nodes.pass(1_000);

  for (const topic of topics) started.a.publish(topic, { id: "only", data: new Uint8Array(1) }, () => {});
  nodes.pass(1_000);
  return { nodes, ...started };
}

describe("when the nodes go that confirmed the last message of a quiet topic", () => {
  it("the second one hands over without waiting for another message", () => {
    const { nodes, a, b } = withQuietTopics();
    a.leave();
    nodes.pass(1_000);
    nodes.end("a");

    b.leave();
    nodes.pass(1_000);
    expect(b.canStop).toBe(true);
  });

  it("a new node becomes ready without waiting for another message", () => {
    const { nodes } = withQuietTopics();
    for (const name of ["a", "b"]) {
      nodes.end(name);
      nodes.pass(6_000);
    }

    const added = nodes.start("e");
    nodes.pass(2_000);
    expect(added.isReady).toBe(true);
  });
});

describe("a second node", () => {
  it("is not ready until it has the recent history of a topic without clients", () => {
    const nodes = new Nodes();
    const first = nodes.start("a");
    nodes.pass(10_000);
    first.publish("chat:1", { id: "only", data: new Uint8Array(1) }, () => {});
    nodes.pass(1_000);

    nodes.slowTopic = "chat:1";
    const second = nodes.start("b");
    nodes.pass(2_000);
    expect(second.isReady).toBe(false);

    nodes.slowTopic = undefined;
    nodes.pass(2_000);
    expect(second.isReady).toBe(true);
  });
});
