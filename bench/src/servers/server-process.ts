import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect } from "node:net";
import { setTimeout as pause } from "node:timers/promises";
import type { Usage } from "../process.js";
import { sum } from "../stats.js";
import { processCpuS } from "../support/cpu.js";
import { freePorts } from "../support/free-ports.js";

const RETRY_MS = 20;

/** A server that knows nothing of the bench. It listens at `PORT`, and is measured from outside. Needs Linux. */
export class ServerProcess {
  readonly port: number;
  readonly #child: ChildProcess;
  readonly #kill = (): void => void this.#child.kill("SIGKILL");

  private constructor(child: ChildProcess, port: number) {
    this.port = port;
    this.#child = child;
    process.on("exit", this.#kill);
  }

  /** Resolves when the server accepts connections. If it exits before `stop`, so does this process. */
  static async start(
    [program, ...args]: readonly [string, ...string[]],
    env: NodeJS.ProcessEnv,
  ): Promise<ServerProcess> {
    const [port = 0] = await freePorts(1);
    const child = spawn(program, args, {
      env: { ...process.env, ...env, PORT: String(port) },
      stdio: ["ignore", "ignore", "inherit"],
    });
    child.on("exit", (code, signal) => {
      if (child.killed) return;
      console.error(`${[program, ...args].join(" ")} exited (${signal ?? code})`);
      process.exit(1);
    });

    const server = new ServerProcess(child, port);
    while (!(await accepts(port))) await pause(RETRY_MS);
    return server;
  }

  /** The CPU time and resident memory of the process and its children. */
  usage(): Usage {
    const { pid } = this.#child;
    const children = readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8").match(/\d+/g) ?? [];
    const pids = [pid, ...children.map(Number)];

    return { cpuS: sum(pids.map(processCpuS)), rssBytes: sum(pids.map(rssBytesOf)), heapBytes: Number.NaN };
  }

  async stop(): Promise<void> {
    process.off("exit", this.#kill);
    this.#kill();
    await once(this.#child, "exit");
  }
}

function rssBytesOf(pid: number | undefined): number {
  const kilobytes = /^VmRSS[^\d]+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1];
  return Number(kilobytes) * 1_024;
}

function accepts(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(port, "127.0.0.1", () => {
      socket.destroy();
      resolve(true);
    });
    socket.on("error", () => resolve(false));
  });
}
