/** Processes of `simurgh node` behind a proxy, and what their clients see. */
import { expect, onTestFinished } from "vitest";
import { nextJson, openWire, sendJson } from "../clients/wire-client.js";
import { connectClients, type Member } from "../fleet/fleet-clients.js";
import { testFolder } from "../fleet/secret-fleet.js";
import { ask, freePort } from "../http.js";
import { fixture, type Program, simurgh } from "../program.js";
import { until } from "../wait.js";
import { type ProxyName, startProxy } from "./proxies.js";

export type NodeName = "n1" | "n2" | "n3";

/** As on several machines, each node has its own address, and all have the same ports. */
export const hostOf = (node: string) => `127.0.0.1${node.at(-1)}`;
export const fullName = (node: NodeName) => `${node}@${hostOf(node)}`;

/** Each returns the name of the node that has answered. `production.cfg` has a backend for each. */
const visitors = {
  async websocket(port: number) {
    const client = await openWire(port, "/socket/websocket?vsn=2.0.0");
    try {
      await sendJson(client, ["1", "1", "room:1", "phx_join", {}]);
      return JSON.stringify(await nextJson(client));
    } finally {
      client.close();
    }
  },
  web: (port: number) => get(port, "/"),
  longpoll: (port: number) => get(port, "/?vsn=2.0.0"),
};

async function get(port: number, path: string): Promise<string> {
  const { status, body } = await ask(port, path);
  return status === 200 ? body : `status ${status}`;
}

/** Sends many visitors at once, so that a retry can get the turn of a dead node again. Returns `websocket n1`, or the failure. */
function visit(port: number): Promise<string[]> {
  const visits = Object.entries(visitors).flatMap(([kind, visitor]) =>
    Array.from({ length: 10 }, async () => {
      const answer = await visitor(port).catch(String);
      return `${kind} ${/(n\d)@/.exec(answer)?.[1] ?? answer}`;
    }),
  );
  return Promise.all(visits);
}

/** Starts the nodes, and a proxy with `config`, which has the addresses of the manual. Everything ends with the test. */
export async function startSite(
  name: ProxyName,
  config: string,
  nodes: readonly NodeName[],
  app = "room-app.mjs",
) {
  const [port, healthPort, meshPort] = [await freePort(), await freePort(), await freePort()];
  const running = new Map<NodeName, Program>();
  const clients: Member[] = [];
  const storeFolder = testFolder();

  const localize = (text: string) =>
    text
      .replaceAll(/(?:127\.0\.0\.1:400|10\.0\.0\.)(\d)(?::4000)?/g, (_, digit) => `${hostOf(digit)}:${port}`)
      .replaceAll(" node:4000", ` node:${port}`)
      .replaceAll("check port 4001", `check port ${healthPort}`);

  async function start(node: NodeName): Promise<void> {
    const peers = [...running.keys()].map((peer) => `${fullName(peer)}:${meshPort}`);
    const args = [
      ...["--name", fullName(node), "--host", hostOf(node), "--port", `${port}`],
      ...["--health-port", `${healthPort}`, "--mesh-port", `${meshPort}`, "--store", "files"],
      ...(peers.length > 0 ? ["--peers", peers.join()] : []),
    ];
    const program = simurgh(["node", fixture(app), ...args], {
      SIMURGH_SECRET: "a secret of enough bytes for tests",
      SIMURGH_STORE_FOLDER: storeFolder,
    });
    running.set(node, program);
    onTestFinished(() => void program.child.kill("SIGKILL"));

    const ready = `http://${hostOf(node)}:${healthPort}/ready`;
    await until(async () => (await fetch(ready)).ok, `${node} is ready`, 30_000);
  }

  async function stop(node: NodeName, signal: "SIGTERM" | "SIGKILL"): Promise<void> {
    const program = running.get(node);
    running.delete(node);
    program?.child.kill(signal);
    await program?.ended;
  }

  for (const node of nodes) await start(node);
  const proxy = await startProxy(name, localize(config));
  onTestFinished(proxy.stop);

  /**
   * Sends visitors until `work` is done, and each of `serving` has answered each kind of visitor afterwards. Fails if another node
   * has answered, or if a visitor has failed in a way that is not `tolerated`.
   */
  async function expectServing(
    serving: readonly NodeName[],
    {
      work = Promise.resolve(),
      tolerated = [],
    }: { work?: Promise<void>; tolerated?: readonly RegExp[] } = {},
  ): Promise<void> {
    const wanted = Object.keys(visitors).flatMap((kind) => serving.map((node) => `${kind} ${node}`));
    const missing = new Set(wanted);
    const unwanted: string[] = [];
    let isDone = false;

    async function isJudged(): Promise<boolean> {
      const wasDone = isDone;
      for (const seen of await visit(proxy.port)) {
        if (wasDone) missing.delete(seen);
        if (!wanted.includes(seen) && !tolerated.some((pattern) => pattern.test(seen))) unwanted.push(seen);
      }
      return missing.size === 0 || unwanted.length > 0;
    }

    const working = work.then(() => {
      isDone = true;
    });
    await Promise.all([working, until(isJudged, `${serving.join(", ")} get clients`, 40_000)]);
    expect(unwanted).toEqual([]);
  }

  /** Connects clients that stay and reconnect, until each of `serving` has a new one. */
  async function connectTo(serving: readonly NodeName[]): Promise<void> {
    const missing = new Set<string | undefined>(serving.map(fullName));
    await until(async () => {
      const { members, leave } = await connectClients(proxy.port, 1);
      onTestFinished(leave);
      clients.push(...members);
      missing.delete(members[0]?.node);
      return missing.size === 0;
    }, "each node has a client");
  }

  /** Waits until all clients that stay have joined on one of these nodes. */
  async function untilClientsOn(allowed: readonly NodeName[]): Promise<void> {
    const isBack = ({ node }: Member) => allowed.some((one) => fullName(one) === node);
    await until(() => clients.every(isBack), `all clients are on ${allowed.join(", ")}`, 30_000);
  }

  const site = {
    name,
    port: proxy.port,
    /** The text of the file. A change takes effect with the next reload. */
    config,
    clients,
    adminSocket: proxy.adminSocket,
    reload: (): Promise<void> => proxy.reload(localize(site.config)),
    localize,
    start,
    stop,
    expectServing,
    connectTo,
    untilClientsOn,
  };
  return site;
}

export type Site = Awaited<ReturnType<typeof startSite>>;
