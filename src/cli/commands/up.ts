import { randomBytes } from "node:crypto";
import type { Command } from "commander";
import { type AutoscalePolicy, policyDefaults } from "../../cluster/autoscale/policy.js";
import { DASHBOARD_PATH } from "../../dashboard/dashboard.js";
import { lineLogger } from "../../system/logger.js";
import { availableMemoryBytes, MIB } from "../../system/memory.js";
import { type BalancerChoice, chooseBalancer } from "../balancer/choose-balancer.js";
import { controlPath, fleetFolder, removeFleetFolder } from "../control/folder.js";
import { nodesMax } from "../control/messages.js";
import { type ControlHandler, startControl } from "../control/server.js";
import { describeEngine } from "../engine.js";
import { startAutoscaler } from "../fleet/autoscaler.js";
import { Fleet, refused } from "../fleet/fleet.js";
import { openFleetHealthPort } from "../fleet/health-port.js";
import { variables } from "../fleet/messages.js";
import { appPath, launchContext, type Release } from "../fleet/release.js";
import { requestHandler } from "../fleet/request-handler.js";
import type { FleetSettings } from "../fleet/settings.js";
import { defaultsOf } from "../node/chosen-settings.js";
import { warnOnPlatform } from "../node/settings-check.js";
import {
  addServerOptions,
  choiceOption,
  loadPolicy,
  readBounds,
  readHost,
  type ScaleBounds,
  type ServerOptions,
  secondsOption,
  wholeNumber,
} from "../options.js";
import { storeFolder } from "../store.js";
import { endWithNpm } from "../support/npm-parent.js";
import {
  browserUrl,
  freePorts,
  isLoopback,
  listenAddresses,
  loopback,
  reservePort,
} from "../support/ports.js";
import { createPrinter, type Printer } from "../support/printer.js";
import { stopSignals } from "../support/stop-signals.js";
import { logUnhandled } from "../support/unhandled-errors.js";

interface UpOptions extends ServerOptions {
  readonly nodes: number;
  readonly balancer: BalancerChoice;
  readonly host: string;
  readonly connectionsMax?: number;
  readonly readyTimeout: number;
  readonly autoscale?: ScaleBounds;
  readonly policy?: string;
  /** The settings that no flag or variable has set. */
  readonly defaults: readonly string[];
}

const help = `
Each node is a process on this machine. A node that dies is restarted. When every node is ready, "ready http://..." is
printed. Ctrl-C stops the fleet without a drain; a second Ctrl-C kills it.

While the fleet runs:
  simurgh nodes              list the nodes
  simurgh scale 6            change the number of nodes
  simurgh drain NAME         drain and remove a node
  simurgh deploy             replace all nodes, one by one

The cluster secret is random by default. So is the dashboard token, if only this machine can connect. The
nodes listen on loopback, so nodes on other machines cannot connect to them.`;

const hostAbout = "address for clients; localhost: only this machine can connect";
const balancerAbout = "load balancer; auto: HAProxy if it is installed, otherwise the embedded one";
const connectionsAbout =
  "maximum number of clients (default with HAProxy: 65536, or half of the open file limit)";

/** What to try with a new fleet. Printed on a terminal only. */
function nextSteps(port: number): string {
  const at = port === 4000 ? "" : ` --port ${port}`;
  return `
Open it in several tabs: they connect to different nodes. Then, in another terminal:
  npx simurgh nodes${at}      list the nodes and their clients
  npx simurgh scale 5${at}    run five nodes
  npx simurgh deploy${at}     replace all nodes, one by one; the tabs reconnect`;
}

export function addUp(program: Command): void {
  const command = program
    .command("up")
    .summary("run several nodes behind a load balancer")
    .description("Runs an application on several nodes behind a load balancer.");
  addServerOptions(command, "files")
    .option("--nodes <count>", "number of nodes", wholeNumber(1, nodesMax), 3)
    .option("--host <host>", hostAbout, readHost, "localhost")
    .addOption(choiceOption("--balancer <kind>", balancerAbout, ["auto", "embedded", "haproxy"]))
    .addOption(secondsOption("--ready-timeout <seconds>", "maximum time until a node is ready", 30))
    .option("--connections-max <count>", connectionsAbout, wholeNumber(1, 1_000_000))
    .option("--autoscale <min..max>", "scale the number of nodes with load, such as 2..6", readBounds)
    .option("--policy <file>", "JSON file with the policy for --autoscale; see docs/autoscaling.md")
    .addHelpText("after", help)
    .action(async (app: string, options: UpOptions) => {
      const isChosen = command.getOptionValueSource("nodes") !== "default";
      await up(app, { ...options, nodes: sizeOf(options, isChosen, command), defaults: defaultsOf(command) });
    });
}

function sizeOf({ nodes, autoscale, policy }: UpOptions, isChosen: boolean, command: Command): number {
  if (autoscale === undefined) {
    if (policy !== undefined) command.error("error: --policy needs --autoscale MIN..MAX");
    return nodes;
  }

  const { minNodes, maxNodes } = autoscale;
  if (!isChosen) return minNodes;
  if (nodes < minNodes || nodes > maxNodes)
    command.error(`error: --nodes must be within --autoscale ${minNodes}..${maxNodes}`);
  return nodes;
}

async function up(app: string, options: UpOptions): Promise<void> {
  const [stopped, killed] = stopSignals();
  endWithNpm();

  const printer = createPrinter(options.logFormat);
  const { out, err } = printer;
  const logger = lineLogger({ level: options.logLevel, format: options.logFormat });
  logUnhandled("unhandledRejection", logger);

  warnOnPlatform(logger);

  const context = launchContext();
  const { readyNeedsEngine } = options;
  const ofFlags = readyNeedsEngine && { [variables.readyNeedsEngine]: readyNeedsEngine };
  const release = { ...context, app, env: { ...context.env, ...ofFlags } };
  // Throws if the file is missing.
  appPath(release);
  const policy = options.autoscale && (await loadPolicy(options.policy, options.autoscale));
  const [port = options.port] = options.port === 0 ? await freePorts(1) : [];
  // The load balancer listens only after the nodes do.
  reservePort(port);

  let handle: ControlHandler = async () => {
    throw refused("the fleet is starting");
  };
  const control = await startControl(controlPath(port), (request, progress) => handle(request, progress));

  try {
    const { fleet, dashboard } = await createFleet({ ...options, port }, release, policy, printer);
    const handler = requestHandler(fleet, policy !== undefined, err);
    handle = handler.handle;
    const health = await openFleetHealthPort(options.healthPort, () => fleet.nodes);

    const started = fleet.start().then(() => {
      out(`metrics ${browserUrl(loopback, health.port)}/metrics`);
      if (dashboard !== undefined) out(`dashboard ${dashboard}`);
      printReady({ ...options, port }, printer);
      logUnhandled("uncaughtException", logger);

      const isPaused = () => handler.isBusy() || !fleet.isUp;
      const drainMsMax = options.drainTimeout * 1_000;
      if (policy !== undefined) startAutoscaler({ fleet, policy, drainMsMax, isPaused, out, err });
      return stopped;
    });

    try {
      const signal = await Promise.race([started, stopped]);
      out(`${signal} received, stopping`);
    } finally {
      health.close();
      await fleet.stop(killed);
    }
  } finally {
    await control.close();
    await removeFleetFolder(port);
  }
}

function printReady({ host, port, logFormat }: UpOptions, { out }: Printer): void {
  out(`ready ${browserUrl(host, port)}`);

  if (process.stdout.isTTY && logFormat === "text") out(nextSteps(port));
  // In a container or on a hosting platform, this is often the reason why no client can connect.
  else if (host === "localhost") out("only this machine can connect: see --host");
}

/** Chooses the load balancer and the settings of the nodes. `dashboard`: the address to print. */
async function createFleet(
  options: UpOptions,
  release: Release,
  policy: AutoscalePolicy | undefined,
  printer: Printer,
) {
  const { nodes: size, engine, host, port, logLevel, logFormat } = options;
  const addresses = await listenAddresses(host, port);
  const isLocal = addresses.every(isLoopback);

  const balancerOutput = printer.from("balancer");
  const { balancer, why } = chooseBalancer({
    choice: options.balancer,
    listen: addresses,
    connectionsMax: options.connectionsMax,
    folder: fleetFolder(port),
    logger: lineLogger({
      level: logLevel,
      format: logFormat,
      write: (line) => balancerOutput.err(line.trimEnd()),
    }),
  });

  const about = `engine ${await describeEngine(engine)}, balancer ${balancer.kind} (${why})`;
  printer.out(`${size} nodes of ${appPath(release)}, ${about}`);

  const given = process.env[variables.dashboard];
  // Without a given token, the dashboard is off if other machines can connect.
  const defaultToken = !given && isLocal ? randomSecret() : "";
  const token = given || defaultToken;
  // A token that was given is known to the operator, and does not belong in logs.
  const dashboard = `${browserUrl(host, port)}${DASHBOARD_PATH}${given ? "" : `#token=${token}`}`;

  const args = [
    `--engine=${engine}`,
    `--log-level=${logLevel}`,
    `--log-format=${logFormat}`,
    `--drain-timeout=${options.drainTimeout}`,
  ];
  const settings: FleetSettings = {
    startEnv: release.env,
    defaults: options.defaults,
    engine,
    store: options.store,
    prefix: options.prefix,
    healthPort: options.healthPort,
    storeFolder: storeFolder(),
    memoryMbOfNode: memoryMbOfNode(options),
    isLocal,
    balancerName: randomSecret(),
    signals: policy?.signals === policyDefaults.signals ? undefined : policy?.signals,
    randomSecret: process.env[variables.secret] ? undefined : randomSecret(),
    defaultToken,
  };

  const startMsMax = options.readyTimeout * 1_000;
  const fleet = new Fleet({ release, size, args, settings, startMsMax, balancer, printer });
  return { fleet, dashboard: token === "" ? undefined : dashboard };
}

/** The nodes share the memory. One more share is for this process, and for the additional node of a deploy. */
function memoryMbOfNode({ nodes, autoscale }: UpOptions): number {
  const shares = (autoscale?.maxNodes ?? nodes) + 1;
  return Math.ceil(availableMemoryBytes() / MIB / shares);
}

const randomSecret = () => randomBytes(32).toString("base64url");
