/** A node. The topic `room:*` is an ordinary channel, and `latest:*` is the same with `latest`. */

import { Piscina } from "piscina";
import { cpuSeconds, serve } from "../process.js";
import { until } from "../support/until.js";
import { importVersion } from "../versions.js";
import compute from "./compute.js";

const { channel, createEndpoint, lineLogger, mesh, socket } = await importVersion();

/** Created by its first task, so that the other measurements have no further thread. */
let pool: Piscina<number, void> | undefined;

function computeInWorker(durationMs: number): Promise<void> {
  const filename = new URL("compute.js", import.meta.url).href;
  pool ??= new Piscina({ filename, maxThreads: 1 });
  return pool.run(durationMs);
}

const room = channel<{ shout: { key: number } }>()
  .join(() => {})
  .on("ping", () => ({}))
  .on("shout", (ch, payload) => ch.broadcast("shout", Object(payload)))
  .on("compute", (_ch, payload) => compute(Object(payload).ms))
  .on("compute in worker", (_ch, payload) => computeInWorker(Object(payload).ms));
const latest = room.latest("shout", ({ key }) => key);

/** `meshPorts` are those of all nodes, beginning with this one. Resolves with the port for clients. */
async function listen(meshPorts: readonly number[]): Promise<number> {
  const [ownPort, ...otherPorts] = meshPorts;
  const peers = otherPorts.map((port) => `127.0.0.1:${port}`);
  const endpoint = createEndpoint({
    ...(ownPort !== undefined && {
      name: `n${ownPort}`,
      pubsub: mesh({ secret: "the secret of a bench", listen: { port: ownPort }, peers }),
    }),
    sockets: {
      "/socket": {
        socket: socket().channel("room:*", room).channel("latest:*", latest),
        // The clients of the bench send no heartbeats, and one of them publishes to hundreds.
        websocket: { timeoutMs: 3_600_000 },
        limits: { messagesPerS: Infinity, bytesPerS: Infinity },
      },
    },
    logger: lineLogger({ level: "error" }),
  });

  const { port } = await endpoint.listen({ port: 0, host: "127.0.0.1" });
  await until(() => endpoint.nodes().length >= peers.length, "the nodes are linked");
  return port;
}

const meshPorts = process.argv.slice(3).map(Number);
serve((request) => (request.ask === "port" ? listen(meshPorts) : cpuSeconds()));
