import { ENGINES, type Engine, Nodes, obstacleOf } from "./cluster/nodes.js";
import { benchCapacity } from "./cluster/postgres/capacity.js";
import { benchComparison } from "./cluster/postgres/comparison.js";
import { benchIdleTraffic } from "./cluster/postgres/idle.js";
import { benchStores } from "./cluster/stores.js";
import { show } from "./figures.js";
import { figure, median, table } from "./stats.js";

const ROUNDS = 3;
const MESSAGE_BYTES = 120;
const PACED_PER_SECOND = 1_000;
const PACED_MESSAGES = 5_000;
const FLOOD_RECEIVERS = 4;
const FLOOD_MESSAGES = 300_000;
const FLOOD_WARM_UP = 50_000;
const WIRE_MESSAGES = 10_000;
const WIRE_INTERESTED = [0, 1, 4] as const;

interface Round {
  readonly p50Us: number;
  readonly p99Us: number;
  readonly perSecond: number;
  /** CPU time of all processes for one message to all receivers. */
  readonly cpuUs: number;
  /** Bytes for one message, by the number of nodes with subscribers. */
  readonly wireBytes: readonly number[];
}

async function withNodes<T>(engine: Engine, size: number, run: (nodes: Nodes) => Promise<T>): Promise<T> {
  const nodes = await Nodes.start(engine, size, MESSAGE_BYTES);
  try {
    return await run(nodes);
  } finally {
    await nodes.stop();
  }
}

function quantile(sorted: readonly number[], part: number): number {
  return sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * part))] ?? Number.NaN;
}

function measureLatency(engine: Engine): Promise<{ p50Us: number; p99Us: number }> {
  return withNodes(engine, 2, async ({ publisher, receivers: [receiver] }) => {
    if (receiver === undefined) throw new Error("there are two nodes");
    await receiver.ask({ ask: "receive-paced" });
    const paced = async (count: number): Promise<void> => {
      await receiver.ask({ ask: "reset" });
      await publisher.ask({ ask: "paced", perSecond: PACED_PER_SECOND, count });
      await receiver.ask({ ask: "received", count });
    };
    await paced(PACED_MESSAGES / 2); // Warms up the compiler.
    await paced(PACED_MESSAGES);
    const latencies = await receiver.ask<number[]>({ ask: "latencies" });
    const sorted = latencies.map((ns) => ns / 1_000).sort((a, b) => a - b);
    return { p50Us: quantile(sorted, 0.5), p99Us: quantile(sorted, 0.99) };
  });
}

function measureThroughput(engine: Engine): Promise<{ perSecond: number; cpuUs: number }> {
  return withNodes(engine, 1 + FLOOD_RECEIVERS, async (nodes) => {
    const { publisher, receivers } = nodes;
    await publisher.ask({ ask: "receive-progress" });
    for (const receiver of receivers) await receiver.ask({ ask: "receive-flood" });
    const flood = async (count: number): Promise<number> => {
      for (const receiver of receivers) await receiver.ask({ ask: "reset" });
      return publisher.ask<number>({ ask: "flood", count, receivers: receivers.length });
    };
    await flood(FLOOD_WARM_UP);
    const before = await nodes.cpuS();
    const seconds = await flood(FLOOD_MESSAGES);
    const cpuS = (await nodes.cpuS()) - before;
    return { perSecond: FLOOD_MESSAGES / seconds, cpuUs: (cpuS / FLOOD_MESSAGES) * 1e6 };
  });
}

function measureWire(engine: Engine): Promise<number[]> {
  return withNodes(engine, 5, async (nodes) => {
    const { publisher, receivers } = nodes;
    const bytes: number[] = [];
    let listening = 0;
    for (const interested of WIRE_INTERESTED) {
      for (const receiver of receivers.slice(listening, interested))
        await receiver.ask({ ask: "receive-paced" });
      listening = interested;
      bytes.push(await bytesPerMessage(nodes, publisher, receivers.slice(0, listening)));
    }
    return bytes;
  });
}

async function bytesPerMessage(
  nodes: Nodes,
  publisher: Nodes["publisher"],
  listeners: Nodes["receivers"],
): Promise<number> {
  // Subtracts the traffic without messages.
  const idleFrom = await nodes.wireBytes();
  const idleStartMs = performance.now();
  await new Promise((resolve) => setTimeout(resolve, 1_000));
  const idlePerMs = ((await nodes.wireBytes()) - idleFrom) / (performance.now() - idleStartMs);
  for (const listener of listeners) await listener.ask({ ask: "reset" });
  const before = await nodes.wireBytes();
  const startMs = performance.now();
  await publisher.ask({ ask: "trickle", count: WIRE_MESSAGES });
  for (const listener of listeners) await listener.ask({ ask: "received", count: WIRE_MESSAGES });
  const bytes = (await nodes.wireBytes()) - before - idlePerMs * (performance.now() - startMs);
  return Math.max(0, bytes / WIRE_MESSAGES);
}

const PARTS = ["engines", "postgres", "capacity", "idle", "stores"] as const;

/** Runs the parts that the words name, or all. Further words are for `capacity`. */
export async function benchCluster(words: readonly string[]): Promise<void> {
  const named = PARTS.filter((part) => words.includes(part));
  const parts = named.length > 0 ? named : PARTS;

  if (parts.includes("engines")) await benchEngines();
  if (parts.includes("postgres") && isAvailable("postgres")) await benchComparison();
  if (parts.includes("capacity") && isAvailable("postgres")) await benchCapacity(words);
  if (parts.includes("idle") && isAvailable("postgres")) await benchIdleTraffic();
  if (parts.includes("stores")) await benchStores();
}

function isAvailable(engine: Engine): boolean {
  const obstacle = obstacleOf(engine);
  if (obstacle !== undefined) console.log(`skipped ${engine}: ${obstacle}`);
  return obstacle === undefined;
}

async function benchEngines(): Promise<void> {
  const engines = ENGINES.filter(isAvailable);
  const rounds = new Map<Engine, Round[]>(engines.map((engine) => [engine, []]));
  for (let round = 1; round <= ROUNDS; round++) {
    for (const engine of engines) {
      console.log(`round ${round} of ${ROUNDS}: ${engine}`);
      const latency = await measureLatency(engine);
      const throughput = await measureThroughput(engine);
      rounds.get(engine)?.push({ ...latency, ...throughput, wireBytes: await measureWire(engine) });
    }
  }
  show(
    `Messages of ${MESSAGE_BYTES} bytes; medians of ${ROUNDS} rounds. p50, p99: from one node to another, ${PACED_PER_SECOND} messages a ` +
      `second. messages/s: published by one node, and received by each of ${FLOOD_RECEIVERS} others. CPU: time of all nodes and the broker ` +
      `for one of these. bytes: traffic of a message with subscribers on ${WIRE_INTERESTED.join(", ")} of 4 nodes.`,
  );
  const head = ["engine", "p50 us", "p99 us", "messages/s", "CPU us/msg"];
  const bytes = WIRE_INTERESTED.map((interested) => `bytes, ${interested}`);
  show(
    table(
      [...head, ...bytes],
      engines.flatMap((engine) => rowsOf(engine, rounds)),
    ),
  );
}

const PICKS: readonly ((round: Round) => number)[] = [
  (round) => round.p50Us,
  (round) => round.p99Us,
  (round) => round.perSecond,
  (round) => round.cpuUs,
];

function rowsOf(engine: Engine, rounds: ReadonlyMap<Engine, readonly Round[]>): string[][] {
  const own = rounds.get(engine) ?? [];
  const bytes = WIRE_INTERESTED.map((_, i) => (round: Round) => round.wireBytes[i] ?? Number.NaN);
  const figures = [...PICKS, ...bytes].map((pick) => figure(median(own.map(pick))));
  const row = [engine, ...figures];
  if (engine === "mesh") return [row];
  // Compares within each round, so that changes of the machine's speed affect both sides.
  const mesh = rounds.get("mesh") ?? [];
  const ratios = PICKS.map((pick) => {
    const pairs = own.flatMap((round, i) => {
      const other = mesh[i];
      return other === undefined ? [] : [pick(other) / pick(round)];
    });
    return `x${median(pairs).toFixed(2)}`;
  });
  return [row, [`  ratio of mesh to ${engine}`, ...ratios]];
}
