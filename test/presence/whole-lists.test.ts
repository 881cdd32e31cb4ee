/** What real clients list in topics of each size, under the default options. */
import { Presence } from "phoenix";
import { describe, expect, it, onTestFinished } from "vitest";
import { z } from "zod";
import { type AnyChannels, presenceList } from "../../src/client.js";
import { connect } from "../../src/client-node.js";
import { channel, presence, socket } from "../../src/index.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { MemoryLogger } from "../support/channels/node.js";
import { useOfficialClients } from "../support/chat/chat-client.js";
import { meshEngine } from "../support/engines/pubsub-engines.js";
import { until } from "../support/wait.js";

const start = useEndpoints();
const connectPhoenix = useOfficialClients();

interface Crowd {
  readonly keys: number;
  /** Metas of each key. */
  readonly tabs?: number;
  readonly metaBytes?: number;
  readonly hasFetch?: boolean;
}

/** The crowd is tracked on the first node. Clients connect to the last one. */
async function startNodes(nodeCount: number, { keys, tabs = 1, metaBytes = 0, hasFetch = false }: Crowd) {
  const limits = { presencesPerChannelMax: 10_000 };
  const people = hasFetch
    ? presence<object>({ ...limits, fetch: async (_topic, presences) => presences })
    : presence<object>(limits);
  const crowd = channel().join((ch) => {
    for (let n = 0; n < keys; n++) people.track(ch, "office", `user ${n}`, { about: "x".repeat(metaBytes) });
  });
  const office = channel().join((ch) => ch.afterJoin(() => people.pushState(ch)));
  const cursors = channel()
    .join()
    .presence(z.object({ x: z.number() }));
  const app = socket().channel("crowd:*", crowd).channel("office", office).channel("cursors", cursors);

  const cluster = await meshEngine.createCluster();
  onTestFinished(() => cluster.dispose());
  const logger = new MemoryLogger();
  const adapters: ReturnType<typeof cluster.createAdapter>[] = [];
  const ports: number[] = [];

  for (let n = 1; n <= nodeCount; n++) {
    const pubsub = cluster.createAdapter();
    const options = { name: `n${n}@test`, pubsub, presence: people, ...(n === nodeCount && { logger }) };
    ports.push((await start({ sockets: { "/socket": app }, ...options })).port);
    await cluster.connect(pubsub, adapters);
    adapters.push(pubsub);
  }

  async function gather(): Promise<void> {
    const client = await connectPhoenix(ports[0] ?? 0);
    for (let tab = 0; tab < tabs; tab++) client.channel(`crowd:${tab}`).join();
  }
  return { gather, logger, firstPort: ports[0] ?? 0, port: ports.at(-1) ?? 0 };
}

async function watchWithPhoenix(port: number, topic: string) {
  const joined = (await connectPhoenix(port)).channel(topic);
  const list = new Presence(joined);
  await new Promise((resolve) => joined.join().receive("ok", resolve));

  return () => list.list((_key, { metas }) => metas.length);
}

async function watchWithSimurgh(port: number) {
  const client = connect<AnyChannels>(`ws://127.0.0.1:${port}/socket`);
  onTestFinished(() => client.disconnect());
  const joined = client.channel("office");
  const list = presenceList(joined);
  await joined.join();
  return list;
}

describe.each([1, 2])("on %i nodes", (nodeCount) => {
  it.for<[name: string, crowd: Crowd, listed: number]>([
    ["130 keys", { keys: 130 }, 130],
    ["130 keys with fetch", { keys: 130, hasFetch: true }, 130],
    ["130 keys of 4 KB", { keys: 130, metaBytes: 4_000 }, 130],
    ["60 keys with 12 tabs each", { keys: 60, tabs: 12 }, 60],
    ["1,000 keys with 2 tabs each", { keys: 1_000, tabs: 2, metaBytes: 300 }, 1_000],
    ["1,001 keys", { keys: 1_001 }, 1_000],
    ["1,000 keys of 4 KB", { keys: 1_000, metaBytes: 4_000 }, 243],
  ])("early and late clients list the same of %s", async ([_name, crowd, listed]) => {
    const { gather, logger, port } = await startNodes(nodeCount, crowd);
    const expected = Array(listed).fill(crowd.tabs ?? 1);

    async function watch() {
      const [phoenix, own] = [await watchWithPhoenix(port, "office"), await watchWithSimurgh(port)];
      return () => ({
        phoenix: phoenix(),
        own: own.entries.map(({ metas }) => metas.length),
        count: own.count,
      });
    }

    const early = await watch();
    await gather();
    const all = { phoenix: expected, own: expected, count: crowd.keys };
    await expect.poll(early, { timeout: 4_000 }).toEqual(all);
    await expect.poll(await watch(), { timeout: 4_000 }).toEqual(all);

    const warnings = logger.lines.filter((line) => JSON.stringify(line).includes("presence list cut"));
    expect(warnings).toHaveLength(listed < crowd.keys ? 1 : 0);
  });

  it("phoenix.js lists 130 values that clients have set", async () => {
    const { firstPort, port } = await startNodes(nodeCount, { keys: 0 });
    const early = await watchWithPhoenix(port, "cursors");

    const clients = await Promise.all(Array.from({ length: 130 }, () => connectPhoenix(firstPort)));
    for (const client of clients) {
      const joined = client.channel("cursors");
      joined.join();
      joined.push("phx_set_presence", { value: { x: 1 } });
    }

    await until(() => early().length === 130, "the early client lists all", 6_000);
    const late = await watchWithPhoenix(port, "cursors");
    await until(() => late().length === 130, "the late client lists all", 6_000);
  });
});
