import { fileURLToPath } from "node:url";
import type { HookPlan, LoadReport } from "phoenix-load";
import type { Fleet } from "./fleet.js";
import { checkBalance, type Row, row } from "./goals.js";
import type { Watch } from "./watch.js";

const victim = "n2@127.0.0.1";

/** The state of the fleet when the hooks started. */
export interface EventFacts {
  readonly watch: Watch;
  readonly hooksAtMs: readonly number[];
  readonly connections: number;
}

/** A change of a fleet of three nodes while its clients publish. */
export interface FleetEvent {
  readonly what: string;
  readonly durationS: number;
  hooks(fleet: Fleet): HookPlan[];
  /** The expected number of reconnects, of all clients together and of one client. */
  needs(facts: EventFacts): { readonly needed: number; readonly timesMax: number };
  /** Whether the clients resume in topics with history. Default: false. */
  readonly history?: boolean;
  /** Additional checks. */
  goals?(facts: EventFacts & { readonly report: LoadReport }): Row[];
}

const killNode = fileURLToPath(new URL("./kill-node.js", import.meta.url));
/** Time for a killed node to restart and become ready, while its clients reconnect on the same cores. */
const killEveryS = 15;
/** Time for a deploy of three nodes with 8,000 clients. */
const deployS = 75;

/** Kills of random nodes, then a deploy. No confirmed message may be missing or arrive twice. */
function history(kills: number): FleetEvent {
  const deployAtS = 3 + kills * killEveryS;
  return {
    what: `random nodes are killed ${kills} times, then all are replaced, with history`,
    durationS: deployAtS + deployS,
    history: true,
    hooks: (fleet) => [
      ...Array.from({ length: kills }, (_, at) => ({
        at: `${3 + at * killEveryS}s`,
        name: "kill -9 of a random node",
        run: `"${process.execPath}" "${killNode}" ${fleet.port}`,
      })),
      order(fleet, deployAtS, "deploy"),
    ],
    // A killed node has a third of the clients. After its restart, as many clients move to it.
    needs: ({ connections }) => ({ needed: connections * (kills + 1), timesMax: 2 * kills + 1 }),
    goals: ({ report: { totals } }) => [
      row("lost deliveries", totals.counters.lost, 0),
      row("duplicate deliveries", totals.counters.duplicated, 0),
      row("reordered deliveries", totals.counters.reordered, 0),
      row("pushes without an ok reply", unansweredIn(totals.counters), 0),
      row("clients with a gap in the history", totals.counters.notRecovered, 0),
    ],
  };
}

function unansweredIn({ published, replies, publishErrors }: LoadReport["totals"]["counters"]): number {
  return Math.max(0, published - replies) + publishErrors;
}

function order(fleet: Fleet, atS: number, words: string): HookPlan {
  const run = `"${process.execPath}" "${fleet.program}" ${words} --port ${fleet.port}`;
  return { at: `${atS}s`, name: words, run };
}

function pidOf(fleet: Fleet): number {
  const node = fleet.nodes.get(victim);
  if (node === undefined) throw new Error(`there is no ${victim}`);
  return node.pid;
}

function held({ watch, hooksAtMs: [atMs = 0] }: EventFacts): number {
  return watch.before(atMs).connections[victim] ?? 0;
}

/** By the name on the command line. `kills` is for `history`. */
export const eventsWith = (kills: number): Readonly<Record<string, FleetEvent>> => ({
  history: history(kills),
  drain: {
    what: "one of three nodes is drained",
    durationS: 20,
    hooks: (fleet) => [order(fleet, 3, `drain ${victim}`)],
    needs: (facts) => ({ needed: held(facts), timesMax: 1 }),
  },
  deploy: {
    what: "all three nodes are replaced, one after the other",
    durationS: 70,
    hooks: (fleet) => [order(fleet, 3, "deploy")],
    needs: ({ connections }) => ({ needed: connections, timesMax: 1 }),
  },
  kill: {
    what: "one of three nodes is killed, restarts, and receives its share of the clients again",
    durationS: 65,
    hooks: (fleet) => [{ at: "3s", name: `kill -9 ${victim}`, kill: pidOf(fleet) }],
    needs: (facts) => ({ needed: held(facts) + Math.ceil(facts.connections / 3), timesMax: 1 }),
  },
  scale: {
    what: "three nodes are scaled to six, and back to three",
    durationS: 85,
    hooks: (fleet) => [order(fleet, 3, "scale 6"), order(fleet, 66, "scale 3")],
    // Half of the clients move to the new nodes, and half of all clients are on the nodes that stop.
    needs: ({ connections }) => ({ needed: connections, timesMax: 2 }),
    goals: ({ watch, hooksAtMs: [outMs = 0] }) => checkBalance(watch, 6, outMs),
  },
});
