import { spawn } from "node:child_process";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { processCpuS } from "../support/cpu.js";
import { freePorts } from "../support/free-ports.js";

/** A broker process. */
export interface Broker {
  readonly url: string;
  /** CPU time so far, in seconds. */
  cpuS(): Promise<number>;
  stop(): Promise<void>;
}

/** Finds a program in PATH or the system folders. */
export function findProgram(name: string): string | undefined {
  const folders = (process.env.PATH ?? "").split(delimiter);
  return [...folders, "/usr/local/sbin", "/usr/sbin"].map((folder) => join(folder, name)).find(existsSync);
}

function acceptsConnections(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host: "127.0.0.1", port });
    const end = (accepts: boolean): void => {
      socket.destroy();
      resolve(accepts);
    };
    socket.on("connect", () => end(true));
    socket.on("error", () => end(false));
  });
}

/** Starts a broker on a free port: NATS with JetStream, and Redis without persistence. */
export async function startBroker(kind: "nats" | "redis", program: string): Promise<Broker> {
  const [port = 0] = await freePorts(1);
  const folder = mkdtempSync(join(tmpdir(), "simurgh-bench-"));
  const args = {
    nats: ["-a", "127.0.0.1", "-p", String(port), "--jetstream", "--store_dir", folder],
    redis: ["--bind", "127.0.0.1", "--port", String(port), "--save", "", "--appendonly", "no"],
  };
  const child = spawn(program, args[kind], { cwd: folder, stdio: "ignore" });
  const exited = new Promise<void>((resolve) => child.once("exit", () => resolve()));
  for (let tries = 0; !(await acceptsConnections(port)); tries++) {
    if (child.exitCode !== null || tries > 250) throw new Error(`${program} did not start`);
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
  return {
    url: `${kind}://127.0.0.1:${port}`,
    cpuS: async () => processCpuS(child.pid),
    stop: async () => {
      child.kill("SIGKILL");
      await exited;
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
