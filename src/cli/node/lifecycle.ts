import { Socket } from "node:net";
import type { AppEndpoint, RequestWait } from "../../endpoint/app-host.js";
import { optionTables } from "../../options/option-tables.js";
import type { Logger } from "../../shared/logger.js";
import { settlesWithin } from "../../shared/settles-within.js";
import { systemClock } from "../../system/clock.js";
import type { TakeOverHandle } from "../../system/tcp-handles.js";
import type { LifecycleCommand, NodeMessage } from "../fleet/messages.js";
import type { PassedClient } from "./supervisor.js";

export interface StartedNode {
  readonly endpoint: AppEndpoint;
  /** Undefined if the application has no endpoint of this release. */
  readonly requestWait?: RequestWait | undefined;
  /** Serves a client that the embedded load balancer passes to this node. */
  readonly takeOver: (client: Socket) => void;
  readonly takeOverHandle?: TakeOverHandle | undefined;
}

export interface NodeLifecycleOptions extends StartedNode {
  readonly name: string;
  readonly drainMsMax: number;
  readonly logger: Logger;
  /** Sends a message to `simurgh up`. */
  readonly send: (message: NodeMessage) => void;
  readonly onEnd: () => void;
}

export const stopMsMax = 8_000;
/** Maximum duration of a stop after a second Ctrl-C, or without a supervisor. */
const fastStopMsMax = 1_000;

/** By how much the application has extended the time for a stop. */
export function extraStopMsOf({ handlersMs = 0 }: AppEndpoint): number {
  return Math.max(0, handlersMs - optionTables.drain.defaults.handlersMs);
}

const fixes = {
  drain: "raise --drain-timeout, or --timeout for simurgh drain",
  stop: "raise the option drain.handlersMs",
};

/** Drains and stops a node after a signal or a command of `simurgh up`. */
export class NodeLifecycle {
  readonly #options: NodeLifecycleOptions;
  #stage: "ready" | "draining" | "stopping" = "ready";
  /** The number of open connections that the load balancer has passed to this node. */
  #openClients = 0;
  /** The id of the latest one. */
  #lastClientId = 0;
  #pendingReport: NodeJS.Immediate | undefined;
  #hadSignal = false;

  constructor(options: NodeLifecycleOptions) {
    this.#options = options;
  }

  report(): void {
    const { name, endpoint, send } = this.#options;
    const own = endpoint.fleet?.().find((node) => node.name === name);
    // The dashboard and the application can drain the node, too.
    const stage = this.#stage !== "ready" || own?.stage === "draining" ? "draining" : "ready";
    send({ type: "simurgh:status", stage, values: own?.values ?? {} });
  }

  handle(command: LifecycleCommand, client: PassedClient | undefined): void {
    switch (command.type) {
      case "simurgh:drain":
        void this.#drain(command.limitMs);
        return;
      case "simurgh:cancel-drain":
        this.#cancelDrain();
        return;
      case "simurgh:client":
        this.#takeOver(command.id, client);
        return;
      case "simurgh:stop":
        void this.#stop();
        return;
      default:
        command satisfies never;
    }
  }

  /** `client` is undefined if it has disconnected. */
  #takeOver(id: number, client: PassedClient | undefined): void {
    this.#lastClientId = id;
    if (client !== undefined) {
      this.#openClients += 1;
      if (client instanceof Socket) this.#options.takeOver(client.on("close", this.#clientClosed));
      else this.#options.takeOverHandle?.(client, this.#clientClosed);
    }

    this.#reportClients();
  }

  readonly #clientClosed = (): void => {
    this.#openClients -= 1;
    this.#reportClients();
  };

  /** Sends one message for all changes in a turn of the event loop. */
  #reportClients(): void {
    this.#pendingReport ??= setImmediate(() => {
      this.#pendingReport = undefined;
      this.#options.send({ type: "simurgh:clients", open: this.#openClients, taken: this.#lastClientId });
    });
  }

  /**
   * A signal drains the node, or ends its drain. Running handlers finish, because a platform can signal both `simurgh up` and its
   * nodes, or repeat the signal. Only a second Ctrl-C does not wait for them.
   */
  signal(signal: NodeJS.Signals): void {
    const { logger, drainMsMax } = this.#options;
    const isSecondCtrlC = signal === "SIGINT" && this.#hadSignal;
    this.#hadSignal = true;

    if (this.#stage === "ready") {
      logger.info("signal received", { signal, drainMsMax });
      void this.#drain(drainMsMax);
      return;
    }

    if (this.#stage === "draining") logger.warn("stopping without a drain", { signal });
    if (isSecondCtrlC) this.stopNow();
    else void this.#stop();
  }

  stopNow(): void {
    setTimeout(this.#options.onEnd, fastStopMsMax);
    void this.#stop();
  }

  async #drain(limitMs: number): Promise<void> {
    if (this.#stage !== "ready") return;
    this.#stage = "draining";

    const untilMs = systemClock.monotonic() + limitMs;
    const drained = this.#call("drain", limitMs);
    this.report();
    await drained;

    const leftMs = untilMs - systemClock.monotonic();
    const { requestWait } = this.#options;
    const waitsForRequests = this.#stage === "draining" && leftMs > 0 && requestWait !== undefined;
    if (waitsForRequests) await settlesWithin(systemClock, leftMs, requestWait.run());

    if (this.#stage === "draining") await this.#stop();
  }

  #cancelDrain(): void {
    const { endpoint, logger } = this.#options;
    if (this.#stage !== "draining") return;
    if (endpoint.cancelDrain?.() !== true) {
      logger.warn("drain cannot be cancelled");
      return;
    }

    this.#stage = "ready";
    this.report();
  }

  async #stop(): Promise<void> {
    if (this.#stage === "stopping") return;
    this.#stage = "stopping";
    this.#options.requestWait?.giveUp();

    await this.#call("stop", stopMsMax + extraStopMsOf(this.#options.endpoint));
    this.#options.onEnd();
  }

  /** Calls the endpoint, and waits at most `limitMs`. Logs errors. */
  async #call(method: "drain" | "stop", limitMs: number): Promise<void> {
    const { endpoint, logger } = this.#options;
    try {
      const isDone = await settlesWithin(systemClock, limitMs, endpoint[method]());
      if (!isDone) logger.warn(`${method} not complete`, { limitMs, fix: fixes[method] });
    } catch (error) {
      logger.error(`${method} failed`, { error: String(error) });
    }
  }
}
