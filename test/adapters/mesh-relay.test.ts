import { describe, expect, it } from "vitest";
import type { MeshOptions } from "../../src/adapters/mesh/options.js";
import type { Link, Network } from "../../src/cluster/network.js";
import { MemoryNetwork } from "../support/engines/memory-network.js";
import { type MeshNode, startNode, untilMeshed } from "../support/engines/mesh-node.js";
import { slowTest } from "../support/rounds.js";
import { until } from "../support/wait.js";

const timing = { backoffBaseMs: 2, backoffMaxMs: 20 };

/** Keeps what a node sends on its links until it is opened. */
class Gate {
  #waiting: (() => void)[] | undefined = undefined;

  close(): void {
    this.#waiting = [];
  }

  open(): void {
    const sending = this.#waiting ?? [];
    this.#waiting = undefined;
    for (const send of sending) send();
  }

  slow(link: Link): Link {
    let queuedBytes = 0;
    return {
      remote: link.remote,
      get queuedBytes() {
        return queuedBytes;
      },
      write: (bytes) => {
        if (this.#waiting === undefined) return link.write(bytes);
        queuedBytes += bytes.length;
        this.#waiting.push(() => {
          queuedBytes -= bytes.length;
          link.write(bytes);
        });
        return true;
      },
      end: () => link.end(),
      destroy: () => link.destroy(),
    };
  }
}

/** A link that takes this many milliseconds in one direction. */
function delayed(link: Link, delayMs: number): Link {
  const write = (bytes: Uint8Array) => {
    setTimeout(() => link.write(bytes), delayMs);
    return true;
  };
  return { ...link, queuedBytes: 0, write };
}

/**
 * Starts nodes that all dial each other. Pairs in `blocked`, such as "1 2", cannot connect. `slow`: changes the links of the last
 * node.
 */
function nodeStarter(
  count: number,
  blocked: Set<string>,
  slow: (link: Link) => Link,
): (port: number, dialled?: readonly number[]) => Promise<MeshNode> {
  const memory = new MemoryNetwork();
  const ports = Array.from({ length: count }, (_, i) => i + 1);
  return (port, dialled = ports) => {
    const isBlocked = (other: number) => blocked.has([port, other].sort().join(" "));
    const linkOf = (link: Link) => (port === count ? slow(link) : link);
    const network: Network = {
      listen: (address, onLink) => memory.listen(address, (link) => onLink(linkOf(link))),
      dial: (to, timeoutMs, onLink) =>
        isBlocked(to.port)
          ? Promise.reject(new Error("timeout"))
          : memory.dial(to, timeoutMs, (link) => onLink(linkOf(link))),
    };
    const peers = dialled.map((other) => `127.0.0.1:${other}`);
    const options: Partial<MeshOptions> = { network, listen: { port }, peers, timing };
    return startNode(`n${port}`, options);
  };
}

/** `gate`: on the links of the last node. */
function startNodes(count: number, blocked: Set<string>, gate = new Gate()): Promise<MeshNode[]> {
  const start = nodeStarter(count, blocked, (link) => gate.slow(link));
  return Promise.all(Array.from({ length: count }, (_, i) => start(i + 1)));
}

const remotes = (node: MeshNode) =>
  node.lines
    .filter(({ message }) => /mesh (node up|link replaced)/.test(message))
    .map(({ fields }) => String(fields.remote));

describe("two mesh nodes that cannot reach each other", () => {
  it("are linked through a third one, and deliver all messages in order", async () => {
    const nodes = await startNodes(3, new Set(["1 2"]));
    await untilMeshed(nodes);
    const [a, b] = nodes as [MeshNode, MeshNode];
    expect(remotes(a).find((remote) => remote.endsWith(" via n3"))).toBeDefined();
    expect(nodes.map((node) => node.stat("links_relayed"))).toEqual([1, 1, 0]);
    await Promise.all(nodes.map(({ mesh }) => mesh.subscribe("room:1")));
    const texts = Array.from({ length: 200 }, (_, i) => `${i} ${"x".repeat(i * 97)}`);
    texts.push("y".repeat(1_048_576), "the end");
    for (const text of texts) a.say("room:1", text);
    await until(() => b.texts("room:1").length === texts.length, "all messages arrive");
    expect(b.texts("room:1")).toEqual(texts);
    expect(nodes.map(({ events }) => events.filter(({ type }) => type === "node_down"))).toEqual([
      [],
      [],
      [],
    ]);
    await a.mesh.stop();
    await until(() => b.events.some(({ type }) => type === "node_down"), "the stop is announced");
    expect(b.events.at(-1)).toEqual({ type: "node_down", node: "n1", reason: "left" });
  });

  slowTest("stay linked if the node between them has many messages for one of them itself", async () => {
    const gate = new Gate();
    const nodes = await startNodes(3, new Set(["1 2"]), gate);
    await untilMeshed(nodes);
    const [a, b, c] = nodes as [MeshNode, MeshNode, MeshNode];
    await b.mesh.subscribe("room:1");
    await until(() => a.stat("topics_remote") + c.stat("topics_remote") === 2, "the others know it");
    gate.close();
    const large = "x".repeat(4_000_000);
    for (const node of [c, a]) for (const n of [1, 2, 3]) node.say("room:1", `${node.name} ${n} ${large}`);
    await until(() => c.stat("queued_bytes") > 6 * large.length, "all messages wait");
    gate.open();
    const received = () => b.texts("room:1").map((text) => text.slice(0, 4));
    await until(() => received().length === 6, "all messages arrive");
    expect(received()).toEqual(["n3 1", "n3 2", "n3 3", "n1 1", "n1 2", "n1 3"]);
    expect(nodes.flatMap(({ events }) => events.filter(({ type }) => type === "node_down"))).toEqual([]);
  });

  it("are linked directly as soon as they can be", async () => {
    const blocked = new Set(["1 2"]);
    const nodes = await startNodes(3, blocked);
    await untilMeshed(nodes);
    blocked.clear();
    const [a, b, c] = nodes as [MeshNode, MeshNode, MeshNode];
    const isDirect = (node: MeshNode) => !remotes(node).at(-1)?.includes("via");
    await until(() => isDirect(a) && isDirect(b), "the direct link is open");
    await untilMeshed(nodes);
    // A new subscription is read only after the last frames of the relayed link, which still need the third node.
    await Promise.all([a, b].map(({ mesh }) => mesh.subscribe("room:1")));
    await until(() => [a, b].every((node) => node.stat("topics_remote") === 1), "the direct link is in use");
    expect([a, b].flatMap((node) => node.warnings())).toEqual([]);
    await c.mesh.stop();
    await until(() => a.mesh.nodes().length === 1, "the third node is gone");
    expect([a, b].map(({ mesh }) => mesh.nodes())).toEqual([["n2"], ["n1"]]);
  });

  it("lose no message and keep their order when they are linked directly", async () => {
    const [blocked, gate] = [new Set(["1 2"]), new Gate()];
    const nodes = await startNodes(3, blocked, gate);
    await untilMeshed(nodes);
    const [a, b] = nodes as [MeshNode, MeshNode];
    await Promise.all(nodes.map(({ mesh }) => mesh.subscribe("room:1")));
    const isDirect = (node: MeshNode) => !remotes(node).at(-1)?.includes("via");
    const sent: string[] = [];
    const say = async () => {
      sent.push(String(sent.length));
      for (const node of [a, b]) node.say("room:1", sent.at(-1) ?? "");
      await new Promise((resolve) => setImmediate(resolve));
    };
    for (let n = 0; n < 10; n++) await say();
    // The messages that are still with the third node arrive after later ones.
    gate.close();
    blocked.clear();
    while (!isDirect(a) || !isDirect(b)) await say();
    for (let n = 0; n < 10; n++) await say();
    gate.open();
    const last = String(sent.length - 1);
    await until(() => [a, b].every((node) => node.texts("room:1").at(-1) === last), "the last one arrives");
    for (const node of [a, b]) expect(node.texts("room:1")).toEqual(sent);
  });

  it("keep a limited number of bytes that wait for the end of a slow relayed link", async () => {
    const [blocked, gate] = [new Set(["1 2"]), new Gate()];
    const nodes = await startNodes(3, blocked, gate);
    await untilMeshed(nodes);
    const [a, b] = nodes as [MeshNode, MeshNode];
    await b.mesh.subscribe("room:1");
    await until(() => a.stat("topics_remote") === 1, "the first node knows it");
    gate.close();
    blocked.clear();
    await until(
      () => remotes(a).length > 2 && !remotes(a).at(-1)?.includes("via"),
      "the direct link is open",
    );
    for (let n = 0; n < 17; n++) a.say("room:1", "x".repeat(1_048_576));
    await until(() => b.warnings("queue overflow").length > 0, "the direct link is closed");
    gate.open();
    await untilMeshed(nodes);
  });

  it("do not wait when they are linked directly before both know that they were linked", async () => {
    const blocked = new Set(["1 2"]);
    const start = nodeStarter(3, blocked, (link) => delayed(link, 30));
    const [b] = await Promise.all([start(2), start(3)]);
    await b.mesh.subscribe("room:1");
    const starting = start(1);
    await until(() => remotes(b).some((remote) => remote.includes("via")), "the second node is linked");
    blocked.clear();
    const a = await starting;
    await until(() => a.stat("topics_remote") === 1, "the first node is linked");
    a.say("room:1", "hello");
    await until(() => b.texts("room:1").length === 1, "the message arrives", 700);
  });

  it("use another node when the one between them stops", async () => {
    const nodes = await startNodes(4, new Set(["1 2"]));
    await untilMeshed(nodes);
    const [a] = nodes as [MeshNode];
    const via = remotes(a)
      .find((remote) => remote.includes("via"))
      ?.split(" ")
      .at(-1);
    await nodes.find(({ name }) => name === via)?.mesh.stop();
    await untilMeshed(nodes.filter(({ name }) => name !== via));
  });

  it("are linked through several nodes in a row", async () => {
    const nodes = await startNodes(4, new Set(["1 3", "1 4", "2 4"]));
    await untilMeshed(nodes);
  });
});
