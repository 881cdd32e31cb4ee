import { randomUUID } from "node:crypto";
import type { Endpoint, PubSubAdapter } from "simurgh";
import { z } from "zod";
import type { Engine } from "../cluster/nodes.js";
import { type WireBytes, watchWire } from "../cluster/wire.js";
import { seen } from "../presence/protocol.js";
import { cpuSeconds, serve } from "../process.js";
import { createStore } from "../rooms/actions/create-store.js";
import { sharedFolder } from "../support/shared-folder.js";
import { importVersion, OWN_VERSION } from "../versions.js";

export interface NodeSettings {
  readonly engine: Engine;
  readonly brokerUrl: string;
  /** Undefined: the node has no rooms, and its store is files. */
  readonly storeUrl: string | undefined;
  /** The mesh addresses of the nodes that have started earlier. */
  readonly peers: readonly string[];
}

export interface NodeAddress {
  readonly port: number;
  readonly meshAddress: string;
}

export interface NodeReading extends WireBytes {
  readonly cpuS: number;
}

const SECRET = "the secret of a bench";
const POSTGRES_PORT = 5_432;

const entry = process.argv[2] ?? OWN_VERSION.entry;
const wire = watchWire();
const { channel, createEndpoint, fileStore, lineLogger, mesh, presence, socket } = await importVersion();

const people = presence();
const plain = channel<{ said: { body: string } }>()
  .join()
  .on("say", z.object({ body: z.string() }), (ch, message) => {
    ch.broadcast("said", message);
  });
const history = channel<{ said: { body: string } }>()
  .history("said")
  .join()
  .on("say", z.object({ body: z.string() }), (ch, message) => {
    ch.broadcast("said", message);
  });
const tracked = channel().join((ch) => {
  ch.afterJoin(() => {
    people.track(ch, randomUUID().slice(0, 8), {});
    people.pushState(ch);
  });
});
const cursor = channel()
  .join()
  .presence(z.object({ x: z.number(), y: z.number() }));
const room = channel()
  .state(() => ({ count: 0 }))
  .join(() => {})
  .action("act", ({ state }) => ({ count: ++state.count }));

const app = socket()
  .channel("plain:*", plain)
  .channel("history:*", history)
  .channel("tracked:*", tracked)
  .channel("cursor:*", cursor);

let endpoint: Endpoint | undefined;
/** The connections at these ports are not the engine's. */
let clientPort = 0;
let storePort = 0;

async function brokerEngine({ engine, brokerUrl: url }: NodeSettings): Promise<PubSubAdapter> {
  const path =
    entry === OWN_VERSION.entry ? `simurgh/${engine}` : entry.replace(/index\.js$/, `${engine}.js`);

  if (engine === "redis") {
    const { redis }: typeof import("simurgh/redis") = await import(path);
    return redis({ url, secret: SECRET });
  }
  if (engine === "nats") {
    const { nats }: typeof import("simurgh/nats") = await import(path);
    return nats({ servers: url, secret: SECRET });
  }
  const { postgresEngine }: typeof import("simurgh/postgres") = await import(path);
  return postgresEngine({ url, secret: SECRET, createTables: true });
}

async function start(settings: NodeSettings): Promise<NodeAddress> {
  const { engine, storeUrl, peers } = settings;
  const meshed = engine === "mesh" ? mesh({ secret: SECRET, peers }) : undefined;
  const created = createEndpoint({
    sockets: { "/socket": storeUrl === undefined ? app : app.channel("room:*", room) },
    pubsub: meshed ?? (await brokerEngine(settings)),
    presence: people,
    logger: lineLogger({ level: "error" }),
    store:
      storeUrl === undefined
        ? fileStore({ folder: sharedFolder(engine) })
        : await createStore(entry, "postgres", storeUrl, "public"),
  });
  const { port } = await created.listen({ port: 0, host: "127.0.0.1" });

  endpoint = created;
  clientPort = port;
  if (storeUrl !== undefined && engine !== "postgres")
    storePort = Number(new URL(storeUrl).port || POSTGRES_PORT);
  return { port, meshAddress: `${meshed?.address?.host}:${meshed?.address?.port}` };
}

function read(): NodeReading {
  return { cpuS: cpuSeconds(), ...wire([clientPort, storePort]) };
}

serve(({ ask, settings, others }) => {
  if (ask === "start") return start(settings as NodeSettings); // Sent by the bench.
  if (ask === "linked") return seen(() => endpoint?.nodes().length === others, "all nodes are linked");
  return read();
});
