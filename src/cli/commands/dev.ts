import { type ChildProcess, spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once, setMaxListeners } from "node:events";
import { lstatSync, readdirSync, watch } from "node:fs";
import { basename, dirname, join } from "node:path";
import type { Command } from "commander";
import { DASHBOARD_PATH } from "../../dashboard/dashboard.js";
import { lineWriter } from "../../system/output.js";
import { variables } from "../fleet/messages.js";
import { appPath, launchContext } from "../fleet/release.js";
import { portOption } from "../options.js";
import { browserUrl, loopback } from "../support/ports.js";
import { stopSignals } from "../support/stop-signals.js";

const out = lineWriter(process.stdout);

export function addDev(program: Command): void {
  program
    .command("dev")
    .summary("run one node, and restart it when a file changes")
    .description(
      "Runs an application on one node. Restarts the node when a source file in the folder of the application changes.",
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
  const env = { [variables.store]: "files", ...inherited, [variables.dashboard]: token };

  const stopped = stopSignals()[0].then(() => true);
  out(`dashboard ${browserUrl(loopback, port)}${DASHBOARD_PATH}#token=${token}`);

  let node: ChildProcess | undefined;
  // Also after an error, such as too many watched folders.
  process.on("exit", () => node?.kill("SIGKILL"));

  for (let isStopped = false; !isStopped; ) {
    const changed = changeIn(dirname(path));
    const args = [...process.execArgv, program, "node", path, "--host", loopback, "--port", String(port)];
    if (fresh) args.push("--store", "memory");

    node = spawn(process.execPath, args, { stdio: "inherit", env });
    const exited = once(node, "exit").then(([code]) => code !== null && out("waiting for a change"));

    isStopped = await Promise.race([changed, stopped]);
    // Also works while the application is in an endless loop.
    node.kill("SIGKILL");
    await exited;
  }
}

/**
 * Resolves with false when a source file below a folder changes, also in a new folder. Watches folders, because editors replace
 * files.
 */
function changeIn(root: string): Promise<false> {
  const change = new AbortController();
  // Each folder adds a listener.
  setMaxListeners(0, change.signal);

  return new Promise((resolve) => {
    const add = (folder: string, isNew: boolean) => {
      try {
        watch(folder, { signal: change.signal }, (_event, name) => look(join(folder, name ?? ""), true));
        for (const entry of readdirSync(folder)) look(join(folder, entry), isNew);
      } catch (error) {
        // Such as the volume of a database, which belongs to another user.
        if (Reflect.get(Object(error), "code") !== "EACCES") throw error;
      }
    };
    const look = (path: string, isNew: boolean) => {
      // Other JSON files can be data that the application writes.
      const isSource = /\.[cm]?[jt]sx?$|(package|config)\.json$/.test(path);
      if (isSource && isNew) {
        change.abort();
        resolve(false);
      }
      if (isSource || /^(\.|node_modules$)/.test(basename(path))) return;
      // Symbolic links are not followed, because they can lead to a parent folder.
      if (lstatSync(path, { throwIfNoEntry: false })?.isDirectory()) add(path, isNew);
    };
    add(root, false);
  });
}
