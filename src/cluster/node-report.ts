export const signalNames = ["connections", "eventLoop", "rssBytes", "queuedBytes", "publishLagMs"] as const;

/**
 * One measurement of a node.
 * - `connections`: number of connections.
 * - `eventLoop`: event loop utilization, 0 to 1.
 * - `rssBytes`: resident memory. It falls late after the load does, which delays scale-in.
 * - `queuedBytes`: bytes that wait for slow clients.
 * - `publishLagMs`: time until a broadcast reaches another node.
 */
export type SignalName = (typeof signalNames)[number];

/** The measurements of one node. Some can be missing. */
export type SignalValues = { readonly [Name in SignalName]?: number };

/** `starting`: not ready yet. `ready`: accepts connections. `draining`: closes its connections before it stops. */
export type NodeStage = "starting" | "ready" | "draining";

const stages: readonly unknown[] = ["starting", "ready", "draining"] satisfies readonly NodeStage[];

export function isNodeStage(value: unknown): value is NodeStage {
  return stages.includes(value);
}

/** Reads the signals of a message. Values that are not numbers are ignored. */
export function readSignalValues(values: Readonly<Record<string, unknown>>): SignalValues {
  const read: Record<string, number> = {};
  for (const name of signalNames) {
    const value = values[name];
    if (typeof value === "number") read[name] = value;
  }
  return read;
}

/** The last known state of one node. */
export interface NodeReport {
  /** Unique in the fleet. */
  readonly name: string;
  readonly stage: NodeStage;
  /** Time of the measurement, on the clock of the autoscaler. */
  readonly measuredAtMs?: number;
  /** Undefined: the node has not reported. */
  readonly values?: SignalValues;
}
