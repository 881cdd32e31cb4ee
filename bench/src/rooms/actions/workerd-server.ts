import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { createInterface } from "node:readline";
import { sum } from "../../stats.js";
import { processCpuS } from "../../support/cpu.js";
import { numberAt } from "./model.js";
import type { Server } from "./server.js";

const MODULES = ["durable-object.js", "model.js"];

/** The service `internet` allows no address, so the worker reaches nothing. */
const CONFIG = `using Workerd = import "/workerd/workerd.capnp";
const config :Workerd.Config = (
  services = [
    (name = "main", worker = (
      modules = [${MODULES.map((name) => `(name = "${name}", esModule = embed "${name}")`).join(", ")}],
      compatibilityDate = "2025-01-01",
      durableObjectNamespaces = [(className = "Room", uniqueKey = "rooms", enableSql = true)],
      durableObjectStorage = (localDisk = "disk"),
      bindings = [(name = "ROOMS", durableObjectNamespace = "Room")]
    )),
    (name = "disk", disk = (path = "data", writable = true)),
    (name = "internet", network = (allow = []))
  ],
  sockets = [(name = "http", address = "127.0.0.1:0", http = (), service = "main")]
);`;

/** The program of the npm package `workerd`, if it is installed. `WORKERD` is the folder of a package that is installed elsewhere. */
export function findWorkerd(): string | undefined {
  const load: (name: string) => { default: string } = createRequire(import.meta.url);
  if (process.env.WORKERD) return load(resolve(process.env.WORKERD)).default;

  try {
    return load("workerd").default;
  } catch {
    return undefined;
  }
}

/** A Durable Object for each room, with SQLite in a temporary folder. */
export function workerdServer(program: string): Server {
  const folder = createFolder();
  let running: ChildProcess | undefined;
  let port = 0;

  async function start(): Promise<void> {
    // Without variables, because some turn on telemetry.
    const child = spawn(program, ["serve", "config.capnp", "--control-fd", "1"], {
      cwd: folder,
      env: {},
      stdio: ["ignore", "pipe", "inherit"],
    });
    running = child;

    for await (const line of createInterface(child.stdout)) {
      port = numberAt(JSON.parse(line), "port");
      return;
    }
    throw new Error("workerd did not start");
  }

  async function kill(): Promise<void> {
    if (running?.kill("SIGKILL")) await once(running, "exit");
  }

  async function countOf(topic: string): Promise<number> {
    const response = await fetch(`http://127.0.0.1:${port}/?topic=${topic}`);
    return numberAt(await response.json(), "count");
  }

  return {
    start,
    ports: () => [port],
    cpuS: async () => processCpuS(running?.pid),
    count: async (topics) => sum(await Promise.all(topics.map(countOf))),

    async restart() {
      await kill();
      await start();
    },

    async stop() {
      await kill();
      rmSync(folder, { recursive: true, force: true });
    },
  };
}

function createFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), "simurgh-bench-"));

  mkdirSync(join(folder, "data"));
  writeFileSync(join(folder, "config.capnp"), CONFIG);
  for (const name of MODULES) copyFileSync(new URL(name, import.meta.url), join(folder, name));
  return folder;
}
