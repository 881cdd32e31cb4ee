/** Nodes of Simurgh with their store, or workerd. Both speak the protocol of `simurgh/client`. */
export interface Server {
  start(): Promise<void>;
  /** The port of each node. */
  ports(): readonly number[];
  /** The CPU time of the nodes, and of the store's server. */
  cpuS(): Promise<number>;
  /** Kills the nodes and starts a new one, which knows only what is stored. Does nothing with the memory store. */
  restart(): Promise<void>;
  /** The number of actions that these rooms have counted. */
  count(topics: readonly string[]): Promise<number>;
  /** Also removes the rooms. The server need not have started. */
  stop(): Promise<void>;
}

export async function withServers<Result>(
  servers: readonly Server[],
  use: () => Promise<Result>,
): Promise<Result> {
  try {
    for (const server of servers) await server.start();
    return await use();
  } finally {
    for (const server of servers) await server.stop();
  }
}
