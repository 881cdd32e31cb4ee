import { type ChildProcess, spawn } from "node:child_process";
import { existsSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { dirname } from "node:path";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { request } from "../../system/node-http.js";
import { apartFromTerminal } from "../../system/windows.js";
import { loopback } from "../support/ports.js";
import { withYoungGenerationLimit } from "../support/young-generation.js";
import { type NodeCommand, variables } from "./messages.js";
import { appPath, type Release } from "./release.js";

/** The settings of one node. They are the same after a restart. */
export interface NodePlan {
  readonly name: string;
  readonly release: Release;
  /** The mesh addresses of the other nodes, as `name@host:port`. Called at each start. */
  readonly peers: () => Promise<readonly string[]>;
  /** Further arguments of `simurgh node`. */
  readonly args: readonly string[];
  /** Variables that replace those of the release. */
  readonly env: Readonly<Record<string, string>>;
  /** From the start of the process until the node is ready. Then it is killed. */
  readonly startMsMax: number;
}

/** Where one process of a node listens, and where the other nodes do. */
export interface NodeAddresses {
  readonly port: number;
  readonly meshPort: number;
  readonly peers: readonly string[];
}

export interface NodeOutput {
  out(line: string): void;
  err(line: string): void;
}

/**
 * Starts the process of a node. Only `up` receives Ctrl-C, and the node stops when the IPC channel closes. Can throw, for
 * example without free memory.
 */
export function spawnNode(plan: NodePlan, addresses: NodeAddresses, output: NodeOutput): ChildProcess {
  const { port, meshPort, peers } = addresses;
  const { program, folder, env } = plan.release;
  const app = appPath(plan.release);
  // The working directory of a command can be deleted later.
  const cwd = existsSync(folder) ? folder : dirname(app);

  // Nodes get the arguments of this process, such as `--import`. Two processes cannot use one debugger port. Env files are
  // already read, and a new release can lack them: `--env-file=.env` or `--env-file .env`.
  const inherited = process.execArgv.filter(
    (flag, at, all) => !/^--(inspect|env-file)/.test(flag) && !/^--env-file[^=]*$/.test(all[at - 1] ?? ""),
  );
  const flags = withYoungGenerationLimit(inherited, env.NODE_OPTIONS);
  const args = [
    ...["--name", plan.name, "--host", loopback, "--port", String(port)],
    ...["--health-port", "0", "--mesh-port", String(meshPort)],
    ...(peers.length === 0 ? [] : ["--peers", peers.join(",")]),
    ...plan.args,
  ];

  const child = spawn(process.execPath, [...flags, program, "node", app, ...args], {
    cwd,
    stdio: ["ignore", "pipe", "pipe", "ipc"],
    ...apartFromTerminal,
    env: { ...env, PWD: cwd, ...plan.env, [variables.supervised]: "1" },
  });

  // Undefined, despite the types, if the process has too many open files. The event "error" follows.
  if (child.stdout) createInterface({ input: child.stdout }).on("line", output.out);
  if (child.stderr) createInterface({ input: child.stderr }).on("line", output.err);
  return child;
}

/** Sends a command to a node. False: the channel is closed. */
export function sendCommand(child: ChildProcess, command: NodeCommand): boolean {
  if (!child.connected) return false;

  // If the node has just exited, the event "exit" follows.
  child.send(command, () => {});
  return true;
}

/** Reads a page of a node. Without `fetch`, which can use the proxy of a company. */
export async function askNode(port: number | undefined, path: string, limitMs: number): Promise<string> {
  const options = { host: loopback, port, path, agent: false, signal: AbortSignal.timeout(limitMs) } as const;
  const answer = new Promise<IncomingMessage>((resolve, reject) => {
    request(options, resolve).on("error", reject).end();
  });
  return text(await answer);
}
