import type { WorkerWatch } from "../link/messages.js";
import type { Distribution } from "../report/metrics.js";
import type { RunResult } from "../report/report.js";

/** CPU usage above which a worker is overloaded. */
const cpuMax = 0.9;
/** Delay of the event loop above which the measurements are wrong. */
const loopP99MsMax = 25;
/** Share of the time in which a worker may be overloaded. */
const busyShareMax = 0.1;
/** A worker with a lower CPU usage was delayed by other programs. */
const cpuLittle = 0.5;
/** Maximum delay of a message, absolute and as a share of the latency. */
const lagMsMax = 5;
const lagShareMax = 0.2;

/** Measurements of the load generator itself. */
export interface GeneratorFacts {
  /** The load of each worker while it published. */
  readonly watches: ReadonlyMap<number, readonly WorkerWatch[]>;
  readonly sendLag: Distribution | undefined;
  readonly broadcast: Distribution | undefined;
}

/** Returns whether the load generator was the limit, and not the server. */
export function generatorLimit({
  watches,
  sendLag,
  broadcast,
}: GeneratorFacts): Pick<RunResult, "limit" | "text"> {
  const reasons: string[] = [];
  const cpu = shareBeyond(watches, (one) => one.cpu >= cpuMax);
  if (cpu > busyShareMax) reasons.push(`a worker used a full core for ${percent(cpu)} of the time`);
  const loop = shareBeyond(watches, (one) => one.loopP99Ms >= loopP99MsMax);
  const isIdle = [...watches.values()].every((ticks) => ticks.every((one) => one.cpu < cpuLittle));
  const starved = isIdle ? ", although its CPU usage was low: other programs used the core" : "";
  if (loop > busyShareMax) {
    reasons.push(
      `the event loop of a worker was delayed by ${loopP99MsMax} ms or more for ${percent(loop)} of the time${starved}`,
    );
  }
  const lag = sendLag?.p99 ?? 0;
  if (lag > lagMsMax && lag > lagShareMax * (broadcast?.p99 ?? 0)) {
    reasons.push(`messages were sent ${lag.toFixed(1)} ms late at p99`);
  }
  if (reasons.length === 0) return { limit: "none", text: "The generator was not the limit." };
  // The other program is often the server.
  const fix = isIdle ? "Run it on another machine" : "Use more workers, more cores or more machines";
  return {
    limit: "generator",
    text: `The generator was the limit, not the server: ${reasons.join("; ")}. ${fix}.`,
  };
}

function shareBeyond(
  watches: ReadonlyMap<number, readonly WorkerWatch[]>,
  isBeyond: (watch: WorkerWatch) => boolean,
): number {
  const shares = [...watches.values()].map(
    (ticks) => ticks.filter(isBeyond).length / Math.max(1, ticks.length),
  );
  return Math.max(0, ...shares);
}

function percent(share: number): string {
  return `${Math.round(share * 100)} %`;
}
