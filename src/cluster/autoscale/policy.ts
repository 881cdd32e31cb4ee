import type { SignalName } from "../node-report.js";

/** The capacity of a node for one signal, and how much of it to use. */
export interface SignalTarget {
  /** The maximum of one node, in the unit of the signal. For `eventLoop` 1. */
  readonly capacity: number;
  /** The share of the capacity to use, above 0 and up to 1. */
  readonly target: number;
}

/** The signals that a fleet scales by, each with its target. */
export type Signals = { readonly [Name in SignalName]?: SignalTarget };

/** When the fleet grows and shrinks. See `docs/autoscaling.md`. */
export interface AutoscalePolicy {
  readonly minNodes: number;
  readonly maxNodes: number;
  /** At least one. The highest recommendation applies. */
  readonly signals: Signals;
  /** How long fewer nodes must have been enough before the fleet shrinks. Later nodes follow after a fifth of it. */
  readonly scaleInDelayMs: number;
}

/** A policy file. Missing fields have their defaults. */
export type AutoscalePolicyInput = Partial<Omit<AutoscalePolicy, "signals">> & {
  readonly signals?: { readonly [Name in SignalName]?: Partial<SignalTarget> };
};

const connectionsCapacity = 10_000;

export const policyDefaults: AutoscalePolicy = {
  minNodes: 1,
  maxNodes: 10,
  signals: {
    connections: { capacity: connectionsCapacity, target: 0.7 },
    eventLoop: { capacity: 1, target: 0.6 },
  },
  scaleInDelayMs: 300_000,
};

/** A node's limit of connections caps its capacity. With a higher capacity, a fleet could be full and never grow. */
export function defaultSignals(socketsPerNodeMax: number): AutoscalePolicyInput["signals"] {
  if (socketsPerNodeMax >= connectionsCapacity) return policyDefaults.signals;
  return { ...policyDefaults.signals, connections: { capacity: socketsPerNodeMax } };
}
