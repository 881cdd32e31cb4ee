import { expect, onTestFinished, test } from "vitest";
import type { Broker } from "../brokers/brokers.js";
import { freePort } from "../http.js";
import { lasting } from "../lasting.js";
import { until } from "../wait.js";
import { startHistoryProcess } from "./history-processes.js";
import { ResumingClient } from "./resuming-client.js";

type StartNats = () => Promise<Broker>;

async function join(name: string, port: number) {
  const client = new ResumingClient(name, port);
  onTestFinished(() => client.end());
  await until(() => client.isJoined, `${name} has joined`);
  return client;
}

/** Starts a node with a client. `grow` starts two more nodes, and resolves as soon as they are ready. */
async function startAlone(startNats: StartNats | undefined) {
  const broker = await startNats?.();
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

/** The guarantees of history hold as soon as three nodes are ready. Without `startNats`, they form a mesh. */
export function historyStartCases(startNats?: StartNats): void {
  test("a push with the reply ok survives the first node", async () => {
    const { first, sender, grow } = await startAlone(startNats);
    const { position } = sender;
    const [second] = await grow();

    await pushOne(sender);
    first.signal("SIGKILL");

    expect(await missedSince(position, second.port)).toEqual([{ from: "sender", n: 1 }]);
  });

  test("what the first node has kept alone survives it", async () => {
    const { first, sender, grow } = await startAlone(startNats);
    const { position } = sender;
    await pushOne(sender);

    const [second] = await grow();
    first.signal("SIGKILL");

    expect(await missedSince(position, second.port)).toEqual([{ from: "sender", n: 1 }]);
  });

  test("no push gets the reply ok while the new nodes are busy", async () => {
    const { sender, grow } = await startAlone(startNats);
    const others = await grow();

    for (const node of others) node.signal("SIGSTOP");
    sender.push();
    await lasting(600);
    expect(sender.answered.size).toBe(0);

    for (const node of others) node.signal("SIGCONT");
    await until(() => sender.answered.has(1), "the push has the reply ok");
  });
}
