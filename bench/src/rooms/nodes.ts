import { BenchProcess } from "../process.js";
import { until } from "../support/until.js";

export interface RoomNode {
  readonly process: BenchProcess;
  readonly port: number;
  /** Its address in the mesh. */
  readonly mesh: string;
}

/** Nodes with the same rooms. */
export class Nodes {
  readonly all: RoomNode[] = [];
  readonly #script: string;
  readonly #args: readonly string[];

  /** Each node runs `script` with `args`, followed by the addresses of the other nodes. */
  constructor(script: string, args: readonly string[]) {
    this.#script = script;
    this.#args = args;
  }

  /** Starts a node, and waits until it is linked with the others. */
  async add(): Promise<RoomNode> {
    const peers = this.all.map(({ mesh }) => mesh);
    const process = new BenchProcess(this.#script, undefined, [...this.#args, ...peers]);
    const node = { process, ...(await process.ask<Omit<RoomNode, "process">>({ ask: "addresses" })) };
    this.all.push(node);

    await until(async () => (await process.ask({ ask: "peers" })) === peers.length, "the nodes are linked");
    return node;
  }

  /** Sends a request to each node. */
  ask<Answer>(ask: string): Promise<Answer[]> {
    return Promise.all(this.all.map(({ process }) => process.ask<Answer>({ ask })));
  }

  async kill(node: RoomNode): Promise<void> {
    this.all.splice(this.all.indexOf(node), 1);
    await node.process.kill();
  }

  async stop(): Promise<void> {
    await Promise.all(this.all.splice(0).map(({ process }) => process.stop()));
  }
}
