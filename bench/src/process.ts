import { type ChildProcess, spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { removeSharedFolders } from "./support/shared-folder.js";

/** CPU time and memory of a process. */
export interface Usage {
  /** User and system time, in seconds. */
  readonly cpuS: number;
  readonly rssBytes: number;
  readonly heapBytes: number;
}

/** Returns a command that runs on one core, if `taskset` is installed. */
export function pinned(
  core: number | undefined,
  command: readonly [string, ...string[]],
): readonly [string, ...string[]] {
  const isPinned = core !== undefined && existsSync("/usr/bin/taskset");
  return isPinned ? ["/usr/bin/taskset", "-c", String(core), ...command] : command;
}

process.once("exit", removeSharedFolders);

/** How long a process may take to exit. */
const STOP_MS = 2_000;

/** A process of the bench. It answers one request at a time. */
export class BenchProcess {
  readonly #child: ChildProcess;
  #pending: { resolve: (value: unknown) => void; reject: (error: Error) => void } | undefined = undefined;

  /** Starts `script` (relative to this folder) on `core`, if `taskset` is installed. */
  constructor(
    script: string,
    core?: number,
    args: readonly string[] = [],
    nodeArgs: readonly string[] = [],
    runtime = process.execPath,
  ) {
    const path = fileURLToPath(new URL(script, import.meta.url));
    const [program, ...rest] = pinned(core, [runtime, "--expose-gc", ...nodeArgs, path, ...args]);
    this.#child = spawn(program, rest, { stdio: ["ignore", "inherit", "inherit", "ipc"] });
    this.#child.on("message", (message: { readonly ok?: unknown; readonly error?: string }) => {
      const pending = this.#pending;
      this.#pending = undefined;
      if (message.error === undefined) pending?.resolve(message.ok);
      else pending?.reject(new Error(message.error));
    });
    this.#child.on("exit", (code, signal) => {
      this.#pending?.reject(new Error(`${script} exited early (${signal ?? code})`));
    });
  }

  /** Sends a request. The script defines the type of the response. */
  ask<T>(request: object): Promise<T> {
    return new Promise((resolve, reject) => {
      this.#pending = { resolve: (value) => resolve(value as T), reject }; // The caller defines the type of the response.
      this.#child.send(request);
    });
  }

  /** Ends the process and its own children. */
  stop(): Promise<void> {
    return this.#end(() => this.#child.disconnect());
  }

  /** Ends the process as `kill -9` does. */
  kill(): Promise<void> {
    return this.#end(() => this.#child.kill("SIGKILL"));
  }

  async #end(begin: () => void): Promise<void> {
    if (this.#child.exitCode !== null || this.#child.signalCode !== null) return;
    const exited = new Promise((resolve) => this.#child.once("exit", resolve));
    const timer = setTimeout(() => this.#child.kill("SIGKILL"), STOP_MS);
    begin();
    await exited;
    clearTimeout(timer);
  }
}

/** Answers the requests of {@link BenchProcess.ask} in a process of the bench. */
export function serve(answer: (request: Record<string, unknown>) => unknown): void {
  process.on("message", (request: Record<string, unknown>) => {
    Promise.resolve()
      .then(() => answer(request))
      .then(
        (ok) => process.send?.({ ok: ok ?? null }),
        (error: unknown) =>
          process.send?.({ error: error instanceof Error ? (error.stack ?? error.message) : String(error) }),
      );
  });
  process.on("disconnect", () => process.exit(0));
}

/** CPU time of this process so far, in seconds. */
export function cpuSeconds(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6;
}

/** CPU time and memory of this process, after a garbage collection. */
export function usage(): Usage {
  globalThis.gc?.();
  const { rss, heapUsed } = process.memoryUsage();
  return { cpuS: cpuSeconds(), rssBytes: rss, heapBytes: heapUsed };
}
