import { spawn } from "node:child_process";
import cluster from "node:cluster";
import type { Server } from "node:net";
import { basename } from "node:path";
import { sendable } from "./tcp-handles.js";

/** The program of a process that sends a handle back as often as it is asked to. It ends with its parent. */
const echo = `process.on("message", (count, handle) => {
  for (let n = 0; n < count; n++) process.send(n, handle);
});
process.send("started");`;

/** Under a tight limit of threads, Node.js hangs before it runs any program. */
const START_MS_MAX = 5_000;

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
  let hasStarted = false;

  // After a timer, Node first reads what has arrived. This process may have been the slow one.
  const deadline = setTimeout(() => setImmediate(checkStart), START_MS_MAX).unref();

  function checkStart(): void {
    if (hasStarted) return;
    end();
    onError(new Error(`a helper process did not start within ${START_MS_MAX} ms: check the thread limit`));
  }

  function end(): void {
    clearTimeout(deadline);
    process.off("exit", end);
    child.kill("SIGKILL");
  }
  process.once("exit", end);

  child.on("error", (cause) => {
    end();
    onError(cause);
  });
  child.on("message", (message, handle) => {
    if (message === "started") {
      hasStarted = true;
      // Only now, because a child that hangs would keep the port. It would accept connections from a whole server, but not from its handle.
      if (server.listening) child.send(count, sendable(server));
    }

    if (handle !== undefined) onHandle(handle);
    if (message === count - 1) end();
  });

  return end;
}
