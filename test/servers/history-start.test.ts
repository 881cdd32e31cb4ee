import { describe, expect, onTestFinished, test } from "vitest";
import { startNats } from "../support/brokers.js";
import { startHistoryProcess } from "../support/history-processes.js";
import { freePort } from "../support/http.js";
import { lasting } from "../support/lasting.js";
import { ResumingClient } from "../support/resuming-client.js";
import { requireServer } from "../support/servers.js";
import { until } from "../support/wait.js";

const natsServer = requireServer("nats-server");

async function join(name: string, port: number) {
  const client = new ResumingClient(name, port);
  onTestFinished(() => client.end());
  await until(() => client.isJoined, `${name} has joined`);
  return client;
}

/** Starts a node with a client. `grow` starts two more nodes, and resolves as soon as they are ready. */
async function startAlone(engine: "the mesh" | "NATS") {
  const broker = engine === "NATS" ? await startNats(natsServer) : undefined;
  onTestFinished(() => broker?.end());

  const ports = [await freePort(), await freePort(), await freePort()];
  const start = (at: number) => {
    const earlier = ports.slice(0, at).map((port) => `127.0.0.1:${port}`);
    const links = broker ? { NATS: `127.0.0.1:${broker.port}` } : { PEERS: earlier.join() };
    return startHistoryProcess(`n${at + 1}`, { ...links, MESH_PORT: String(ports[at]) });
  };

  const first = await start(0);
  const sender = await join("sender", first.port);
  return { first, sender, grow: () => Promise.all([start(1), start(2)]) };
}

async function pushOne(client: ResumingClient) {
  const count = client.answered.size;
  client.push();
  await until(() => client.answered.size > count, "the push has the reply ok");
}

/** What a client receives that resumes from a position, up to a new message of its own. */
async function missedSince(position: string, port: number) {
  const reader = new ResumingClient("reader", port, "websocket", position);
  onTestFinished(() => reader.end());
  reader.push();
  await until(() => reader.numbersOf("reader").length > 0, "the reader has received its own message");
  return reader.received.slice(0, -1);
}

describe.for(["the mesh", "NATS"] as const)("as soon as three nodes on %s are ready", (engine) => {
  const testOnEngine = test.skipIf(engine === "NATS" && natsServer.missing);

  testOnEngine("a push with the reply ok survives the first node", async () => {
    const { first, sender, grow } = await startAlone(engine);
    const { position } = sender;
    const [second] = await grow();

    await pushOne(sender);
    first.signal("SIGKILL");

    expect(await missedSince(position, second.port)).toEqual([{ from: "sender", n: 1 }]);
  });

  testOnEngine("what the first node has kept alone survives it", async () => {
    const { first, sender, grow } = await startAlone(engine);
    const { position } = sender;
    await pushOne(sender);

    const [second] = await grow();
    first.signal("SIGKILL");

    expect(await missedSince(position, second.port)).toEqual([{ from: "sender", n: 1 }]);
  });

  testOnEngine("no push gets the reply ok while the new nodes are busy", async () => {
    const { sender, grow } = await startAlone(engine);
    const others = await grow();

    for (const node of others) node.signal("SIGSTOP");
    sender.push();
    await lasting(600);
    expect(sender.answered.size).toBe(0);

    for (const node of others) node.signal("SIGCONT");
    await until(() => sender.answered.has(1), "the push has the reply ok");
  });
});
