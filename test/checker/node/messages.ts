import type { AnyChannel, EndpointOptions, LogLevel, Reply, RoomHandle, SocketAuth } from "simurgh";

/** The option `history`. No run reaches these limits, so they excuse nothing. */
export const historyLimits = { messages: 5_000, ttlMs: 900_000 };

/** The modules of `node/parts` that a node loads, by the name of the file, with the settings of each. */
export type NodeParts = Readonly<Record<string, object>>;

/** What a module of `node/parts` adds to the endpoint. Its default export makes this from its settings and a `PartHost`. */
export interface NodePart {
  readonly channels?: Readonly<Record<string, AnyChannel>>;
  /** Whether the socket takes its user from the param `user`. */
  readonly hasUsers?: boolean;
  /** How the socket checks tokens. */
  readonly auth?: SocketAuth;
  readonly options?: Partial<EndpointOptions>;
}

/** How a node can differ from the others of its release. */
export interface NodeTraits {
  /** How far its wall clock is ahead when it starts. */
  readonly clockOffsetMs: number;
  /** The version of the state in `parts/list.ts`. */
  readonly stateVersion: 1 | 2;
}

/** The options that break a promise on purpose, to prove that the checker notices. */
export const defects = [
  "no-version-check",
  "no-stored-revocations",
  "no-outbox-order",
  "no-last-edit",
] as const;

export type Defect = (typeof defects)[number];

/** The argument of the program of a node, as JSON. */
export interface NodeSettings extends NodeTraits {
  readonly name: string;
  readonly hasHealthPort: boolean;
  readonly defects: readonly Defect[];
  readonly logLevel: LogLevel;
  readonly parts: NodeParts;
}

/** The node, as its parts see it. */
export interface PartHost extends NodeSettings {
  room(topic: string): RoomHandle;
  /** Calls an action of a room as the server. */
  callRoom(topic: string, action: string, payload: object): Promise<Reply>;
}

/** What the checker tells a node: its wall clock jumps to this distance from the true time. */
export type ClockJump = Pick<NodeTraits, "clockOffsetMs">;

/** What a node tells the checker. None of it reaches a judge. */
export type NodeMessage =
  | { readonly type: "loaded" }
  | { readonly type: "listening"; readonly port: number; readonly healthPort: number | undefined }
  | { readonly type: "stalled"; readonly fromMs: number; readonly untilMs: number };
