import { describe, expect, it } from "vitest";
import { encodeFrame, kinds } from "../../src/adapters/mesh/wire.js";
import { type MeshNode, startCluster } from "../support/engines/mesh-node.js";
import { dialLinked, dialRaw, encodeHello, rawHello } from "../support/engines/raw-peer.js";
import { Prng } from "../support/prng.js";
import { rounds } from "../support/rounds.js";
import { seeds } from "../support/seed.js";
import { until } from "../support/wait.js";

/** Returns pseudo-random numbers and bytes that depend only on the seed. */
function seeded(seed: number) {
  const prng = new Prng(seed, "mesh frames");
  const below = (limit: number) => prng.between(0, limit - 1);
  const bytes = (length: number) => Buffer.from(prng.bytes(length));
  return { below, bytes };
}

type Random = ReturnType<typeof seeded>;

const known = Object.values(kinds);

/** Returns a frame with random data, a hello with a changed bit, a valid message, or random bytes. */
function randomFrame(random: Random): Buffer {
  const kind = known[random.below(known.length)] ?? 0;
  switch (random.below(4)) {
    case 0:
      return encodeFrame(kind, random.bytes(random.below(60)));
    case 1: {
      const whole = encodeHello(rawHello("fuzz"));
      const at = random.below(whole.length);
      whole[at] = (whole[at] ?? 0) ^ (1 << random.below(8));
      return whole;
    }
    case 2:
      return encodeFrame(kinds.message, Buffer.concat([Buffer.from([0, 6]), Buffer.from("room:1data")]));
    default:
      return random.bytes(1 + random.below(40));
  }
}

async function untilOnlyLinked(nodes: readonly MeshNode[]): Promise<void> {
  for (const node of nodes) {
    await until(() => node.stat("handshakes_open") === 0, "no handshake is open");
    await until(() => node.mesh.nodes().length === nodes.length - 1, "only the nodes are linked");
    await until(() => node.stat("links_open") === nodes.length - 1, "no other link is open");
  }
}

describe("random data from an unknown client", () => {
  it.each(seeds(rounds(12)))("with seed %d does not affect the nodes", async (seed) => {
    const random = seeded(seed);
    const nodes = await startCluster(["a", "b"], { timing: { handshakeTimeoutMs: 300 } });
    const [a, b] = nodes as [MeshNode, MeshNode];
    await Promise.all([a.mesh.subscribe("room:1"), b.mesh.subscribe("room:1")]);
    for (let i = 0; i < 20; i++) {
      const client = await dialRaw(a.address);
      if (random.below(3) === 0) client.send(encodeHello(rawHello("x")));
      for (let frames = random.below(8); frames > 0; frames--) client.send(randomFrame(random));
      if (random.below(2) === 0) client.socket.end();
      b.say("room:1", `${i}`);
    }
    await until(() => a.texts("room:1").length === 20, "the messages of the other node arrive");
    expect(a.texts("room:1")).toEqual(Array.from({ length: 20 }, (_, i) => `${i}`));
    expect(a.events).toHaveLength(1);
    await untilOnlyLinked(nodes);
  });
});

describe("random frames from an authenticated peer", () => {
  it.each(seeds(rounds(12)))("with seed %d do not affect the other nodes", async (seed) => {
    const random = seeded(seed);
    const nodes = await startCluster(["a", "b"]);
    const [a, b] = nodes as [MeshNode, MeshNode];
    await Promise.all([a.mesh.subscribe("room:2"), b.mesh.subscribe("room:2")]);
    for (let i = 0; i < 10; i++) {
      const peer = await dialLinked(a.address, `m${i}`);
      for (let frames = random.below(20); frames > 0; frames--) peer.send(randomFrame(random));
      peer.socket.end(random.bytes(3));
      b.say("room:2", `${i}`);
    }
    await until(() => a.texts("room:2").length === 10, "the messages of the other node arrive");
    a.say("room:2", "still here");
    await until(() => b.texts("room:2").includes("still here"), "the message arrives");
    expect(b.events).toHaveLength(1);
    await untilOnlyLinked(nodes);
    expect(a.stat("topics_remote")).toBe(1);
  });
});
