import { BenchProcess } from "../process.js";
import { freePorts } from "../support/free-ports.js";
import type { Version } from "../versions.js";

export interface Node {
  readonly process: BenchProcess;
  readonly port: number;
}

/** Starts linked nodes. `stopNodes` ends them. */
export type StartNodes = (count: number) => Promise<Node[]>;

export const simurghNodes =
  ({ entry }: Version): StartNodes =>
  async (count) => {
    const meshPorts = count === 1 ? [] : (await freePorts(count)).map(String);
    const startingWith = (at: number) => [...meshPorts.slice(at), ...meshPorts.slice(0, at)];

    return Promise.all(
      Array.from({ length: count }, (_, at) => start("./latency/server.js", [entry, ...startingWith(at)])),
    );
  };

/**
 * Each node connects to those before it. All use one port for that, each on its own loopback address: with several ports, Erlang
 * would start its port mapper, which outlives the benchmark.
 */
export const phoenixNodes =
  (program: string): StartNodes =>
  async (count) => {
    const [erlangPort] = await freePorts(1);
    const nodes: Node[] = [];
    const names: string[] = [];

    for (let n = 1; n <= count; n++) {
      const name = `room@127.0.0.${n}`;
      const environment = [
        "RELEASE_DISTRIBUTION=name",
        `RELEASE_NODE=${name}`,
        `PEERS=${names.join(" ")}`,
        `ERL_FLAGS=-start_epmd false -erl_epmd_port ${erlangPort} -kernel inet_dist_use_interface {127,0,0,${n}}`,
      ];
      nodes.push(await start("./servers/phoenix.js", [program, "bandit", ...environment]));
      names.push(name);
    }
    return nodes;
  };

async function start(script: string, args: readonly string[]): Promise<Node> {
  const process = new BenchProcess(script, undefined, args);
  return { process, port: await process.ask<number>({ ask: "port" }) };
}

export async function stopNodes(nodes: readonly Node[]): Promise<void> {
  await Promise.all(nodes.map(({ process }) => process.stop()));
}

export async function withNode<Result>(
  startNodes: StartNodes,
  measure: (node: Node) => Promise<Result>,
): Promise<Result> {
  const [node] = await startNodes(1);
  if (node === undefined) throw new Error("no node has started");

  try {
    return await measure(node);
  } finally {
    await stopNodes([node]);
  }
}
