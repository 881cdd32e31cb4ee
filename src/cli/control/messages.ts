import type { NodeStage } from "../../cluster/node-report.js";
import type { ErrorCode } from "../../shared/errors.js";
import type { LaunchContext } from "../fleet/release.js";

/** Sends lines of text to the command that has requested a change. */
export interface Reporting {
  readonly progress: (line: string) => void;
}

export interface DrainOptions {
  /** The time limit. Connections that remain after it are closed at once. */
  readonly limitMs: number;
  /** Drains the node even if no other node is ready. Default false. */
  readonly force?: boolean;
}

export interface DeployOptions extends DrainOptions {
  /** Default: that of `simurgh up`. */
  readonly startMsMax?: number | undefined;
  /** Time that a new node must run before the old one is drained. */
  readonly settleMs: number;
}

export type ControlRequest =
  | { readonly command: "nodes" }
  /** Answered when the node has stopped, or the drain was cancelled. */
  | (DrainOptions & { readonly command: "drain"; readonly name: string })
  | { readonly command: "cancel-drain"; readonly name: string }
  /** Answered when the last old node has stopped. Default of `app` and `context`: the last release. */
  | (DeployOptions & {
      readonly command: "deploy";
      readonly app?: string | undefined;
      readonly context?: LaunchContext | undefined;
    })
  /** Answered when the fleet has that size. */
  | { readonly command: "scale"; readonly size: number; readonly limitMs: number };

/** A line of the answer to a {@link ControlRequest}. The last one has `ok`. */
export type ControlReply =
  | { readonly progress: string }
  | { readonly ok: true; readonly result: unknown }
  | { readonly ok: false; readonly code: ErrorCode; readonly message: string };

/** One node in the output of `simurgh nodes --json`. */
export interface NodeRow {
  readonly name: string;
  /** Null while the node restarts. */
  readonly pid: number | null;
  /** Null until the node has listened for the first time. */
  readonly port: number | null;
  readonly stage: NodeStage;
  readonly connections: number;
  /** Whether `/ready` answers 200. */
  readonly ready: boolean;
}

export const nodesMax = 64;
