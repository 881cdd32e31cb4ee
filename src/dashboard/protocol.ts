/** What the page of the dashboard and its server tell each other. It is part of both, so it imports only types. */
import type { NodeReport } from "../cluster/node-report.js";

/** The topic that every open dashboard joins. */
export const VIEW_TOPIC = "phx_dashboard:view";

/** Prefix of the topics that carry followed messages. */
export const FOLLOW_PREFIX = "phx_dashboard:follow:";

/** All nodes at one moment. */
export interface FleetFigures {
  readonly atMs: number;
  /** The same moment on the clock of `measuredAtMs`. */
  readonly monotonicMs: number;
  readonly nodes: readonly NodeReport[];
}

/** The answer to a join of {@link VIEW_TOPIC}. */
export interface Welcome {
  /** The node that serves this dashboard. */
  readonly node: string;
  /** The oldest first. */
  readonly history: readonly FleetFigures[];
}

/** A topic with the clients of one node in it. */
export type BusyTopic = readonly [topic: string, clients: number, messagesPerS: number];

const activityOf = ([, clients, messagesPerS]: BusyTopic): number => clients * messagesPerS;

/** Sorts those first whose broadcasts reach most clients, then the largest. */
export const byActivity = (a: BusyTopic, b: BusyTopic): number =>
  activityOf(b) - activityOf(a) || b[1] - a[1];

/** A topic with clients that are behind, and the lag of the slowest one. */
export type SlowTopic = readonly [topic: string, clients: number, lagMs: number];

/** A handler that has blocked its node in the last minute, and its longest call. */
export type BlockingHandler = readonly [route: string, event: string, longestMs: number];

/** Rooms in each of the two lists. */
export const LISTED_ROOMS_MAX = 10;

export interface RankedRoom {
  /** A long one is shortened. */
  readonly topic: string;
  /** Of the whole topic. */
  readonly hash: number;
  readonly value: number;
}

/** The rooms that one node has in memory, without those that have ended or never begun. */
export interface RoomsInUse {
  readonly count: number;
  /** The lowest hashes of their topics, in order. They show which rooms other nodes have too, which no single node knows. */
  readonly hashes: readonly number[];
  /** By actions per second. */
  readonly busiest: readonly RankedRoom[];
  /** By the bytes of the state. */
  readonly largest: readonly RankedRoom[];
}

/** Totals since the start of a node, by kind. */
export type Totals = Readonly<Record<string, number>>;

/** What a node tells of itself while a dashboard is open. */
export interface NodeDetails {
  readonly name: string;
  readonly version: string;
  readonly startedAtMs: number;
  /** Whether a dashboard can end the drain of the node. False if the node stops after the drain. */
  readonly canResume: boolean;
  readonly totals: Readonly<Record<"connects" | "joins" | "closes" | "limits" | "messages", Totals>> & {
    /** Undefined: no channel of the node has state. */
    readonly rooms?: Totals | undefined;
  };
  /** Undefined: no channel of the node has state. */
  readonly roomsInUse?: RoomsInUse | undefined;
  /** The busiest topics, with or without state. The last release sends and expects this name. */
  readonly rooms: readonly BusyTopic[];
  /** Those with the most lag. */
  readonly slowTopics: readonly SlowTopic[];
  readonly blockingHandlers: readonly BlockingHandler[];
  /** Messages that wait in the database, which all nodes share. Undefined: the node has no outbox. */
  readonly outbox?: { readonly messages: number; readonly oldestS: number } | undefined;
}

/** How many clients of one node an action has reached. */
export interface Reached {
  /** As the page has named its action. */
  readonly request: string;
  readonly node: string;
  readonly clients: number;
}

/** Whose frames are to be followed. */
export interface FollowParams {
  readonly kind: "client" | "topic";
  /** A socket id, the name of a connection as a {@link FrameLine} has it, or a topic. */
  readonly name: string;
  readonly payloads: boolean;
}

/** One frame, or the beginning or end of a connection. */
export interface FrameLine {
  readonly atMs: number;
  /** The socket id; without one the node and a number. Undefined: a broadcast, which all clients in the topic get. */
  readonly client?: string | undefined;
  /** Seen from the server. */
  readonly way: "in" | "out" | "opened" | "closed";
  readonly topic?: string | undefined;
  readonly event: string;
  readonly bytes?: number | undefined;
  readonly payload?: string | undefined;
}

export interface FrameLines {
  readonly lines: readonly FrameLine[];
  /** Frames that were too many to be sent. */
  readonly left: number;
}
