import { SimurghError } from "../../shared/errors.js";
import { lineLogger } from "../../system/logger.js";
import type { PeerCommand } from "../fleet/messages.js";
import { endWithNpm } from "../support/npm-parent.js";
import { onStopSignals } from "../support/stop-signals.js";
import { logUnhandled } from "../support/unhandled-errors.js";
import { NodeLifecycle } from "./lifecycle.js";
import type { NodeOptions } from "./node-options.js";
import { createEngine, startNode } from "./start-node.js";
import { findDev, findSupervisor } from "./supervisor.js";

const statusPeriodMs = 1_000;

/** Runs one node until it has stopped. Resolves with the exit code. */
export async function runNode(app: string, options: NodeOptions): Promise<number> {
  const logger = lineLogger({ level: options.logLevel, format: options.logFormat });
  logUnhandled("unhandledRejection", logger);

  const supervisor = findSupervisor();
  const parent = supervisor ?? findDev();
  if (supervisor === undefined) endWithNpm();

  let end = (_code: number) => {};
  const ended = new Promise<number>((resolve) => {
    end = resolve;
  });

  /** Undefined while the node starts. There is nothing to drain then, so a request to stop ends the process at once. */
  let lifecycle: NodeLifecycle | undefined;

  onStopSignals((signal) => {
    if (lifecycle === undefined) end(0);
    else lifecycle.signal(signal);
  });

  const engine = createEngine(options);

  async function changePeers(command: PeerCommand): Promise<void> {
    // `serve` reports an engine that could not be created.
    const pubsub = await engine.catch(() => undefined);
    if (command.type === "simurgh:added") pubsub?.connect?.(command.peer);
    else pubsub?.disconnect?.(command.name);
  }

  parent?.onCommand((command, client) => {
    if (command.type === "simurgh:added" || command.type === "simurgh:removed") void changePeers(command);
    else if (lifecycle !== undefined) lifecycle.handle(command, client);
    else if (command.type === "simurgh:drain" || command.type === "simurgh:stop") end(0);
  });

  supervisor?.onExit(() => {
    logger.error("simurgh up has exited, stopping");
    if (lifecycle === undefined) end(1);
    else lifecycle.stopNow();
  });

  const serve = async (): Promise<number> => {
    const { started, ...node } = await startNode(app, options, await engine, logger, supervisor);
    // Earlier exceptions end the process: a partly started application must not accept clients.
    logUnhandled("uncaughtException", logger);

    lifecycle = new NodeLifecycle({
      ...node,
      name: options.name,
      drainMsMax: options.drainTimeout * 1_000,
      logger,
      send: (message) => parent?.send(message),
      onEnd: () => end(0),
    });
    lifecycle.report();
    // After all due timers: otherwise a node that was blocked could report the load from before the block.
    setInterval(() => setImmediate(() => lifecycle?.report()), statusPeriodMs).unref();

    await started;
    return ended;
  };

  try {
    return await Promise.race([serve(), ended]);
  } catch (error) {
    const message = error instanceof Error ? error.message : String(error);
    supervisor?.send({ type: "simurgh:failed", message, isPortTaken: isPortTaken(error) });

    // `simurgh up` prints the message.
    if (supervisor !== undefined && error instanceof SimurghError) return 1;
    throw error;
  }
}

function isPortTaken(error: unknown): boolean {
  return error instanceof SimurghError && ["endpoint_bind_failed", "mesh_bind_failed"].includes(error.code);
}
