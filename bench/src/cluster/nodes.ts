import { BenchProcess } from "../process.js";
import { type Broker, findProgram, startBroker } from "./broker.js";
import { openDatabase } from "./database.js";
import type { WireBytes } from "./wire.js";

/** The compared engines. */
export const ENGINES = ["mesh", "nats", "redis", "postgres"] as const;

export type Engine = (typeof ENGINES)[number];

/** Why an engine cannot be measured, if so. */
export function obstacleOf(engine: Engine): string | undefined {
  if (engine === "mesh") return undefined;
  if (engine === "postgres")
    return process.env.DATABASE_URL ? undefined : "set DATABASE_URL to an empty database";

  const program = `${engine}-server`;
  return findProgram(program) === undefined ? `${program} is not installed` : undefined;
}

export async function startBrokerOf(engine: Engine): Promise<Broker | undefined> {
  if (engine === "mesh") return undefined;
  if (engine === "postgres") return openDatabase();

  const program = findProgram(`${engine}-server`);
  return program === undefined ? undefined : startBroker(engine, program);
}

/** Several node processes and their broker. The first node publishes. */
export class Nodes {
  readonly all: readonly BenchProcess[];
  readonly #engine: Engine;
  readonly #broker: Broker | undefined;

  private constructor(engine: Engine, all: readonly BenchProcess[], broker: Broker | undefined) {
    this.#engine = engine;
    this.all = all;
    this.#broker = broker;
  }

  /** Starts the nodes, and waits until all are connected. */
  static async start(engine: Engine, size: number, messageBytes: number): Promise<Nodes> {
    const broker = await startBrokerOf(engine);
    const all = Array.from({ length: size }, () => new BenchProcess("./cluster/node.js"));
    const nodes = new Nodes(engine, all, broker);
    const addresses: string[] = [];
    for (const [i, node] of all.entries()) {
      const request = { ask: "start", engine, name: `n${i}@bench`, url: broker?.url ?? "", messageBytes };
      addresses.push(await node.ask<string>(request));
    }
    for (const [i, node] of all.entries()) {
      await node.ask({ ask: "connect", addresses: addresses.slice(0, i).join(",") });
    }
    for (const node of all) await node.ask({ ask: "linked", others: size - 1 });
    return nodes;
  }

  get publisher(): BenchProcess {
    const [first] = this.all;
    if (first === undefined) throw new Error("there are no nodes");
    return first;
  }

  get receivers(): readonly BenchProcess[] {
    return this.all.slice(1);
  }

  /** CPU time of all nodes and the broker, in seconds. */
  async cpuS(): Promise<number> {
    let sum = (await this.#broker?.cpuS()) ?? 0;
    for (const node of this.all) sum += await node.ask<number>({ ask: "cpu" });
    return sum;
  }

  /** Bytes sent over connections. Messages through a broker count twice. */
  async wireBytes(): Promise<number> {
    let sum = 0;
    for (const node of this.all) {
      const { sent, received } = await node.ask<WireBytes>({ ask: "wire" });
      sum += this.#engine === "mesh" ? sent : sent + received;
    }
    return sum;
  }

  async stop(): Promise<void> {
    await Promise.all(this.all.map((node) => node.stop()));
    await this.#broker?.stop();
  }
}
