/** What `simurgh/client` adds to long polling, with its requests spread over two nodes. */

import { describe, expect, it, onTestFinished, vi } from "vitest";
import { connect } from "../../src/client.js";
import { channel, memoryStore, socket } from "../../src/index.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { MemoryLogger } from "../support/channels/node.js";
import { memoryEngine } from "../support/engines/memory-engine.js";
import { startPolling } from "../support/transports/poll-client.js";
import { pollRoutes } from "../support/transports/poll-room.js";
import { until } from "../support/wait.js";

const start = useEndpoints();
const bytesOf = (payload: unknown) => [...new Uint8Array(payload as ArrayBuffer)];
const allBytes = Array.from({ length: 256 }, (_, byte) => byte);

type Send = () => Promise<Response>;

async function openPage() {
  const handled: unknown[] = [];
  const log = channel<{ kept: Uint8Array; plain: Uint8Array }>()
    .history("kept")
    .join()
    .onOther((_ch, event, payload) => {
      handled.push(event);
      return payload;
    });
  const cluster = await memoryEngine().createCluster();
  const mount = { socket: socket().channel("log", log), websocket: false, longpoll: true } as const;
  const shared = { sockets: { "/socket": mount }, secretKeyBase: "a".repeat(64), store: memoryStore() };
  const nodes = [
    await start({ ...shared, name: "a", pubsub: cluster.createAdapter() }),
    await start({ ...shared, name: "b", pubsub: cluster.createAdapter() }),
  ] as const;

  const network = { keepalive: (send: Send) => send() };
  const realFetch = fetch;
  let requests = 0;
  vi.stubGlobal("fetch", (given: string, init: RequestInit) => {
    const url = Object.assign(new URL(given), { port: nodes[requests++ % 2]?.port });
    const send = () => realFetch(url, init);
    return init.keepalive ? network.keepalive(send) : send();
  });
  onTestFinished(() => void vi.unstubAllGlobals());

  const client = connect(`ws://127.0.0.1:${nodes[0].port}/socket`, { longPollFallbackMs: 1_000 });
  onTestFinished(() => client.disconnect());
  const handle = client.channel("log");
  await handle.join();
  return { client, handle, handled, network, endpoint: nodes[0].endpoint };
}

describe("a post with keepalive", () => {
  const failure = () => Promise.reject(new TypeError("Failed to fetch"));
  const late: Send[] = [];

  it.each<[string, (send: Send) => Promise<Response>]>([
    ["is refused by the browser", failure],
    ["loses its answer", (send) => send().then(failure)],
    [
      "fails, and still arrives later",
      (send) => {
        late.push(send);
        return failure();
      },
    ],
  ])("that %s runs each push once, in order, on the same connection", async (_fault, keepalive) => {
    const { client, handle, handled, network } = await openPage();
    const statuses: string[] = [];
    client.onStatus(() => statuses.push(client.status));
    network.keepalive = keepalive;

    const events = Array.from({ length: 25 }, (_, index) => `push ${index}`);
    await Promise.all(
      events.map((event, index) => handle.push(event, index % 2 ? {} : new Uint8Array([index]))),
    );
    for (const send of late.splice(0)) await send();
    await handle.push("last");

    expect([handled, statuses]).toEqual([[...events, "last"], []]);
    late.length = 0;
  });
});

describe("a binary message", () => {
  it("reaches simurgh/client as a reply, a broadcast, and from the history", async () => {
    const { client, handle, endpoint } = await openPage();
    const heard: unknown[] = [];
    handle.on("plain", (payload) => heard.push(bytesOf(payload)));
    handle.on("kept", (payload) => heard.push(bytesOf(payload)));

    expect(bytesOf(await handle.push("echo", new Uint8Array(allBytes)))).toEqual(allBytes);
    await endpoint.broadcast("log", "plain", new Uint8Array());
    await until(() => heard.length === 1, "the broadcast");
    await endpoint.broadcast("log", "kept", new Uint8Array(allBytes));
    await until(() => heard.length === 2, "the kept broadcast");

    const second = client.channel("log");
    second.on("kept", (payload) => heard.push(bytesOf(payload)));
    await second.join({ since: "-5" });
    await until(() => heard.length === 3, "the replay");
    expect(heard).toEqual([[], allBytes, allBytes]);
  });

  it.each([true, false])("reaches other clients only with the option: binary is %s", async (binary) => {
    const logger = new MemoryLogger();
    const { port } = await start({
      sockets: { "/socket": { socket: pollRoutes, longpoll: { binary } } },
      logger,
    });
    const client = await startPolling(port);
    await client.post(["1", "1", "room:1", "phx_join", {}]);
    await client.get();
    await client.postLines(['["1","2","room:1","bytes",{}]', '["1","3","room:1","ping",3]']);

    const frame = Buffer.concat([Buffer.of(0, 1, 6, 5), Buffer.from("1room:1bytes"), Buffer.of(1)]);
    const { messages = [] } = await client.get();
    expect(messages.slice(0, -1)).toEqual(binary ? [{ binary: frame.toString("base64") }] : []);
    expect(JSON.stringify(logger.lines).includes("binary: true")).toBe(!binary);
  });
});
