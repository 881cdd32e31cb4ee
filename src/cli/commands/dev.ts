import { type ChildProcess, spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { existsSync, realpathSync } from "node:fs";
import { dirname, relative } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import type { Command } from "commander";
import { DASHBOARD_PATH } from "../../dashboard/dashboard.js";
import { lineWriter } from "../../system/output.js";
import { Restarts } from "../dev/restarts.js";
import { importWatcher, POLL_MS, watchFolder } from "../dev/watch.js";
import { isOwnMessage, type NodeCommand, type NodeMessage, variables } from "../fleet/messages.js";
import { appPath, launchContext } from "../fleet/release.js";
import { importedFiles, reportingEnv } from "../node/import-reports.js";
import { portOption } from "../options.js";
import { endWithNpm, isNpmWaiting } from "../support/npm-parent.js";
import { browserUrl, loopback } from "../support/ports.js";
import { stopSignals } from "../support/stop-signals.js";
import { withYoungGenerationLimit } from "../support/young-generation.js";

const out = lineWriter(process.stdout);

/** A node reports its status every second. One that is silent for this long during its stop is in an endless loop. */
const SILENCE_MS_MAX = 2_000;

export function addDev(program: Command): void {
  program
    .command("dev")
    .summary("run one node and restart it when a file changes")
    .description(
      "Runs an application on one node. Restarts the node when a source file changes in the application's folder or among its imports.",
    )
    .argument("[app]", "the module of the application", "./app.js")
    .addOption(portOption("port for clients, instead of the one in `listen`"))
    .option(
      "--fresh",
      "start with no rooms after every restart: use the memory store and leave stored rooms untouched",
    )
    .action(dev);
}

interface DevOptions {
  readonly port: number;
  readonly fresh?: boolean;
}

async function dev(app: string, { port, fresh = false }: DevOptions, command: Command): Promise<void> {
  const { program, folder, env: inherited } = launchContext();
  const path = appPath({ app, folder });
  const token = randomBytes(32).toString("base64url");
  const chosenStore = inherited[variables.store]?.trim();
  const env = {
    ...inherited,
    [variables.store]: chosenStore || "files",
    [variables.dashboard]: token,
    [variables.defaults]: fresh || chosenStore ? "" : "store",
    ...reportingEnv,
  };

  const stopped = stopSignals()[0].then(() => true);
  if (isNpmWaiting()) endWithNpm();

  let announcedPort: number | undefined;
  let node: ChildProcess | undefined;
  // Also after an error, such as too many watched folders.
  process.on("exit", () => node?.kill("SIGKILL"));

  // Node reports its imports by their real paths.
  const root = realpathSync(dirname(path));
  const nameOf = (file: string): string => relative(process.cwd(), file);
  const restarts = new Restarts((file) =>
    out(
      `not restarting: ${nameOf(file)} changes on every start. If you have just edited it, save it again in a few seconds`,
    ),
  );
  const watchImport = importWatcher(root, (file) => restarts.fileWritten(file));

  // A node with an IPC channel does not set this limit itself.
  const flags = withYoungGenerationLimit(process.execArgv, inherited.NODE_OPTIONS);
  const args = [...flags, program, "node", path, "--host", loopback];
  if (command.getOptionValueSource("port") !== "default") args.push("--port", String(port));
  if (fresh) args.push("--store", "memory");

  for (let isStopped = false; !isStopped; ) {
    const changed = restarts.nodeStarts().then((file) => {
      out(`restarting: ${nameOf(file)} has changed`);
      return false;
    });
    const watching = new AbortController();
    watchFolder(root, watching.signal, (file) => restarts.fileWritten(file));

    node = spawn(process.execPath, args, { stdio: ["inherit", "inherit", "inherit", "ipc"], env });
    let isListening = false;
    node.on("message", (message) => {
      for (const file of importedFiles(message)) {
        restarts.nodeImports(file);
        watchImport(file);
      }

      if (isListening || !isOwnMessage<NodeMessage>(message)) return;

      if (message.type !== "simurgh:listening") {
        isListening = true;
        restarts.nodeListens();
      } else if (message.port !== announcedPort) {
        announcedPort = message.port;
        out(`dashboard ${browserUrl(loopback, message.port)}${DASHBOARD_PATH}#token=${token}`);
      }
    });

    let isAskedToStop = false;
    const exited = once(node, "exit").then(([code]) => {
      restarts.nodeExited();
      if (code !== null && !isAskedToStop) out("waiting for a change");
    });

    isStopped = await Promise.race([changed, stopped]);
    isAskedToStop = true;
    if (isListening) askToStop(node);
    else node.kill("SIGKILL");

    await exited;
    watching.abort();

    // A build can delete the application before it writes the new one.
    while (!isStopped && !existsSync(path)) isStopped = await Promise.race([pause(POLL_MS, false), stopped]);
  }
}

/** A killed node would keep the leases of its tasks, and each restart would count as a crash for them. */
function askToStop(node: ChildProcess): void {
  const kill = (): void => void node.kill("SIGKILL");
  const silence = setTimeout(kill, SILENCE_MS_MAX).unref();
  node.on("message", () => silence.refresh());

  // This fails if the node has exited, or if the application has closed the channel.
  node.send({ type: "simurgh:stop" } satisfies NodeCommand, (error) => error && kill());
}
