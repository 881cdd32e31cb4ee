import { type ChildProcess, spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once, setMaxListeners } from "node:events";
import { existsSync, lstatSync, readdirSync, realpathSync, watch, watchFile } from "node:fs";
import { basename, dirname, join, relative, sep } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import type { Command } from "commander";
import { DASHBOARD_PATH } from "../../dashboard/dashboard.js";
import { lineWriter } from "../../system/output.js";
import { variables } from "../fleet/messages.js";
import { appPath, launchContext } from "../fleet/release.js";
import { importedFiles, reportingEnv } from "../node/import-reports.js";
import { portOption } from "../options.js";
import { browserUrl, loopback } from "../support/ports.js";
import { stopSignals } from "../support/stop-signals.js";
import { withYoungGenerationLimit } from "../support/young-generation.js";

const out = lineWriter(process.stdout);

/** Other JSON files can be data that the application writes. */
const sourceFile = /\.[cm]?[jt]sx?$|(package|config)\.json$/;
/** Installed packages, and hidden files such as the output of a bundler. */
const ignoredName = /^(\.(?!\.$)|node_modules$)/;

const pollMs = 200;

export function addDev(program: Command): void {
  program
    .command("dev")
    .summary("run one node, and restart it when a file changes")
    .description(
      "Runs an application on one node. Restarts the node when a source file changes that is in the folder of the application, or that it imports.",
    )
    .argument("[app]", "the module of the application", "./app.js")
    .addOption(portOption("port for clients"))
    .option(
      "--fresh",
      "begin without rooms after each restart: use the memory store, and leave stored rooms alone",
    )
    .action(dev);
}

interface DevOptions {
  readonly port: number;
  readonly fresh?: boolean;
}

async function dev(app: string, { port, fresh = false }: DevOptions): Promise<void> {
  const { program, folder, env: inherited } = launchContext();
  const path = appPath({ app, folder });
  const token = randomBytes(32).toString("base64url");
  const env = {
    [variables.store]: "files",
    ...inherited,
    [variables.dashboard]: token,
    [variables.defaults]: fresh || inherited[variables.store] ? "" : "store",
    ...reportingEnv,
  };

  const stopped = stopSignals()[0].then(() => true);
  out(`dashboard ${browserUrl(loopback, port)}${DASHBOARD_PATH}#token=${token}`);

  let node: ChildProcess | undefined;
  // Also after an error, such as too many watched folders.
  process.on("exit", () => node?.kill("SIGKILL"));

  let restart = new AbortController();
  const watchImport = importWatcher(dirname(path), () => restart.abort());
  // A node with an IPC channel does not set this limit itself.
  const flags = withYoungGenerationLimit(process.execArgv, inherited.NODE_OPTIONS);

  for (let isStopped = false; !isStopped; ) {
    restart = new AbortController();
    const changed = once(restart.signal, "abort").then(() => false);
    abortAtChange(dirname(path), restart);

    const args = [...flags, program, "node", path, "--host", loopback, "--port", String(port)];
    if (fresh) args.push("--store", "memory");

    node = spawn(process.execPath, args, { stdio: ["inherit", "inherit", "inherit", "ipc"], env });
    node.on("message", (message) => importedFiles(message).forEach(watchImport));
    const exited = once(node, "exit").then(([code]) => code !== null && out("waiting for a change"));

    isStopped = await Promise.race([changed, stopped]);
    // Also works while the application is in an endless loop.
    node.kill("SIGKILL");
    await exited;

    // A build can delete the application before it writes the new one.
    while (!isStopped && !existsSync(path)) isStopped = await Promise.race([pause(pollMs, false), stopped]);
  }
}

/** Aborts when a source file below a folder changes, also in a new folder. Watches folders, because editors replace files. */
function abortAtChange(root: string, change: AbortController): void {
  // Each folder adds a listener.
  setMaxListeners(0, change.signal);

  const add = (folder: string, isNew: boolean) => {
    try {
      watch(folder, { signal: change.signal }, (_event, name) => look(join(folder, name ?? ""), true));
      for (const entry of readdirSync(folder)) look(join(folder, entry), isNew);
    } catch (error) {
      const { code } = Object(error);
      if (code === "ENOENT") change.abort();
      // A folder can belong to another user, such as the volume of a database.
      else if (code !== "EACCES") throw error;
    }
  };
  const look = (path: string, isNew: boolean) => {
    const isSource = sourceFile.test(path);
    if (isSource && isNew) change.abort();
    if (isSource || ignoredName.test(basename(path))) return;
    // Symbolic links are not followed, because they can lead to a parent folder.
    if (lstatSync(path, { throwIfNoEntry: false })?.isDirectory()) add(path, isNew);
  };
  add(root, false);
}

/**
 * Returns a function that watches an imported source file from then on, if it is outside of `root`. Polls, because a build can
 * replace the whole folder of the file.
 */
function importWatcher(root: string, onChange: () => void): (path: string) => void {
  // Node reports real paths, so a linked package of the workspace is not in `node_modules`.
  const realRoot = realpathSync(root);
  const watched = new Set<string>();

  return (path) => {
    const names = relative(realRoot, path).split(sep);
    const isOwnSource = sourceFile.test(path) && !names.some((name) => ignoredName.test(name));
    if (!isOwnSource || names[0] !== ".." || watched.has(path)) return;

    watched.add(path);
    watchFile(path, { interval: pollMs }, (stats) => {
      // Vite imports a temporary file at each start, and deletes it.
      if (stats.isFile()) onChange();
    });
  };
}
