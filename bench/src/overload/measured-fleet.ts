import { spawn } from "node:child_process";
import type { CounterName, LoadReport } from "phoenix-load";
import { Fleet } from "../fleet/fleet.js";
import { runLoad } from "../fleet/load.js";
import { pinned } from "../process.js";
import { Probe, ProbeClients } from "./probes.js";
import type { Workload } from "./workloads.js";

/** The clients have a separate core, so that a higher load does not slow down the fleet. */
const [serverCore, loadCore] = [0, 1];

const probeClients = 6;
const calibrationMs = 1_500;
/** Later messages are lost. An overloaded fleet needs this time for the remaining messages. */
const settle = "40s";

/** The result of one load. */
export interface Result {
  /** Requested operations a second. */
  readonly offered: number;
  /** Completed operations a second, until the last one. */
  readonly goodput: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** Connections that the server or the load balancer has closed. */
  readonly disconnects: number;
  readonly lost: number;
  /** The longest response time of `/health`, which includes the longest turn of its event loop. */
  readonly healthMsMax: number;
  /** Time from the end of the load until the latency was normal. Infinite: more than 20 s. */
  readonly recoveryMs: number;
}

/** Completed operations a second, without the first second, in which clients may still join. */
function goodputOf({ timeline, measuredFromS }: LoadReport, done: CounterName): number {
  const points = timeline.filter(({ fromS, counters }) => {
    return fromS >= (measuredFromS ?? 0) && (counters[done] ?? 0) > 0;
  });
  const count = points.reduce((sum, { counters }) => sum + (counters[done] ?? 0), 0);
  return count / ((points.at(-1)?.toS ?? 0) - (points[0]?.fromS ?? 0) || Number.POSITIVE_INFINITY);
}

/** A fleet with probes that measure its latency. */
export class MeasuredFleet {
  readonly #fleet: Fleet;
  readonly #folder: string;
  readonly #name: string;
  readonly #clients: ProbeClients;
  readonly #health: readonly Probe[];
  #runs = 0;

  private constructor(fleet: Fleet, folder: string, name: string) {
    this.#fleet = fleet;
    this.#folder = folder;
    this.#name = name;
    this.#clients = new ProbeClients(fleet.port, probeClients);
    this.#health = [...fleet.nodes.keys()].map((node) => new Probe(() => this.#askHealth(node)));
  }

  /** Starts a fleet and measures its normal latency. */
  static async start(
    args: readonly string[],
    folder: string,
    name: string,
    app: string,
  ): Promise<MeasuredFleet> {
    const measured = new MeasuredFleet(
      await Fleet.start(args, folder, name, { app, core: serverCore }),
      folder,
      name,
    );
    await measured.#clients.calibrate(calibrationMs);
    return measured;
  }

  async #askHealth(node: string): Promise<void> {
    const port = this.#fleet.nodes.get(node)?.port;
    if (port === undefined) return;
    // A node that has exited does not respond. Its disconnects are counted.
    await fetch(`http://127.0.0.1:${port}/health`).then(
      (answer) => answer.text(),
      () => {},
    );
  }

  /** Runs a load, then waits for the recovery. */
  async run(workload: Workload, perSecond: number, clients: number, seconds: number): Promise<Result> {
    if (workload.hasNeighbour !== true) return this.#run(workload, perSecond, clients, seconds);
    const [program, ...args] = pinned(serverCore, [process.execPath, "--eval", "for (;;);"]);
    const neighbour = spawn(program, args, { stdio: "ignore" });
    try {
      return await this.#run(workload, perSecond, clients, seconds);
    } finally {
      neighbour.kill("SIGKILL");
    }
  }

  async #run(workload: Workload, perSecond: number, clients: number, seconds: number): Promise<Result> {
    const name = `${this.#name}-${++this.#runs}`;
    const disconnectsBefore = this.#clients.disconnects;
    const report = await runLoad(
      {
        name,
        url: `ws://127.0.0.1:${this.#fleet.port}/socket`,
        connections: clients,
        ramp: clients / 2,
        duration: `${seconds}s`,
        limits: { settle },
        ...workload.scenario(perSecond, clients),
      },
      this.#folder,
      name,
      loadCore,
    );
    if (report.ended === "no client joined") throw new Error(report.result.failedBecause.join(" "));

    const { totals, startedAt, measuredFromS, measuredToS } = report;
    const startMs = Date.parse(startedAt);
    const fromMs = startMs + (measuredFromS ?? 0) * 1_000;
    const toMs = measuredToS === null ? Date.now() : startMs + measuredToS * 1_000;
    const recoveryMs = await this.#clients.recovery(toMs);
    const latency = totals.latencies[workload.latency];
    return {
      offered: workload.offered(report),
      goodput: goodputOf(report, workload.done),
      p50Ms: latency?.p50 ?? Number.NaN,
      p99Ms: latency?.p99 ?? Number.NaN,
      disconnects: totals.counters.disconnects + this.#clients.disconnects - disconnectsBefore,
      lost: workload.lost(report),
      healthMsMax: Math.max(...this.#health.map((probe) => probe.longestMs(fromMs, toMs))),
      recoveryMs,
    };
  }

  async stop(): Promise<void> {
    this.#clients.stop();
    for (const probe of this.#health) probe.stop();
    await this.#fleet.stop();
  }
}
