import { describe, expect, it } from "vitest";
import { formatHostPort } from "../../src/cluster/node-address.js";
import { channel, mesh, socket } from "../../src/index.js";
import type { AnyEvents } from "../support/channels/any-events.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { openWire } from "../support/clients/wire-client.js";
import { testSecret } from "../support/engines/pubsub-engines.js";
import { ask } from "../support/http.js";
import { RawWebSocket } from "../support/transports/raw-websocket.js";
import { until } from "../support/wait.js";

const CLIENTS = 20;

describe("a client of one of two nodes", () => {
  const start = useEndpoints();
  const log: string[] = [];
  const room = channel<AnyEvents>()
    .join((ch) => ch.afterJoin(() => void log.push(`joined ${ch.topic}`)))
    .on("say", (ch) => void log.push(`said ${ch.topic}`))
    .terminate((ch) => void log.push(`left ${ch.topic}`));
  const users = socket().channel("room:*", room);

  async function startPair(): Promise<number> {
    log.length = 0;
    const sockets = { "/socket": users };
    const first = mesh({ secret: testSecret });
    const { port, endpoint } = await start({ name: "a", pubsub: first, sockets });
    const peers = first.address === undefined ? [] : [formatHostPort(first.address)];
    await start({ name: "b", pubsub: mesh({ secret: testSecret, peers }), sockets });
    await until(() => endpoint.nodes().length === 1, "the nodes are linked");
    return port;
  }

  it("that joins a new topic, pushes to another one and disconnects loses no message", async () => {
    const port = await startPair();
    for (let n = 0; n < CLIENTS; n++) {
      const client = await openWire(port, "/socket/websocket?vsn=2.0.0");
      await client.send(`["1","1","room:old ${n}","phx_join",{}]`);
      await client.next();
      await client.send(`["2","2","room:new ${n}","phx_join",{}]`);
      await client.send(`["1","3","room:old ${n}","say",{}]`);
      await client.send(`["2","4","room:new ${n}","say",{}]`);
      client.close();
    }
    await until(() => log.filter((line) => line.startsWith("left")).length === 2 * CLIENTS, "all have left");
    for (let n = 0; n < CLIENTS; n++) {
      for (const topic of [`room:old ${n}`, `room:new ${n}`]) {
        const happened = log.filter((line) => line.endsWith(` ${topic}`));
        expect(happened).toEqual([`joined ${topic}`, `said ${topic}`, `left ${topic}`]);
      }
    }
  });
});

describe("a client whose connection is reset during a join", () => {
  const start = useEndpoints();

  it.each([false, true])("loses no message that Node has read (read by ws: %s)", async (compress) => {
    const said: unknown[] = [];
    let accept = () => {};
    const slow = new Promise<void>((resolve) => {
      accept = resolve;
    });
    const room = channel<AnyEvents>()
      .join(({ topic }) => (topic === "room:slow" ? slow : undefined))
      .on("say", (_ch, payload) => void said.push(payload));
    const limits = { heldMessagesMax: 2 };
    const { port, endpoint } = await start({
      sockets: { "/socket": { socket: socket().channel("room:*", room), websocket: { compress }, limits } },
    });
    const client = await RawWebSocket.open(port);
    // A reset drops what waits to be sent.
    client.socket.setNoDelay();
    client.message("1", "1", "room:1", "phx_join", {});
    client.message("2", "2", "room:slow", "phx_join", {});
    const say = (texts: readonly string[]) => {
      for (const text of texts) client.message("1", null, "room:1", "say", text);
    };
    say(["a", "b"]);
    await until(() => endpoint.stats().limits.heldMessagesMax === 1, "the node stops reading");
    say(["c", "d", "e"]);
    // Node has read them before it responds.
    await ask(port, "/health");
    await client.reset();
    await until(() => endpoint.stats().connections === 0, "the connection is closed");
    accept();
    await until(() => endpoint.stats().channels === 0, "the channels have ended");
    expect(said).toEqual(["a", "b", "c", "d", "e"]);
  });
});
