import { show } from "./figures.js";
import { MODES, type Mode } from "./presence/protocol.js";
import { BenchProcess, type Usage } from "./process.js";
import { figure, median, table } from "./stats.js";

const ROUNDS = 2;
const NODES = 3;
const JOINS = 10_000;
const JOINS_PER_SECOND = 2_000;
/** Observers in the room on each node. */
const OBSERVERS = 2;
/** Sizes of the room for the read functions. */
const ROOM_SIZES = [1_000, 10_000, 100_000] as const;
/** The default maximum number of presences of one channel. */
const PER_CHANNEL = 100;

const NAMES = Object.keys(MODES) as Mode[]; // The keys of a constant have its type.

/** The cost of one mode. */
interface Figures {
  /** From the last join until all nodes have all presences. */
  readonly nodesMs: number;
  /** From the last join until all observers have all presences. */
  readonly clientsMs: number;
  readonly frames: number;
  readonly bytes: number;
  /** CPU time of all nodes for one join. */
  readonly cpuUs: number;
  /** Mean heap of one presence on one node. */
  readonly heapBytes: number;
}

/** Connected nodes, and the process of their clients. */
class Cluster {
  readonly nodes: readonly BenchProcess[] = Array.from(
    { length: NODES },
    () => new BenchProcess("./presence/node.js"),
  );
  readonly clients = new BenchProcess("./presence/clients.js");
  ports = "";

  async start(mode: Mode): Promise<void> {
    const addresses: string[] = [];
    const ports: number[] = [];
    for (const [i, node] of this.nodes.entries()) {
      const request = { ask: "start", mode, name: `n${i}@127.0.0.1` };
      const { port, address } = await node.ask<{ port: number; address: string }>(request);
      ports.push(port);
      addresses.push(address);
    }
    for (const [i, node] of this.nodes.entries()) {
      await node.ask({ ask: "connect", addresses: addresses.slice(0, i).join(",") });
    }
    await this.all("linked", { others: NODES - 1 });
    this.ports = ports.join(",");
  }

  all<T>(ask: string, request: object = {}): Promise<T[]> {
    return Promise.all(this.nodes.map((node) => node.ask<T>({ ask, ...request })));
  }

  async stop(): Promise<void> {
    await Promise.all([this.clients, ...this.nodes].map((one) => one.stop()));
  }
}

async function withCluster<T>(mode: Mode, run: (cluster: Cluster) => Promise<T>): Promise<T> {
  const cluster = new Cluster();
  try {
    await cluster.start(mode);
    return await run(cluster);
  } finally {
    await cluster.stop();
  }
}

const sumOf = (values: readonly number[]): number => values.reduce((sum, value) => sum + value, 0);

function measureJoins(mode: Mode): Promise<Figures> {
  return withCluster(mode, async (cluster) => {
    const { clients, ports } = cluster;
    await clients.ask({ ask: "connect", ports, count: JOINS });
    await clients.ask({ ask: "observe", ports, each: OBSERVERS });
    await cluster.all("usage"); // Twice, because the first collection frees the objects of the handshakes.
    const before = await cluster.all<Usage>("usage");
    const present = cluster.all<number>("present", { keys: JOINS });
    await clients.ask({ ask: "track", perSecond: JOINS_PER_SECOND });
    const presentMs = Math.max(...(await present));
    const received = await clients.ask<{ frames: number; bytes: number; lastMs: number }>({
      ask: "received",
      count: JOINS,
    });
    const lastMs = Math.max(...(await cluster.all<number>("last")));
    const after = await cluster.all<Usage>("usage");
    const cpuS = sumOf(after.map((usage, i) => usage.cpuS - (before[i]?.cpuS ?? 0)));
    const heapBytes = sumOf(after.map((usage, i) => usage.heapBytes - (before[i]?.heapBytes ?? 0)));
    return {
      nodesMs: presentMs - lastMs,
      clientsMs: received.lastMs - lastMs,
      frames: received.frames,
      bytes: received.bytes,
      cpuUs: (cpuS / JOINS) * 1e6,
      heapBytes: heapBytes / NODES / JOINS,
    };
  });
}

/** Measures the read functions on one node, by the size of the room. */
async function measureReading(): Promise<
  { readonly size: number; readonly heapBytes: number; readonly us: Record<string, number> }[]
> {
  const node = new BenchProcess("./presence/node.js");
  const clients = new BenchProcess("./presence/clients.js");
  try {
    const { port } = await node.ask<{ port: number }>({ ask: "start", mode: "every", name: "n0@127.0.0.1" });
    await clients.ask({ ask: "fill", port, from: 0, upTo: PER_CHANNEL, each: PER_CHANNEL });
    await node.ask<Usage>({ ask: "usage" });
    const before = await node.ask<Usage>({ ask: "usage" });
    const rows = [];
    let from = PER_CHANNEL;
    for (const size of ROOM_SIZES) {
      await clients.ask({ ask: "fill", port, from, upTo: size, each: PER_CHANNEL });
      from = size;
      const { heapBytes } = await node.ask<Usage>({ ask: "usage" });
      const us = await node.ask<Record<string, number>>({ ask: "reading" });
      rows.push({ size, heapBytes: (heapBytes - before.heapBytes) / (size - PER_CHANNEL), us });
    }
    return rows;
  } finally {
    await Promise.all([node.stop(), clients.stop()]);
  }
}

const COLUMNS: readonly (readonly [title: string, pick: (figures: Figures) => number])[] = [
  ["nodes agree ms", ({ nodesMs }) => nodesMs],
  ["clients agree ms", ({ clientsMs }) => clientsMs],
  ["frames/client", ({ frames }) => frames],
  ["bytes/client", ({ bytes }) => bytes],
  ["CPU us/join", ({ cpuUs }) => cpuUs],
  ["heap bytes", ({ heapBytes }) => heapBytes],
];

function rowsOf(mode: Mode, rounds: ReadonlyMap<Mode, readonly Figures[]>): string[][] {
  const own = rounds.get(mode) ?? [];
  const row = [mode, ...COLUMNS.map(([, pick]) => figure(median(own.map(pick))))];
  if (mode === "every") return [row];
  // Compares within each round, so that changes of the machine's speed affect both sides.
  const every = rounds.get("every") ?? [];
  const ratios = COLUMNS.map(([, pick]) => {
    const pairs = own.flatMap((figures, i) => {
      const other = every[i];
      return other === undefined ? [] : [pick(figures) / pick(other)];
    });
    return `x${median(pairs).toPrecision(2)}`;
  });
  return [row, [`  ratio of ${mode} to every`, ...ratios]];
}

/**
 * 10,000 clients join a room on three nodes, in each mode. Then rooms of up to 100,000 presences are read.
 */
export async function benchPresence(): Promise<void> {
  const rounds = new Map<Mode, Figures[]>(NAMES.map((mode) => [mode, []]));
  for (let round = 1; round <= ROUNDS; round++) {
    for (const mode of NAMES) {
      console.log(`round ${round} of ${ROUNDS}: ${mode}`);
      rounds.get(mode)?.push(await measureJoins(mode));
    }
  }
  show(
    `${figure(JOINS)} clients on ${NODES} nodes join one topic, ${figure(JOINS_PER_SECOND)} a second. ` +
      `Frames and bytes are those of one of ${OBSERVERS * NODES} observers. Medians of ${ROUNDS} rounds:`,
  );
  const titles = COLUMNS.map(([title]) => title);
  show(
    table(
      ["mode", ...titles],
      NAMES.flatMap((mode) => rowsOf(mode, rounds)),
    ),
  );
  show("Reading a topic on one node, CPU microseconds per call. page: 100 keys.");
  const reading = await measureReading();
  const calls = Object.keys(reading[0]?.us ?? {});
  show(
    table(
      ["presences", ...calls, "heap bytes each"],
      reading.map(({ size, us, heapBytes }) => [
        figure(size),
        ...calls.map((call) => figure(us[call] ?? Number.NaN)),
        figure(heapBytes),
      ]),
    ),
  );
}
