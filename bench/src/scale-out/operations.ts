/** The clients of each topic. */
export const SEATS = 4;

export interface Operation {
  readonly title: string;
  readonly channel: "cursor" | "plain" | "history" | "tracked" | "room";
  /** What the clients of a topic do in one step. */
  readonly step: "move" | "say" | "act" | "rejoin";
  readonly topicsPerNode: number;
  /** For each topic. */
  readonly stepsPerS: number;
  /** How long the load runs before each measurement, and during it. */
  readonly leadS: number;
  readonly measureS: number;
  /** Rounds that don't count. The versions take turns in them too, so that neither rests for long. */
  readonly warmUpRounds: number;
}

const BRIEF = { topicsPerNode: 25, leadS: 0.25, measureS: 1, warmUpRounds: 0 };
const MESSAGES = { ...BRIEF, step: "say", stepsPerS: 2 } as const;
const JOINS = { ...BRIEF, step: "rejoin", stepsPerS: 0.24 } as const;

/** By the argument that selects them. The loads are low enough for 16 nodes on two cores. */
export const OPERATIONS: Readonly<Record<string, Operation>> = {
  cursor: {
    title: "cursor move",
    channel: "cursor",
    step: "move",
    topicsPerNode: 1,
    stepsPerS: 20 * SEATS,
    leadS: 3,
    // Three checkpoints of the presence.
    measureS: 4.5,
    warmUpRounds: 8,
  },
  broadcast: { ...MESSAGES, title: "broadcast", channel: "plain" },
  history: { ...MESSAGES, title: "message with history", channel: "history" },
  join: { ...JOINS, title: "leave and join", channel: "plain" },
  "join-presence": { ...JOINS, title: "leave and join, with presence", channel: "tracked" },
  "join-history": { ...JOINS, title: "leave and join, with history", channel: "history" },
  action: { ...BRIEF, title: "action", channel: "room", step: "act", stepsPerS: 0.4 },
};
