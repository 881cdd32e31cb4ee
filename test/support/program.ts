import { type ChildProcess, spawn } from "node:child_process";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { until } from "./wait.js";

const root = fileURLToPath(new URL("../..", import.meta.url));
/** The built program `simurgh`. */
export const main = `${root}dist/cli/main.js`;

/** Enough for a fleet to start. */
const lineMsMax = 30_000;

/** Returns the path of a file in `test/fixtures`. */
export const fixture = (name: string): string => `${root}test/fixtures/${name}`;

export interface Ended {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

/** A running program. */
export interface Program {
  readonly pid: number;
  readonly child: ChildProcess;
  /** Its output so far. */
  readonly stdout: string;
  readonly stderr: string;
  readonly ended: Promise<Ended>;
  /** Resolves with the first line of output with this prefix. */
  line(beginning: string): Promise<string>;
}

/** Starts `simurgh …`. Requires a build. */
export function simurgh(args: readonly string[], env: NodeJS.ProcessEnv = {}, input?: string): Program {
  return startBuilt(main, args, env, input);
}

/** Starts `phoenix-load …`. Requires a build. */
export function phoenixLoad(args: readonly string[], env: NodeJS.ProcessEnv = {}): Program {
  return startBuilt(`${root}load/dist/main.js`, args, env);
}

function startBuilt(file: string, args: readonly string[], env: NodeJS.ProcessEnv, input?: string): Program {
  if (!existsSync(file)) throw new Error(`${file} is missing: build first`);
  return startProgram(process.execPath, [file, ...args], env, root, input);
}

/** Starts a program. If it exits before an expected line, the test fails with its output. */
export function startProgram(
  command: string,
  args: readonly string[],
  env: NodeJS.ProcessEnv = {},
  folder = root,
  input?: string,
): Program {
  const {
    PORT: _port,
    SIMURGH_SECRET: _secret,
    PHOENIX_LOAD_SECRET: _loadSecret,
    ...inherited
  } = process.env;
  // Node 20 reads these certificates at each start, which can take longer than the start itself. Our programs stay on this machine.
  if (command === process.execPath) delete inherited.NODE_EXTRA_CA_CERTS;

  const child = spawn(command, args, {
    cwd: folder,
    env: { ...inherited, ...env },
    stdio: [input === undefined ? "ignore" : "pipe", "pipe", "pipe"],
  });
  // The program may exit before it has read its input.
  child.stdin?.on("error", () => {});
  child.stdin?.end(input);
  let [stdout, stderr] = ["", ""];
  let hasExited = false;
  if (child.stdout === null || child.stderr === null) throw new Error("both outputs are pipes");
  child.stdout.setEncoding("utf8").on("data", (text: string) => {
    stdout += text;
  });
  child.stderr.setEncoding("utf8").on("data", (text: string) => {
    stderr += text;
  });
  const ended = new Promise<Ended>((resolve) => {
    child.on("close", (code, signal) => {
      hasExited = true;
      resolve({ code, signal });
    });
  });
  const find = (beginning: string) => stdout.split("\n").find((text) => text.startsWith(beginning));
  return {
    pid: child.pid ?? 0,
    child,
    ended,
    get stdout() {
      return stdout;
    },
    get stderr() {
      return stderr;
    },
    line: async (beginning) => {
      const found = await until(
        () => hasExited || find(beginning),
        `the program prints a line that starts with "${beginning}"`,
        lineMsMax,
      ).catch(() => false);
      const line = find(beginning);
      if (found !== false && line !== undefined) return line;
      throw new Error(`no line starts with "${beginning}":\n${stdout}\n${stderr}`);
    },
  };
}

/** Runs `simurgh …` until it exits. */
export function runSimurgh(args: readonly string[], env: NodeJS.ProcessEnv = {}, input?: string) {
  return untilExit(simurgh(args, env, input));
}

/** Runs `phoenix-load …` until it exits. */
export function runLoad(args: readonly string[], env: NodeJS.ProcessEnv = {}) {
  return untilExit(phoenixLoad(args, env));
}

async function untilExit(program: Program) {
  const { code } = await program.ended;
  return { code, stdout: program.stdout, stderr: program.stderr };
}

/** Whether a process runs. A zombie does not. */
export function isRunning(pid: number): boolean {
  try {
    process.kill(pid, 0);
    const stat = `/proc/${pid}/stat`;
    return !existsSync(stat) || !/\) [ZX] /.test(readFileSync(stat, "utf8"));
  } catch {
    return false;
  }
}

/**
 * Sends SIGSTOP, and returns when all threads of the process have stopped. The signal goes to one of them, and the others go on
 * serving until that one has had its turn.
 */
export function suspend(pid: number): void {
  const threads = `/proc/${pid}/task`;
  const hasStopped = (thread: string) => /\) T /.test(readFileSync(`${threads}/${thread}/stat`, "utf8"));
  const untilMs = performance.now() + 10_000;

  process.kill(pid, "SIGSTOP");
  while (!readdirSync(threads).every(hasStopped)) {
    if (performance.now() > untilMs) throw new Error(`process ${pid} has not stopped`);
  }
}

/** The child processes of a process, and their child processes. */
export function descendants(pid: number): number[] {
  const listing = `/proc/${pid}/task/${pid}/children`;
  const children = readFileSync(listing, "utf8").trim().split(" ").filter(Boolean).map(Number);
  return children.flatMap((child) => [child, ...descendants(child)]);
}
