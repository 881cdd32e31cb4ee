import type { CounterName, LatencyName, LoadReport, LoadScenario } from "phoenix-load";

/** A kind of operation. */
export interface Workload {
  readonly what: string;
  /** Number of completed operations. */
  readonly done: CounterName;
  readonly latency: LatencyName;
  /** Factor for the duration of its loads. */
  readonly durationFactor: number;
  /** Whether another program uses the nodes' core too. The clients on the other core then overload them sooner. */
  readonly hasNeighbour?: true;
  /** The first load in operations a second. */
  readonly from: number;
  /** The scenario for a number of operations a second. */
  scenario(perSecond: number, clients: number): Partial<LoadScenario>;
  /** Operations a second that were really requested. */
  offered(report: LoadReport): number;
  /** Number of failed operations. */
  lost(report: LoadReport): number;
}

const smallRooms = { name: "room:overload-{n}", clientsPerTopic: 20 };

/** By the name on the command line. */
export const workloads: Readonly<Record<string, Workload>> = {
  deliveries: {
    what: "messages to topics of 20 clients",
    done: "delivered",
    latency: "broadcast",
    hasNeighbour: true,
    durationFactor: 1,
    from: 10_000,
    scenario: (perSecond) => ({
      topics: smallRooms,
      publish: { event: "shout", rate: perSecond / smallRooms.clientsPerTopic },
    }),
    offered: ({ totals }) => (totals.perSecond.published ?? 0) * smallRooms.clientsPerTopic,
    lost: ({ totals }) => totals.counters.lost,
  },
  joins: {
    what: "clients connect and join at once, then reconnect",
    done: "joins",
    latency: "reconnect",
    // A client needs some seconds to reconnect before it can leave again.
    durationFactor: 2,
    from: 250,
    scenario: (perSecond, clients) => ({
      ramp: { step: clients, every: "1s" },
      topics: smallRooms,
      churn: perSecond,
    }),
    // Fewer clients leave while many are reconnecting.
    offered: ({ scenario }) => scenario.churn,
    lost: ({ totals: { counters } }) => counters.connectErrors + counters.joinErrors,
  },
  pushes: {
    what: "pushes with replies",
    done: "replies",
    latency: "reply",
    durationFactor: 1,
    from: 2_500,
    scenario: (perSecond) => ({
      topics: smallRooms,
      publish: { event: "ping", rate: perSecond, expect: "reply" },
    }),
    offered: ({ totals }) => totals.perSecond.published ?? 0,
    lost: ({ totals }) => totals.counters.unanswered,
  },
};
