import { expect, it, onTestFinished } from "vitest";
import { WebSocket } from "ws";
import { connect } from "../../src/client.js";
import { channel, createEndpoint, lineLogger, memoryStore, mesh, socket } from "../../src/index.js";
import { freePort } from "../support/http.js";
import { until } from "../support/wait.js";

const release = (version: number) =>
  socket().channel(
    "post:*",
    channel()
      .state(() => ({ likes: 6 }), {
        version,
        oldestPageVersion: 1,
        migrate: (old: { likes: number }) => old,
      })
      .join(() => {})
      .action("like", ({ state }) => void state.likes++)
      .action("close", (room) => {
        room.state.likes++;
        room.end();
      }),
  );

it.each(["like", "close"] as const)(
  "a client on the last old node gets the reply to %s after the migrated state",
  async (action) => {
    const store = memoryStore();
    const meshPorts = [await freePort(), await freePort()];
    const peers = meshPorts.map((port, index) => `n${index + 1}@127.0.0.1:${port}`);

    async function start(version: number) {
      const listen = { host: "127.0.0.1", port: meshPorts[version - 1] ?? 0 };
      const endpoint = createEndpoint({
        name: `n${version}@127.0.0.1`,
        sockets: { "/socket": release(version) },
        pubsub: mesh({ secret: "a secret of a cluster", listen, peers }),
        logger: lineLogger({ level: "silent" }),
        store,
      });
      onTestFinished(() => endpoint.stop());
      return { endpoint, ...(await endpoint.listen({ host: "127.0.0.1", port: 0 })) };
    }

    // As a load balancer does, it sends new connections to a node that does not drain.
    const old = await start(1);
    let { port } = old;
    class Transport extends WebSocket {
      constructor(url: string) {
        super(url.replace("balancer", `127.0.0.1:${port}`));
      }
    }

    const client = connect<ReturnType<typeof release>>("ws://balancer/socket", { transport: Transport });
    onTestFinished(() => client.disconnect());
    const post = client.channel("post:1");
    const seen: number[] = [];
    post.onState(({ likes }) => seen.push(likes));
    await post.join();

    const next = await start(2);
    await until(() => next.endpoint.room("post:1").state(), "the new node serves rooms");
    await until(() => old.endpoint.nodes().length === 1, "the nodes are linked");
    port = next.port;
    void old.endpoint.drain();

    await post.push(action, {}, { optimistic: ({ likes }) => ({ likes: likes + 1 }) });
    expect(post.state).toEqual({ likes: 7 });
    expect(seen).toEqual([6, 7]);
  },
);
