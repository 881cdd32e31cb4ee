import { spawn } from "node:child_process";
import cluster from "node:cluster";
import type { Server } from "node:net";
import { basename } from "node:path";

/** The program of a process that sends a handle back as often as it is asked to. It ends with its parent. */
const echo = `process.on("message", (count, handle) => {
  for (let n = 0; n < count; n++) process.send(n, handle);
});`;

/** False if the program of this process is not Node.js itself, or if the port belongs to the primary process of `node:cluster`. */
export function canDuplicateHandles(): boolean {
  return /^node(js)?[-\d]*$/.test(basename(process.execPath)) && !cluster.isWorker;
}

export interface DuplicateRequest {
  readonly count: number;
  /** Gets each copy, which `listen` of another server takes. */
  onHandle(handle: object): void;
  onError(cause: unknown): void;
}

/**
 * Makes copies of the handle of a listening server. Node.js has no `dup`, but a handle that passes between processes is a copy. So a
 * child process sends it back. Returns a function that ends that process early; copies that are on their way can still arrive.
 */
export function duplicateHandle(server: Server, { count, onHandle, onError }: DuplicateRequest): () => void {
  const child = spawn(process.execPath, ["--eval", echo], {
    stdio: ["ignore", "ignore", "ignore", "ipc"],
    // Otherwise the process would load the modules of NODE_OPTIONS, such as a monitoring agent.
    env: { ...process.env, NODE_OPTIONS: "" },
  });
  const end = (): void => void child.kill("SIGKILL");

  child.on("error", onError);
  child.on("message", (n, handle) => {
    if (handle !== undefined) onHandle(handle);
    if (n === count - 1) end();
  });
  // The child would accept connections from a whole server, but not from its handle.
  child.on("spawn", () => child.send(count, Reflect.get(server, "_handle")));

  return end;
}
