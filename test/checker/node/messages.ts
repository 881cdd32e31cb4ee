import type { AnyChannel, EndpointOptions, LogLevel } from "simurgh";

/** The option `history`. No run reaches these limits, so they excuse nothing. */
export const historyLimits = { messages: 5_000, ttlMs: 900_000 };

/** The modules of `node/parts` that a node loads, by the name of the file, with the settings of each. */
export type NodeParts = Readonly<Record<string, object>>;

/** What a module of `node/parts` adds to the endpoint. Its default export makes this from its settings and the name of the node. */
export interface NodePart {
  readonly channels?: Readonly<Record<string, AnyChannel>>;
  readonly options?: Partial<EndpointOptions>;
}

/** How a node can differ from the others of its release. */
export interface NodeTraits {
  /** How far its wall clock is ahead when it starts. */
  readonly clockOffsetMs: number;
}

/** The argument of the program of a node, as JSON. */
export interface NodeSettings extends NodeTraits {
  readonly name: string;
  readonly hasHealthPort: boolean;
  readonly skipsVersionCheck: boolean;
  readonly logLevel: LogLevel;
  readonly parts: NodeParts;
}

/** What the checker tells a node: its wall clock jumps to this distance from the true time. */
export type ClockJump = Pick<NodeTraits, "clockOffsetMs">;

/** What a node tells the checker. None of it reaches a judge. */
export type NodeMessage =
  | { readonly type: "loaded" }
  | { readonly type: "listening"; readonly port: number; readonly healthPort: number | undefined }
  | { readonly type: "stalled"; readonly fromMs: number; readonly untilMs: number };
