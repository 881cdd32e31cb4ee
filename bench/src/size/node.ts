import type { Endpoint } from "simurgh";
import { cpuSeconds, serve, usage } from "../process.js";
import { sharedFolder } from "../support/shared-folder.js";
import { until } from "../support/until.js";
import { type LongestTurn, watchTurns } from "../turns.js";
import { importVersion } from "../versions.js";

const { channel, createEndpoint, fileStore, lineLogger, mesh, socket } = await importVersion();

const OPEN_MS_MAX = 600_000;
/** Among so many busy processes, a node can wait for a core longer than the default allows. A lost link would lose a message. */
const timing = { heartbeatTimeoutMs: 30_000 };

let endpoint: Endpoint | undefined;
let said = 0;
let longestTurn: (() => LongestTurn) | undefined;

function started(): Endpoint {
  if (endpoint === undefined) throw new Error("the node has not started");
  return endpoint;
}

/** Rooms without history, and topics that keep `said`. */
async function listen(name: string, meshPort: number, peers: readonly string[]): Promise<number> {
  const open = channel<{ said: object }>().join(() => {});
  const kept = channel<{ said: object }>()
    .history("said")
    .join(() => {});
  const created = createEndpoint({
    name,
    pubsub: mesh({ secret: "the secret of a bench", listen: { port: meshPort }, peers, timing }),
    store: fileStore({ folder: sharedFolder("size") }),
    sockets: {
      "/socket": {
        socket: socket().channel("room:*", open).channel("kept:*", kept),
        websocket: { timeoutMs: 3_600_000 },
      },
    },
    logger: lineLogger({ level: "error", fields: { node: name } }),
  });
  endpoint = created;
  const { port } = await created.listen({ port: 0, host: "127.0.0.1", healthPort: 0 });
  return port;
}

/** Broadcasts many kept messages in one turn. Resolves with the CPU time until this node has delivered all, and its longest later turn. */
async function burst(count: number): Promise<{ readonly cpuMs: number; readonly turn: LongestTurn }> {
  const topic = `kept:${count}`;
  said = 0;
  const end = started().subscribe(topic, () => {
    said += 1;
  });
  started().broadcast(topic, "said", { n: -1 });
  await until(() => said === 1, "the first message is kept", OPEN_MS_MAX);

  const fromS = cpuSeconds();
  for (let n = 0; n < count; n++) started().broadcast(topic, "said", { n });
  // The loop is the application's, and no node could interrupt it.
  const longest = watchTurns();

  await until(() => said === count + 1, "all messages are kept", OPEN_MS_MAX);
  const cpuMs = 1_000 * (cpuSeconds() - fromS);
  await new Promise((resolve) => setTimeout(resolve, 20));
  end();
  return { cpuMs, turn: longest() };
}

serve((request) => {
  const { ask, name, meshPort, peers, others, count } = request;
  // The bench sends requests of these types.
  if (ask === "listen") return listen(String(name), Number(meshPort), peers as readonly string[]);
  if (ask === "linked")
    return until(() => started().nodes().length === Number(others), "all nodes are linked", OPEN_MS_MAX);
  if (ask === "burst") return burst(Number(count));
  if (ask === "topics") {
    for (let at = 0; at < Number(count); at++) started().subscribe(`kept:idle ${at}`, () => {});
    return undefined;
  }
  if (ask === "broadcast") return started().broadcast("room:all", "said", { text: String(request.text) });
  if (ask === "faults") {
    const { protocol_faults: faults = 0 } = started().stats().pubsub;
    return faults;
  }
  if (ask === "watch turns") {
    longestTurn = watchTurns();
    return undefined;
  }
  if (ask === "longest turn") return longestTurn?.();
  if (ask === "usage") return usage();
  throw new Error(`unknown request ${JSON.stringify(request)}`);
});
