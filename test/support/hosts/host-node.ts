import { mkdtempSync, rmSync } from "node:fs";
import { request } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { fixture, type Program, startProgram } from "../program.js";
import { type Host, HostNetwork } from "./host-network.js";

const main = fileURLToPath(new URL("../../../dist/cli/main.js", import.meta.url));

/** One line of a node's log. */
export interface LogEvent {
  readonly atMs: number;
  readonly level: string;
  readonly text: string;
}

/** The response to `/view`. */
export interface View {
  readonly name: string;
  /** The linked nodes. */
  readonly nodes: readonly string[];
  readonly stats: Readonly<Record<string, number>>;
}

/** `2026-01-31T12:00:00.000Z INFO  mesh node up node=…` */
const logLine = /^(\d{4}-\S+Z) ([A-Z]+) +(.*)$/;

/** A `simurgh node` process on a host. */
export class HostNode {
  readonly host: Host;
  readonly label: string;
  readonly program: Program;
  readonly events: LogEvent[] = [];
  /** A Unix socket to the node's port, for clients in any namespace. */
  readonly socketPath: string;
  readonly #folder: string;

  /** Starts the node. Does not wait until it is ready. `args` are added to `simurgh node APP --host ADDRESS`. */
  constructor(host: Host, args: readonly string[], secret: string, storeFolder: string, label = host.label) {
    this.host = host;
    this.label = label;
    this.#folder = mkdtempSync(join(tmpdir(), "simurgh-host-"));
    this.socketPath = join(this.#folder, "socket");
    const command = [main, "node", fixture("hosts-app.mjs"), "--host", host.address, ...args];
    this.program = startProgram(...HostNetwork.within(host, process.execPath, command), {
      SIMURGH_SECRET: secret,
      SIMURGH_STORE: "files",
      SIMURGH_STORE_FOLDER: storeFolder,
      TEST_SOCKET: this.socketPath,
    });
    let rest = "";
    this.program.child.stderr?.on("data", (text: string) => {
      const lines = (rest + text).split("\n");
      rest = lines.pop() ?? "";
      for (const line of lines) this.#onLine(line);
    });
  }

  /** Resolves with the name of the node when it listens. */
  async name(): Promise<string> {
    return (await this.program.line("")).split(" ")[0] ?? "";
  }

  /** The time of the first log line: the code is loaded, and discovery has not started. */
  get beganMs(): number {
    return this.events.find(({ text }) => text === "node begins")?.atMs ?? Number.NaN;
  }

  /** The log lines since `sinceMs` that start with `beginning`. */
  since(sinceMs: number, beginning: string): LogEvent[] {
    return this.events.filter(({ atMs, text }) => atMs >= sinceMs && text.startsWith(beginning));
  }

  signal(signal: NodeJS.Signals): void {
    this.program.child.kill(signal);
  }

  /** Kills the node and deletes its files. */
  async kill(): Promise<void> {
    this.signal("SIGKILL");
    await this.program.ended;
    rmSync(this.#folder, { recursive: true, force: true });
  }

  async view(): Promise<View> {
    return JSON.parse((await this.#get("/view")).text);
  }

  /** Whether load balancers send new clients to this node. */
  async isReady(): Promise<boolean> {
    return (await this.#get("/ready")).status === 200;
  }

  #get(path: string): Promise<{ readonly status: number | undefined; readonly text: string }> {
    return new Promise((resolve, reject) => {
      const outgoing = request({ socketPath: this.socketPath, path, timeout: 2_000 }, (response) => {
        let text = "";
        response.setEncoding("utf8");
        response.on("data", (part: string) => {
          text += part;
        });
        response.on("end", () => resolve({ status: response.statusCode, text }));
      });
      outgoing.on("timeout", () => outgoing.destroy(new Error(`${this.label} does not respond`)));
      outgoing.on("error", reject);
      outgoing.end();
    });
  }

  #onLine(line: string): void {
    const [, time = "", level = "", text = ""] = logLine.exec(line) ?? [];
    if (text !== "") this.events.push({ atMs: Date.parse(time), level, text });
  }
}
