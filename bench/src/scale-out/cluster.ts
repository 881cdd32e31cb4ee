import type { Broker } from "../cluster/broker.js";
import { openDatabase } from "../cluster/database.js";
import { type Engine, startBrokerOf } from "../cluster/nodes.js";
import { BenchProcess } from "../process.js";
import { sum } from "../stats.js";
import type { Version } from "../versions.js";
import type { NodeAddress, NodeReading, NodeSettings } from "./node.js";

export interface Setup {
  readonly engine: Engine;
  /** The nodes with clients. */
  readonly size: number;
  readonly hasStore: boolean;
}

/** The bystander is one more node, without clients. The servers are the broker and the database. NaN: there is none. */
export type Cost = "cpuUs" | "bytes" | "serverCpuUs" | "bystanderCpuUs" | "bystanderBytes";
export type Costs = Readonly<Record<Cost, number>>;

let databases = 0;

/** The node processes of one version, with their own broker and database. */
export class Cluster {
  /** Of the nodes with clients. */
  readonly ports: number[] = [];
  readonly #setup: Setup;
  readonly #nodes: readonly BenchProcess[];
  readonly #servers: Broker[] = [];

  constructor(setup: Setup, version: Version) {
    this.#setup = setup;

    // A single node gets no bystander, which would give it someone to send to.
    const length = setup.size === 1 ? 1 : setup.size + 1;
    this.#nodes = Array.from(
      { length },
      () => new BenchProcess("./scale-out/node.js", undefined, [version.entry]),
    );
  }

  /** Resolves when all nodes are linked. */
  async start(): Promise<void> {
    const { engine, size, hasStore } = this.#setup;
    const database = hasStore || engine === "postgres" ? await createDatabase() : undefined;
    if (database !== undefined) this.#servers.push(database);
    const broker = engine === "postgres" ? undefined : await startBrokerOf(engine);
    if (broker !== undefined) this.#servers.push(broker);

    const peers: string[] = [];
    const settings: NodeSettings = {
      engine,
      brokerUrl: (broker ?? database)?.url ?? "",
      storeUrl: hasStore ? database?.url : undefined,
      peers,
    };
    for (const node of this.#nodes) {
      const { port, meshAddress } = await node.ask<NodeAddress>({ ask: "start", settings });
      peers.push(meshAddress);
      if (this.ports.length < size) this.ports.push(port);
    }
    for (const node of this.#nodes) await node.ask({ ask: "linked", others: this.#nodes.length - 1 });
  }

  /** The costs since the start. */
  async read(): Promise<Costs> {
    const { engine, size } = this.#setup;
    const [readings, serversS] = await Promise.all([
      Promise.all(this.#nodes.map((node) => node.ask<NodeReading>({ ask: "read" }))),
      Promise.all(this.#servers.map((server) => server.cpuS())),
    ]);
    const loaded = readings.slice(0, size);
    const bystander = readings[size];

    return {
      cpuUs: 1e6 * sum(loaded.map(({ cpuS }) => cpuS)),
      bytes: sum(loaded.map(({ sent, received }) => (engine === "mesh" ? received : sent + received))),
      serverCpuUs: serversS.length > 0 ? 1e6 * sum(serversS) : Number.NaN,
      bystanderCpuUs: 1e6 * (bystander?.cpuS ?? Number.NaN),
      bystanderBytes: bystander?.received ?? Number.NaN,
    };
  }

  async stop(): Promise<void> {
    await Promise.all(this.#nodes.map((node) => node.kill()));
    await Promise.all(this.#servers.map((server) => server.stop()));
  }
}

/** A new database on the server at `DATABASE_URL`. `stop` drops it. */
async function createDatabase(): Promise<Broker> {
  const server = await openDatabase();
  const name = `simurgh_bench_scale_${++databases}`;
  const drop = () => server.client.query(`drop database if exists ${name} with (force)`);
  await drop();
  await server.client.query(`create database ${name}`);

  const url = new URL(server.url);
  url.pathname = name;
  return { url: url.href, cpuS: server.cpuS, stop: () => drop().then(server.stop) };
}
