import cluster from "node:cluster";
import { currentPlatform } from "./platform.js";

/** What shows that this process runs in production. Undefined: nothing does. */
export function signOfProduction(): string | undefined {
  if (process.env.NODE_ENV === "production") return "NODE_ENV=production";
  return currentPlatform() ?? (cluster.isWorker ? "a worker of node:cluster" : undefined);
}
