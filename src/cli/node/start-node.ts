import { createHmac } from "node:crypto";
import { setImmediate as nextTurn } from "node:timers/promises";
import { local } from "../../adapters/memory/local-engine.js";
import { type MeshAdapter, mesh } from "../../adapters/mesh/mesh.js";
import type { Signals } from "../../cluster/autoscale/policy.js";
import { formatHostPort } from "../../cluster/node-address.js";
import type { PubSubAdapter } from "../../cluster/pubsub-adapter.js";
import type { RequestWait } from "../../endpoint/app-host.js";
import type { Logger } from "../../shared/logger.js";
import { readAcceptedSecrets, readSecret } from "../../system/cluster-id.js";
import { makeUpKey } from "../../system/made-up-key.js";
import type { TakeOverHandle } from "../../system/tcp-handles.js";
import { forward } from "../../transports/forward.js";
import { brokerUrl, describeEngine, loadEngine } from "../engine.js";
import { readApiKeys, variables } from "../fleet/messages.js";
import { appPath } from "../fleet/release.js";
import { portDefault } from "../options.js";
import { createStore, storeFolder } from "../store.js";
import { loopback } from "../support/ports.js";
import { createPrinter } from "../support/printer.js";
import { extraStopMsOf, type StartedNode } from "./lifecycle.js";
import { loadApp } from "./load-app.js";
import { idlePeriodMsOf, isLinked, type NodeOptions } from "./node-options.js";
import { warnAboutSettings } from "./settings-check.js";
import { findDev, type Supervisor } from "./supervisor.js";

/** A database that is started together with its nodes often needs some seconds more. */
const STORE_WAIT_MS = 60_000;

/** Only the mesh connects to nodes. */
type Engine = PubSubAdapter & Partial<Pick<MeshAdapter, "connect" | "disconnect">>;

/** Loads the application, and lets it listen. `started` rejects if the program fails soon afterwards. */
export async function startNode(
  app: string,
  options: NodeOptions,
  pubsub: Engine,
  logger: Logger,
  supervisor: Supervisor | undefined,
): Promise<StartedNode & { readonly started: Promise<void> }> {
  const { name, chosen } = options;
  const { env } = process;
  const supervised = supervisor !== undefined;
  const path = appPath({ app, folder: process.cwd() });
  const secret = readSecret();

  if (!supervised && options.engine !== "mesh") logger.info(`engine ${await describeEngine(options.engine)}`);

  const context = {
    name,
    pubsub,
    store: await createStore(options.store, {
      prefix: options.prefix,
      idlePeriodMs: idlePeriodMsOf(options),
    }),
    secretKeyBase: secret === undefined ? makeUpKey() : deriveKeyBase(secret),
    supervised,
    local: supervised && env[variables.local] === "1",
    logger,
  };
  const storeWait = {
    limitMs: STORE_WAIT_MS,
    onWaiting: () => supervisor?.send({ type: "simurgh:waiting", limitMs: STORE_WAIT_MS }),
  };
  const folder = { path: storeFolder(), isNamed: chosen?.hasFolder === true };
  const storeSource = { store: context.store, isChosen: chosen?.store !== undefined, folder };
  const acceptedKeyBases = acceptedSecretsOf(options).map(deriveKeyBase);
  const policySignals = env[variables.signals];
  // `simurgh up` has checked them.
  const signals: Signals | undefined = supervised && policySignals ? JSON.parse(policySignals) : undefined;
  const ofFlags = {
    noticeMs: options.drainNotice === undefined ? undefined : Math.round(options.drainNotice * 1_000),
    readyNeedsEngine:
      options.readyNeedsEngine === undefined ? undefined : options.readyNeedsEngine === "true",
  };
  let requestWait: RequestWait | undefined;
  const onRequestWait = (wait: RequestWait): void => {
    requestWait = wait;
  };
  const {
    endpoint,
    listenOptions: ofApp,
    onListening,
    watchStart,
  } = await loadApp(path, context, {
    storeWait,
    storeSource,
    chosen,
    acceptedKeyBases,
    signals,
    onRequestWait,
    ...ofFlags,
  });

  const balancer = env[variables.balancer] ?? "";
  if (balancer !== "") endpoint.behind?.({ name: balancer });
  // In a fleet of `up`, the load balancer sends clients that reconnect to the node with the fewest connections.
  if (supervised) endpoint.rebalance?.();

  const host = options.host ?? ofApp?.host ?? loopback;
  if (!supervised) warnAboutSettings(options, host, logger);

  const listening = await endpoint.listen({
    host,
    port: options.port ?? ofApp?.port ?? portDefault,
    healthPort: options.healthPort ?? ofApp?.healthPort ?? 0,
    apiKeys: readApiKeys(env[variables.apiKeys], logger) ?? ofApp?.apiKeys,
    dashboardToken: env[variables.dashboard] || ofApp?.dashboardToken,
  });
  onListening?.(listening);

  // A program that throws at once is never reported as ready.
  const started = watchStart();
  await Promise.race([started, nextTurn()]);

  const { port, healthPort } = listening;
  // It's a property of the function, so an application that replaces `takeOver` gets its clients itself.
  const takeOverHandle: TakeOverHandle | undefined = Object(listening.takeOver).withHandle;
  const facts = {
    extraStopMs: extraStopMsOf(endpoint),
    signals: endpoint.signals,
    takesHandles: takeOverHandle !== undefined,
  };
  (supervisor ?? findDev())?.send({ type: "simurgh:listening", port, healthPort, ...facts });
  if (!supervised)
    createPrinter(options.logFormat).out(`${name} listens at http://${formatHostPort({ host, port })}`);

  return {
    started,
    endpoint,
    requestWait,
    takeOver: listening.takeOver ?? ((client) => forward(client, { host, port })),
    takeOverHandle,
  };
}

function acceptedSecretsOf({ engine }: NodeOptions): readonly string[] {
  return engine === "mesh" ? readAcceptedSecrets(process.env[variables.acceptedSecrets]) : [];
}

export async function createEngine(options: NodeOptions): Promise<Engine> {
  const secret = readSecret();
  const { engine, prefix, peers, discover, meshPort = 0, host = loopback } = options;

  if (engine !== "mesh") {
    const create = await loadEngine(engine);
    const timing = { idlePeriodMs: idlePeriodMsOf(options) };
    return create(brokerUrl(engine), { prefix, timing, ...(secret && { secret }) });
  }

  if (secret === undefined || !isLinked(options)) return local();

  const secrets = [secret, ...acceptedSecretsOf(options)];
  return mesh({ secret: secrets, peers, discover, listen: { host, port: meshPort } });
}

/** Derives a separate key, so that the secret of the cluster is not used for two purposes. */
function deriveKeyBase(secret: string): string {
  return createHmac("sha256", secret).update("secretKeyBase").digest("base64url");
}
