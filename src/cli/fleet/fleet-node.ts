import type { ChildProcess } from "node:child_process";
import type { Signals } from "../../cluster/autoscale/policy.js";
import type { NodeReport, NodeStage, SignalValues } from "../../cluster/node-report.js";
import { SimurghError } from "../../shared/errors.js";
import { settlesWithin } from "../../shared/settles-within.js";
import { systemClock } from "../../system/clock.js";
import type { BalancerServer } from "../balancer/balancer.js";
import type { NodeRow } from "../control/messages.js";
import { createBackoff } from "../support/backoff.js";
import { freePorts, loopback } from "../support/ports.js";
import { isOwnMessage, type NodeMessage } from "./messages.js";
import { NodeClients } from "./node-clients.js";
import { askNode, type NodeOutput, type NodePlan, sendCommand, spawnNode } from "./node-process.js";
import { Watchdog } from "./watchdog.js";

export interface NodeEvents extends NodeOutput {
  log(line: string): void;
  /** The stage or the ports of the node have changed. */
  changed(): void;
  /** A process was started. `peer` is its address for the other nodes. */
  spawned(peer: string): void;
  /** The process has exited. The next one has other ports. */
  exited(): void;
  /** Whether other nodes accept clients. */
  othersServe(): boolean;
}

type Listening = Pick<BalancerServer, "address" | "healthPort">;

/** From the stop command, or the time limit of a drain, until the process is killed. */
const stopMsMax = 12_000;
const healthMsMax = 1_000;
const cancelMsMax = 5_000;
const restartMsMax = 10_000;
/** While the clients of a dead node connect to the others, a new process would take CPU time from them. */
const clientsMoveMs = 2_000;
/** How often a new node is started if its ports are taken. */
const portTries = 3;
const cleanExit = "exit code 0";

/** One node of the fleet. Restarts its process when that dies or hangs. */
export class FleetNode {
  readonly clients = new NodeClients();
  readonly #plan: NodePlan;
  readonly #events: NodeEvents;
  readonly #nextDelay = createBackoff(restartMsMax);
  #child: ChildProcess | undefined;
  /** Resolves with the reason when the current process exits. */
  exited: Promise<string> = Promise.resolve("not started");
  /** Where the node listens, or did before it died. Undefined: it has never been ready. */
  listening: Listening | undefined;
  /** What its application scales by. Undefined: it has never been ready, or does not say. */
  signals: Signals | undefined;
  /** The port for clients and that of the mesh, from the beginning of a start until the process exits. */
  #ports: Promise<readonly number[]> | undefined;
  #failure = "";
  #isPortTaken = false;
  #stage: NodeStage = "starting";
  #measured: { readonly measuredAtMs: number; readonly values: SignalValues } | undefined;
  /** Why the process is not restarted when it exits. */
  #end: "drain" | "stop" | undefined;
  /** Extends the time for the start, if the process waits for its store. */
  #storeWaitMs = 0;
  #stopMsMax = stopMsMax;
  #watchdog: Watchdog | undefined;
  #restart: NodeJS.Timeout | undefined;
  #onReady: (() => void)[] = [];

  constructor(plan: NodePlan, events: NodeEvents) {
    this.#plan = plan;
    this.#events = events;
  }

  get name(): string {
    return this.#plan.name;
  }

  /** `starting` also between a crash and the restart. */
  get stage(): NodeStage {
    return this.#end === undefined ? this.#stage : "draining";
  }

  /** Whether it accepts clients and answers health checks. */
  get isServing(): boolean {
    return this.stage === "ready" && this.#watchdog?.isAnswering === true;
  }

  /** Its address for the other nodes. Undefined while it neither starts nor runs. */
  async peer(): Promise<string | undefined> {
    // `#launch` reports that there are no free ports.
    const [, meshPort] = (await this.#ports?.catch(() => undefined)) ?? [];
    return meshPort === undefined ? undefined : `${this.name}:${meshPort}`;
  }

  /** Resolves when the node is ready. Rejects with `fleet_start_failed`. */
  async start(): Promise<void> {
    for (let triesLeft = portTries; triesLeft > 0; triesLeft--) {
      if (await this.#launch()) return;
      await this.exited;
      // Another program can have taken a port since it was chosen.
      if (!this.#isPortTaken || this.#end !== undefined) break;
    }

    const why = this.#end === "drain" ? "it was drained before it was ready" : this.#failure;
    throw new SimurghError("fleet_start_failed", `${this.name} did not start: ${why}`);
  }

  async row(): Promise<NodeRow> {
    const { name, stage } = this;
    const port = this.listening?.address.port ?? null;
    const row = { name, pid: this.#child?.pid ?? null, port, stage, connections: 0, ready: false };
    if (this.#child === undefined || port === null) return row;

    try {
      // The application may have a page of its own at this path.
      const health: Partial<NodeRow> = JSON.parse(await askNode(port, "/health", healthMsMax));
      return { ...row, connections: Number(health.connections ?? 0), ready: health.ready === true };
    } catch {
      // It is busy, perhaps because it has the most clients.
      return { ...row, connections: this.#measured?.values.connections ?? 0 };
    }
  }

  report(): NodeReport {
    return { name: this.name, stage: this.stage, ...this.#measured };
  }

  /**
   * Drains the node and stops it for good. Connections that remain after `limitMs` are closed at once. Rejects with
   * `drain_failed` if the drain was cancelled, or not complete.
   */
  async drain(limitMs: number): Promise<void> {
    this.#end ??= "drain";
    clearTimeout(this.#restart);

    const child = this.#child;
    if (child === undefined) return;

    const isOver = this.#untilReady();
    if (!sendCommand(child, { type: "simurgh:drain", limitMs })) child.kill("SIGTERM");
    this.#events.changed();
    await this.#killAfter(limitMs + this.#stopMsMax, child, isOver);
    if (this.#end === undefined)
      throw new SimurghError("drain_failed", `the drain of ${this.name} was cancelled by another command`);

    const reason = await this.exited;
    if (reason === cleanExit) return;

    const message = `${this.name} was removed, but not drained completely: died (${reason})`;
    throw new SimurghError("drain_failed", message);
  }

  async #killAfter(limitMs: number, child: ChildProcess, isOver: Promise<unknown>): Promise<void> {
    if (await settlesWithin(systemClock, limitMs, isOver)) return;

    this.#events.log(`killed: it did not stop within ${limitMs / 1000} s`);
    child.kill("SIGKILL");
    await this.exited;
  }

  meet(peer: string): void {
    if (this.#child !== undefined) sendCommand(this.#child, { type: "simurgh:added", peer });
  }

  forget(name: string): void {
    if (this.#child !== undefined) sendCommand(this.#child, { type: "simurgh:removed", name });
  }

  /** Cancels the drain. False: the node does not drain, or it is too late. */
  async cancelDrain(): Promise<boolean> {
    const child = this.#child;
    if (child === undefined || this.stage !== "draining" || this.#end === "stop") return false;

    const isCancelled = this.#untilReady();
    if (!sendCommand(child, { type: "simurgh:cancel-drain" })) return false;
    return (await settlesWithin(systemClock, cancelMsMax, isCancelled)) && isCancelled;
  }

  /** Resolves with true when the node is ready, also again after a cancelled drain; with false if it exits before. */
  #untilReady(): Promise<boolean> {
    const ready = new Promise<boolean>((resolve) => this.#onReady.push(() => resolve(true)));
    return Promise.race([ready, this.exited.then(() => false)]);
  }

  /** Stops the node without a drain. Kills the process if it does not stop in time. */
  async stop(): Promise<void> {
    this.#end = "stop";
    clearTimeout(this.#restart);
    this.#events.changed();

    const child = this.#child;
    if (child === undefined) return;
    if (!sendCommand(child, { type: "simurgh:stop" })) child.kill("SIGTERM");
    await this.#killAfter(this.#stopMsMax, child, this.exited);
  }

  /** Call `stop` first; otherwise the node is restarted. */
  kill(): void {
    this.#child?.kill("SIGKILL");
  }

  /** Starts a process. Resolves with whether it became ready. */
  async #launch(): Promise<boolean> {
    const { startMsMax } = this.#plan;
    const startedMs = performance.now();
    this.#failure = "";
    this.#isPortTaken = false;
    this.#storeWaitMs = 0;

    let child: ChildProcess;

    try {
      this.#ports = freePorts(2);
      const [port = 0, meshPort = 0] = await this.#ports;
      const peers = await this.#plan.peers();
      if (this.#end !== undefined) return false;
      child = spawnNode(this.#plan, { port, meshPort, peers }, this.#events);
      this.#events.spawned(`${this.name}:${meshPort}`);
    } catch (error) {
      this.#onExit(String(error), 0);
      return false;
    }

    this.#child = child;
    this.#measured = undefined;
    child.on("message", (value) => {
      if (isOwnMessage<NodeMessage>(value)) this.#onMessage(value);
    });

    this.exited = new Promise((resolve) => {
      const exit = (reason: string) => {
        if (this.#child !== child) return;
        this.#child = undefined;
        this.#watchdog?.stop();
        this.clients.setProcess(undefined);
        resolve(reason);
        this.#onExit(reason, performance.now() - startedMs);
      };
      child.on("exit", (code, signal) => exit(signal ?? `exit code ${code}`));
      child.on("error", (error) => {
        // With a pid the process runs: only a signal or a message could not be sent.
        if (child.pid === undefined) exit(error.message);
      });
    });

    this.#events.log(`starting (pid ${child.pid})`);
    const isReady = this.#untilReady();
    if (await settlesWithin(systemClock, startMsMax, isReady)) return isReady;
    if (this.#storeWaitMs > 0 && (await settlesWithin(systemClock, this.#storeWaitMs, isReady)))
      return isReady;

    this.#failure = `not ready within ${startMsMax / 1000} s; see --ready-timeout`;
    child.kill("SIGKILL");
    return false;
  }

  #onMessage(message: NodeMessage): void {
    switch (message.type) {
      case "simurgh:failed":
        this.#failure = message.message;
        this.#isPortTaken = message.isPortTaken ?? false;
        return;
      case "simurgh:waiting":
        this.#storeWaitMs = message.limitMs;
        return;
      case "simurgh:listening": {
        const { port, healthPort, extraStopMs = 0 } = message;
        this.#stopMsMax = stopMsMax + extraStopMs;
        this.signals = message.signals;
        this.clients.setProcess(this.#child, message.takesHandles);
        this.listening = { address: { host: loopback, port }, healthPort };
        this.#watch(healthPort ?? port);
        this.#events.log(`ready at http://${loopback}:${port}`);
        this.#setStage("ready");
        return;
      }
      case "simurgh:clients":
        this.clients.report(message.open, message.taken);
        return;
      case "simurgh:status":
        this.#measured = { measuredAtMs: performance.now(), values: message.values };
        this.#setStage(message.stage);
        return;
      default:
        message satisfies never;
    }
  }

  #watch(port: number): void {
    const onHung = (): void => {
      this.#failure = "killed, because it did not answer health checks";
      this.kill();
    };
    const othersServe = (): boolean => this.#events.othersServe();
    this.#watchdog = new Watchdog({ host: loopback, port }, { othersServe, onHung });
  }

  #setStage(stage: NodeStage): void {
    const before = this.#stage;
    if (stage === before) return;
    this.#stage = stage;

    // The drain was cancelled.
    if (before === "draining" && stage === "ready" && this.#end === "drain") this.#end = undefined;
    if (this.stage === "ready") for (const resolve of this.#onReady.splice(0)) resolve();
    this.#events.changed();
  }

  #onExit(reason: string, livedMs: number): void {
    this.#failure = this.#failure === "" ? reason : `${this.#failure} (${reason})`;
    const wasDraining = this.#stage === "draining";
    this.#setStage("starting");
    this.#ports = undefined;
    this.#events.exited();

    if (this.#end === "stop") {
      this.#events.log("stopped");
      return;
    }
    // If the node was never ready, `start` rejects. After a drain, the fleet logs the result.
    if (this.listening === undefined || this.#end === "drain") return;

    const delayMs = Math.max(this.#nextDelay(livedMs), this.#events.othersServe() ? clientsMoveMs : 0);
    const what = wasDraining && reason === cleanExit ? "stopped by a signal" : `died: ${this.#failure}`;
    this.#events.log(`${what}; restarting in ${delayMs / 1000} s`);
    this.#restart = setTimeout(() => void this.#launch(), delayMs);
  }
}
