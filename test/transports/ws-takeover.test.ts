import { once } from "node:events";
import { describe, expect, it, onTestFinished } from "vitest";
import { WebSocket } from "ws";
import { socket } from "../../src/index.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { frame, handshakeText, RawWebSocket } from "../support/transports/raw-websocket.js";
import { until } from "../support/wait.js";

const start = useEndpoints();
const target = "/socket/websocket?vsn=2.0.0";
const heartbeat = (ref: string, fill = "") => JSON.stringify([null, ref, "phoenix", "heartbeat", { fill }]);

describe("a connection that the package ws has taken over", () => {
  it("reads compressed messages in fragments, after a whole one that was read without ws", async () => {
    const { port } = await start({
      sockets: { "/socket": { socket: socket(), websocket: { compress: true } } },
    });
    const client = new WebSocket(`ws://127.0.0.1:${port}${target}`, { perMessageDeflate: { threshold: 0 } });
    onTestFinished(() => client.terminate());
    const answers: unknown[] = [];
    client.on("message", (data) => answers.push(JSON.parse(String(data))[1]));
    client.on("close", (code) => answers.push(code));
    await once(client, "open");

    client.send(heartbeat("whole", "x".repeat(5_000)));
    for (const ref of ["1", "2"]) {
      const text = heartbeat(ref, "x".repeat(5_000));
      client.send(text.slice(0, 100), { fin: false });
      client.send(text.slice(100));
    }

    await until(() => answers.length >= 3 || client.readyState === client.CLOSED, "the server answers");
    expect([client.extensions, answers]).toEqual(["permessage-deflate", ["whole", "1", "2"]]);
  });

  it("is closed if its incomplete message makes the node exceed bufferedBytesMax", async () => {
    const { port, endpoint } = await start({
      sockets: { "/socket": { socket: socket(), websocket: { frameBytesMax: 7_000_000 } } },
      limits: { bufferedBytesMax: 12_000_000 },
    });
    const incomplete = frame(heartbeat("1", "x".repeat(6_000_000))).subarray(0, 5_000_000);

    const clients = await Promise.all([1, 2, 3].map(() => RawWebSocket.open(port)));
    for (const client of clients) client.send(incomplete);

    await until(() => endpoint.stats().limits.bufferedBytesMax !== undefined, "the limit is reached", 10_000);
    await until(
      () => clients.some(({ closed, closeCode }) => closed || closeCode),
      "a client is disconnected",
    );
    for (const client of clients) client.destroy();
  });
});

describe("large messages", () => {
  const large = (ref: string) => frame(heartbeat(ref, "x".repeat(100_000)));

  it("of many connections are read in several turns", async () => {
    const { port, endpoint } = await start({ sockets: { "/socket": socket() } });
    const clients = await Promise.all(Array.from({ length: 40 }, () => RawWebSocket.open(port)));
    const messagesRead = () => Math.round(endpoint.stats().bytes_in_total / 100_000);

    for (const client of clients) client.send(large("1"));

    let inOneTurnMax = 0;
    for (let turns = 0; turns < 10_000 && messagesRead() < clients.length; turns++) {
      const before = messagesRead();
      await new Promise((resolve) => setImmediate(resolve));
      inOneTurnMax = Math.max(inOneTurnMax, messagesRead() - before);
    }

    await until(() => clients.every(({ messages }) => messages.length === 1), "all have their replies");
    expect(inOneTurnMax).toBeLessThanOrEqual(10);
    for (const client of clients) client.destroy();
  });
});

it("a frame that arrives together with the handshake is read", async () => {
  const { port } = await start({ sockets: { "/socket": socket() } });
  const client = new RawWebSocket(port);

  client.send(Buffer.concat([Buffer.from(handshakeText(target)), frame(heartbeat("early"))]));

  await until(() => client.messages.length === 1, "the reply", 10_000);
  expect(client.messages).toEqual([[null, "early", "phoenix", "phx_reply", { status: "ok", response: {} }]]);
  client.destroy();
});
