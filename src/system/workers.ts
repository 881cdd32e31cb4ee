import cluster from "node:cluster";
import type { Logger } from "../shared/logger.js";

const fix =
  'connect them with pubsub: mesh({ secret, listen: { host: "127.0.0.1" }, discover: [gossip()] }), or run simurgh up';

/**
 * Logs a warning in the workers of `node:cluster`, which pm2 also uses. They share a port, but without an engine a broadcast
 * stays on its worker.
 */
export function warnSeparateWorkers(logger: Logger): void {
  const { worker } = cluster;
  // The first worker can be the only one.
  if (worker !== undefined && worker.id > 1)
    logger.warn("the workers of node:cluster are not connected", { worker: worker.id, fix });
}

/** Undefined unless this process is such a worker. */
export function whyHealthPortIsTaken(): string | undefined {
  if (!cluster.isWorker) return undefined;
  return "workers cannot share a healthPort; leave it out, or give each worker a unique port, even during a reload";
}
