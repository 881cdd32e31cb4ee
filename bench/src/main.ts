import { cpus, totalmem } from "node:os";
import { benchAdmission } from "./admission.js";
import { benchAi } from "./ai.js";
import { benchAuth } from "./auth.js";
import { benchAutoscale } from "./autoscale.js";
import { benchCheck } from "./check.js";
import { benchCluster } from "./cluster.js";
import { benchConnections } from "./connections.js";
import { benchCore } from "./core.js";
import { benchCosts } from "./costs.js";
import { benchCursors } from "./cursors.js";
import { writeFigures } from "./figures.js";
import { benchFleet } from "./fleet.js";
import { benchGrowth } from "./growth.js";
import { benchJoins } from "./joins.js";
import { benchLatency } from "./latency.js";
import { benchLoad } from "./load.js";
import { benchOverload } from "./overload.js";
import { benchPostgres } from "./postgres.js";
import { benchPresence } from "./presence.js";
import { benchProfile } from "./profile.js";
import { benchRooms } from "./rooms.js";
import { benchSaturation } from "./saturation.js";
import { benchScaleOut } from "./scale-out.js";
import { benchSignOuts } from "./sign-outs.js";
import { benchSize } from "./size.js";
import { benchStart } from "./start.js";
import { benchYjs } from "./yjs.js";

/** The benchmarks by name. The argument `write` puts the results into the documentation. */
const benches: Readonly<
  Record<string, { readonly what: string; readonly run: (words: readonly string[]) => Promise<void> }>
> = {
  core: {
    what: "deliveries, joins, replies and idle memory, compared with other servers; arguments: names of servers",
    run: benchCore,
  },
  connections: {
    what: "the same figures beside the last release and a bare `node:net` server, with their aims",
    run: benchConnections,
  },
  joins: {
    what: "the CPU time and memory of the first clients of a process, and the least that Node needs; arguments: flags of Node to try",
    run: benchJoins,
  },
  check: {
    what: "fails if a ratio of `connections`, `latency`, `overload`, `rooms` or `start` is out of its range",
    run: benchCheck,
  },
  latency: {
    what: "the age of messages with a slow link, a busy handler and a storm; arguments: link, handler, storm",
    run: benchLatency,
  },
  profile: {
    what: "flame graphs of deliveries, joins and replies",
    run: benchProfile,
  },
  admission: {
    what: "10,000 clients connect to one node at once, with and without admission",
    run: benchAdmission,
  },
  ai: {
    what: "the CPU time of an answer in a room, beside the HTTP route of the AI SDK; arguments: words per second",
    run: benchAi,
  },
  auth: { what: "connects and joins with each type of token; the cost of limits", run: benchAuth },
  cluster: {
    what: "latency, throughput, CPU time and traffic between nodes, the postgres engine beside Socket.IO's adapter, and history in each store; arguments: engines, postgres, capacity with nodes=2,5 and rates=1000,5000, idle, stores",
    run: benchCluster,
  },
  autoscale: {
    what: "many clients connect to a fleet with autoscaling; arguments: a load balancer, a file for the chart",
    run: benchAutoscale,
  },
  fleet: {
    what: "effects of a drain, deploy, crash and scaling on clients; arguments: load balancers, events, a number of clients",
    run: benchFleet,
  },
  load: { what: "latencies of phoenix-load compared with a packet capture", run: benchLoad },
  overload: {
    what: "a fleet at half to four times its capacity; arguments: load balancers, workloads, a number of clients, a file for the chart",
    run: benchOverload,
  },
  postgres: {
    what: "transactions with and without a broadcast, and the time until a client has it; needs DATABASE_URL",
    run: benchPostgres,
  },
  presence: {
    what: "presence of 10,000 clients on three nodes, in each mode; reads of up to 100,000 presences",
    run: benchPresence,
  },
  cursors: {
    what: "bytes, CPU time and delay of 4 and 40 cursors on two nodes, beside a push for each move",
    run: benchCursors,
  },
  rooms: {
    what: "a room beside the same auction by hand, the death of its owner, unused rooms, the cost of an action; needs DATABASE_URL; arguments: bids, kill, unused, actions or its rows, sizes, keys, diffs, guarded, lists, a store, a number of rooms",
    run: benchRooms,
  },
  growth: {
    what: "the cost of a reconnect, of a small change in PostgreSQL's log, of quiet rooms, and of a read; needs DATABASE_URL; arguments: reconnects, wal, quiet, reads",
    run: benchGrowth,
  },
  costs: {
    what: "costs that should hardly grow with a room, a document or an application, beside the last release; arguments: members, timers, given-up, document, view, state, tsc",
    run: benchCosts,
  },
  saturation: {
    what: "how soon nodes with turns of 25 ms admit clients; arguments: none, haproxy, embedded, burst, flood, kill",
    run: benchSaturation,
  },
  "scale-out": {
    what: "the cost of an operation on 1 to 16 nodes, and for a node without clients; arguments: engines, cursor, broadcast, history, join, join-presence, join-history, action, nodes=1,16, rounds=3, seconds=4, topics=2, rate=20",
    run: benchScaleOut,
  },
  "sign-outs": {
    what: "the traffic and WAL of a revocation, and the traffic of a starting node; needs DATABASE_URL; arguments: numbers of stored revocations",
    run: benchSignOuts,
  },
  size: {
    what: "the cost of many nodes, topics and clients; arguments: nodes, topics, clients, the largest number of nodes, a number of clients",
    run: benchSize,
  },
  start: {
    what: "the CPU time until a node listens, and its idle memory, compared with the last release",
    run: benchStart,
  },
  yjs: {
    what: "an edit, a join and a reconnect of a Yjs document, beside Hocuspocus; needs DATABASE_URL; arguments: new, aged, 0.65mb, 2mb, long",
    run: benchYjs,
  },
};

/** Puts the results into the documentation. */
const WRITE = "write";

if (process.platform === "win32") {
  console.error("the benchmarks need Linux: run them in WSL");
  process.exit(2);
}

const [name = "core", ...words] = process.argv.slice(2);
const bench = benches[name];
if (bench === undefined) {
  console.error(`unknown benchmark ${name}; available:`);
  for (const [known, { what }] of Object.entries(benches)) console.error(`  ${known.padEnd(10)} ${what}`);
  process.exit(2);
}
console.log(
  `${cpus()[0]?.model ?? "unknown CPU"} x${cpus().length}, ${Math.round(totalmem() / 2 ** 30)} GiB`,
);
console.log(`node ${process.version}, ${process.platform}`);
console.log(`${name}: ${bench.what}\n`);
await bench.run(words.filter((word) => word !== WRITE));
if (words.includes(WRITE)) writeFigures(name);
