import { setTimeout as pause } from "node:timers/promises";
import { show } from "./figures.js";
import { BenchProcess, type Usage } from "./process.js";
import { figure, median, table } from "./stats.js";
import { freePorts } from "./support/free-ports.js";
import type { LongestTurn } from "./turns.js";
import { OWN_VERSION, VERSIONS, type Version } from "./versions.js";

const NODES = 12;
const CLIENTS = 100_000;
/** Below the usual limit of open files of a process. */
const CLIENTS_PER_PROCESS = 15_000;
const STARTS = [3, 10, 30, 50];
const BURSTS = [2_000, 10_000, 20_000];
const TOPICS = 20_000;
const IDLE_S = 10;
const MESSAGES = 7;

/** Nodes that know each other's addresses. */
class Cluster {
  readonly nodes: BenchProcess[];
  ports: number[] = [];

  constructor(size: number, { entry }: Version = OWN_VERSION) {
    this.nodes = Array.from({ length: size }, () => new BenchProcess("./size/node.js", undefined, [entry]));
  }

  all<T>(ask: string, request: object = {}): Promise<T[]> {
    return Promise.all(this.nodes.map((node) => node.ask<T>({ ask, ...request })));
  }

  /** Starts all nodes at once. Resolves with the time until every node is linked with every other, in seconds. */
  async start(): Promise<{ readonly wallS: number; readonly cpuS: number }> {
    const meshPorts = await freePorts(this.nodes.length);
    const peers = meshPorts.map((port) => `127.0.0.1:${port}`);
    const loadedS = await this.cpuS();
    const fromMs = performance.now();
    this.ports = await Promise.all(
      this.nodes.map((node, at) =>
        node.ask<number>({ ask: "listen", name: `n${at + 1}`, meshPort: meshPorts[at], peers }),
      ),
    );
    await this.all("linked", { others: this.nodes.length - 1 });
    return { wallS: (performance.now() - fromMs) / 1_000, cpuS: (await this.cpuS()) - loadedS };
  }

  /** The CPU time of one node while nothing happens, in percent of a core. */
  async idle(): Promise<number> {
    await pause(2_000);
    const before = await this.all<Usage>("usage");
    await pause(IDLE_S * 1_000);
    const after = await this.all<Usage>("usage");
    const cpuS = after.reduce((sum, { cpuS: now }, at) => sum + now - (before[at]?.cpuS ?? 0), 0);
    return (100 * cpuS) / this.nodes.length / IDLE_S;
  }

  /** CPU time of all nodes so far, in seconds. */
  async cpuS(): Promise<number> {
    return (await this.all<Usage>("usage")).reduce((sum, { cpuS }) => sum + cpuS, 0);
  }

  async rssBytes(): Promise<number> {
    return (await this.all<Usage>("usage")).reduce((sum, { rssBytes }) => sum + rssBytes, 0);
  }

  async stop(): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.stop()));
  }
}

async function measureStarts(sizes: readonly number[]): Promise<void> {
  const rows: string[][] = [];
  for (const size of sizes) {
    const cluster = new Cluster(size);
    try {
      const { wallS, cpuS } = await cluster.start();
      const faults = (await cluster.all<number>("faults")).reduce((sum, count) => sum + count, 0);
      const idle = figure(await cluster.idle());
      rows.push([String(size), figure(wallS), figure((1_000 * cpuS) / size), String(faults), idle]);
    } finally {
      await cluster.stop();
    }
  }
  show(
    table(
      [
        "nodes that start together",
        "all linked, s",
        "CPU of a node, ms",
        "failed handshakes",
        "idle node, % CPU",
      ],
      rows,
    ),
  );
}

async function measureTopics(): Promise<void> {
  const cluster = new Cluster(3);
  try {
    await cluster.start();
    const rows: string[][] = [];
    for (const count of BURSTS) {
      const [node] = cluster.nodes;
      const result = await node?.ask<{ cpuMs: number; turn: LongestTurn }>({ ask: "burst", count });
      if (result === undefined) throw new Error("the cluster has no node");

      rows.push([count, result.cpuMs, result.turn.cpuMs, result.turn.wallMs].map((value) => figure(value)));
    }
    show(
      table(
        [
          "messages with history at once, one topic",
          "CPU of their node, ms",
          "longest turn after their loop, CPU ms",
          "with the wait for a core, ms",
        ],
        rows,
      ),
    );
    await cluster.all("topics", { count: TOPICS });
    // The nodes agree on a leader for each topic first.
    for (let [before, now] = [Number.POSITIVE_INFINITY, 100]; now < before * 0.8; ) {
      [before, now] = [now, await cluster.idle()];
    }
    show(
      `Idle node with ${figure(TOPICS)} topics with history: ${figure(await cluster.idle())} % of a core.`,
    );
  } finally {
    await cluster.stop();
  }
}

interface MessageToAll {
  /** Until the last client has it. */
  readonly wallS: number;
  /** Of all nodes. */
  readonly cpuS: number;
}

async function sendToAll(
  cluster: Cluster,
  clients: readonly BenchProcess[],
  text: string,
): Promise<MessageToAll> {
  const received = Promise.all(clients.map((one) => one.ask<number>({ ask: "receive", text })));
  await pause(1_000);

  const beforeS = await cluster.cpuS();
  const sentMs = Date.now();
  await cluster.nodes[0]?.ask({ ask: "broadcast", text });
  const lastMs = Math.max(...(await received));
  return { wallS: (lastMs - sentMs) / 1_000, cpuS: (await cluster.cpuS()) - beforeS };
}

/** The figures by their names. */
interface ClientFigures {
  readonly costs: Record<string, number>;
  /** Unless every process has a core of its own, these mostly measure the clients. */
  readonly waits: Record<string, number>;
}

async function measureClients(count: number, version: Version): Promise<ClientFigures> {
  const cluster = new Cluster(NODES, version);
  const processes = Math.ceil(count / CLIENTS_PER_PROCESS);
  const each = Math.ceil(count / processes);
  const total = each * processes;
  const clients = Array.from({ length: processes }, () => new BenchProcess("./size/clients.js"));
  const all = <T>(request: object) => Promise.all(clients.map((one) => one.ask<T>(request)));

  try {
    await cluster.start();
    const emptyBytes = await cluster.rssBytes();
    const startedS = await cluster.cpuS();
    const fromMs = performance.now();
    await all({ ask: "connect", ports: cluster.ports, count: each });
    const perSecond = (total * 1_000) / (performance.now() - fromMs);
    const perCpuSecond = total / ((await cluster.cpuS()) - startedS);
    const clientBytes = ((await cluster.rssBytes()) - emptyBytes) / total;

    const messages: MessageToAll[] = [];
    for (let at = 0; at < MESSAGES; at++) messages.push(await sendToAll(cluster, clients, `message ${at}`));

    await cluster.all("watch turns");
    const [killed, ...left] = cluster.ports;
    const killedMs = performance.now();
    await cluster.nodes.shift()?.kill();
    const moved = await all<number>({ ask: "move", from: killed, ports: left });
    const backS = (performance.now() - killedMs) / 1_000;
    const turns = await cluster.all<LongestTurn>("longest turn");
    const wallMs = turns.map((turn) => turn.wallMs);

    const costs = {
      clients: total,
      "new clients per CPU second, each in two topics": perCpuSecond,
      "memory of a client, KB": clientBytes / 1_000,
      "CPU time of a message to all clients, s": median(messages.map(({ cpuS }) => cpuS)),
      "clients of a killed node": moved.reduce((sum, one) => sum + one, 0),
      "a survivor's longest turn afterwards, CPU ms": Math.max(...turns.map((turn) => turn.cpuMs)),
    };
    const waits = {
      "new clients a second": perSecond,
      "the first message to all clients, s": messages[0]?.wallS ?? Number.NaN,
      [`a message to all clients, median of ${MESSAGES}, s`]: median(messages.map(({ wallS }) => wallS)),
      "a killed node's clients are back, s": backS,
      "meanwhile, the longest turn of any survivor, ms": Math.max(...wallMs),
      "the longest turn of the median survivor, ms": median(wallMs),
    };
    return { costs, waits };
  } finally {
    await Promise.all([cluster.stop(), ...clients.map((one) => one.stop())]);
  }
}

async function showClients(count: number): Promise<void> {
  const results: ClientFigures[] = [];
  for (const version of VERSIONS) results.push(await measureClients(count, version));

  show(clientsTable(results.map(({ costs }) => costs)));
  // These depend on the machine's cores, so they aren't published.
  console.log(clientsTable(results.map(({ waits }) => waits)));
}

function clientsTable(columns: readonly Record<string, number>[]): string {
  const names = Object.keys(columns[0] ?? {});
  const rows = names.map((name) => [name, ...columns.map((column) => figure(column[name] ?? Number.NaN))]);
  return table([`${NODES} nodes`, ...VERSIONS.map(({ name }) => name)], rows);
}

/**
 * Measures how the costs of a cluster grow. Arguments: `nodes`, `topics` or `clients`, the largest number of nodes, and the number of
 * clients.
 */
export async function benchSize(words: readonly string[]): Promise<void> {
  const isChosen = (part: string) => words.includes(part) || words.every((word) => /^\d+$/.test(word));
  const [nodes = Math.max(...STARTS), clients = CLIENTS] = words
    .filter((word) => /^\d+$/.test(word))
    .map(Number);
  if (isChosen("nodes")) await measureStarts(STARTS.filter((size) => size <= nodes));
  if (isChosen("topics")) await measureTopics();
  if (isChosen("clients")) await showClients(clients);
}
