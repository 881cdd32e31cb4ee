import { type ChildProcess, spawn } from "node:child_process";
import { createWriteStream } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { pinned } from "../process.js";

/** The folder of this version. */
const here = fileURLToPath(new URL(".", import.meta.resolve("simurgh/package.json")));
const programIn = (checkout: string) => join(checkout, "dist/cli/main.js");

/** The built program. */
export const simurgh = programIn(here);

const readyMsMax = 60_000;

/** A node, read from the output of `simurgh up`. */
export interface FleetNode {
  readonly pid: number;
  /** Undefined: it is not ready. */
  readonly port: number | undefined;
}

interface FleetOptions {
  /** The application of the nodes. Default: the one of this benchmark. */
  readonly app?: string;
  /** The nodes and the load balancer share this core. */
  readonly core?: number | undefined;
  /** The folder of another version, built. Default: this one. */
  readonly checkout?: string | undefined;
}

/** A fleet of `simurgh up`. */
export class Fleet {
  readonly nodes = new Map<string, FleetNode>();
  readonly #child: ChildProcess;
  readonly #ended: Promise<number | null>;
  /** The addresses that `simurgh up` prints, such as `metrics`. */
  readonly addresses: Record<string, string> = {};
  port = 0;

  /** The program of its version. */
  readonly program: string;

  private constructor(child: ChildProcess, program: string) {
    this.#child = child;
    this.program = program;
    this.#ended = new Promise((resolve) => child.once("close", resolve));
  }

  /** Starts a fleet and waits until it is ready. Its output goes to a log file in the folder. */
  static async start(
    args: readonly string[],
    folder: string,
    name: string,
    { core, checkout = here, app = join(checkout, "bench/dist/fleet/app.js") }: FleetOptions = {},
  ): Promise<Fleet> {
    const main = programIn(checkout);
    const options = ["up", app, "--port", "0", "--log-level", "info", ...args];
    const [program, ...rest] = pinned(core, [process.execPath, main, ...options]);
    const env = { ...process.env, SIMURGH_STORE_FOLDER: join(folder, `${name}.store`) };
    const child = spawn(program, rest, { env, stdio: ["ignore", "pipe", "pipe"] });

    const fleet = new Fleet(child, main);
    const logPath = join(folder, `${name}.up.log`);
    const log = createWriteStream(logPath);
    const stamp = () => new Date().toISOString().slice(11, 23);
    createInterface({ input: child.stderr }).on("line", (line) => log.write(`${stamp()} ${line}\n`));
    const ready = new Promise<void>((resolve) => {
      createInterface({ input: child.stdout }).on("line", (line) => {
        log.write(`${stamp()} ${line}\n`);
        fleet.#read(line);
        if (fleet.port > 0) resolve();
      });
    });
    const failed = new Promise<never>((_, reject) => {
      setTimeout(() => reject(new Error("the fleet was not ready in time")), readyMsMax).unref();
      void fleet.#ended.then((code) =>
        reject(new Error(`simurgh up exited with code ${code}; see ${logPath}`)),
      );
    });
    failed.catch(() => {});
    await Promise.race([ready, failed]);
    return fleet;
  }

  #read(line: string): void {
    const [, kind, address = ""] = /^(metrics|dashboard) (http\S+)$/.exec(line) ?? [];
    if (kind !== undefined) this.addresses[kind] = address;
    const ready = /^ready http:\/\/.*:(\d+)$/.exec(line);
    if (ready !== null) this.port = Number(ready[1]);
    const [, name = "", what = ""] = /^(n\d+@\S+) (.*)$/.exec(line) ?? [];
    const pid = /^starting \(pid (\d+)/.exec(what)?.[1];
    const port = /^ready at http:\/\/.*:(\d+)$/.exec(what)?.[1];
    const known = this.nodes.get(name);
    if (pid !== undefined) this.nodes.set(name, { pid: Number(pid), port: undefined });
    else if (port !== undefined && known !== undefined)
      this.nodes.set(name, { ...known, port: Number(port) });
    else if (/^(died|stopped|removed)/.test(what)) this.nodes.delete(name);
  }

  async stop(): Promise<void> {
    this.#child.kill("SIGTERM");
    await this.#ended;
  }
}
