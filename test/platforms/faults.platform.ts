import { once } from "node:events";
import { createClient } from "redis";
import { expect, test } from "vitest";
import { WebSocket } from "ws";
import { startRedis } from "../support/brokers/brokers.js";
import { ask } from "../support/http.js";
import { fixture, main } from "../support/program.js";
import { joinRoom } from "../support/rooms/room-client.js";
import { requireServer } from "../support/servers.js";
import { until } from "../support/wait.js";
import { startInstance } from "./instance.js";

const command = [process.execPath, main, "node", fixture("room-app.mjs")];

/**
 * Joins a topic of its own and those of three neighbours, stops reading, and broadcasts 4 MB. So it is sent more than the buffers of the
 * system hold. Resolves when all is sent, or the node has closed it.
 */
async function stopReading(port: number, index: number): Promise<WebSocket> {
  const socket = new WebSocket(`ws://127.0.0.1:${port}/socket/websocket?vsn=2.0.0`);
  await once(socket, "open");
  socket.on("error", () => socket.terminate());

  for (let next = 0; next < 4; next++) {
    socket.send(JSON.stringify(["1", "1", `room:${(index + next) % 100}`, "phx_join", {}]));
    await once(socket, "message");
  }
  socket.pause();

  const message = JSON.stringify(["1", null, `room:${index}`, "shout", { body: "x".repeat(20_000) }]);
  for (let i = 0; i < 200 && socket.readyState === WebSocket.OPEN; i++)
    await new Promise((resolve) => socket.send(message, resolve));
  return socket;
}

test.for([256, 512])(
  "a node with %i MB survives 100 clients that stop reading",
  async (memoryMb, { onTestFinished }) => {
    const { port, program } = await startInstance({ command, memoryMb }, onTestFinished);
    const reader = await joinRoom(port);

    const sockets = await Promise.all(Array.from({ length: 100 }, (_, i) => stopReading(port, i)));
    onTestFinished(() => {
      for (const socket of sockets) socket.terminate();
    });

    const hasReadAll = () => {
      reader.shout("still here");
      return reader.isClosed || reader.received.length > 200;
    };
    await until(hasReadAll, "the node has handled the messages", 120_000);
    expect(reader.isClosed).toBe(false);
    expect(program.stderr).toContain("limit=bufferedBytesMax");
  },
);

test("nodes are ready within 5 s after Redis accepts commands again", async ({ onTestFinished }) => {
  const redis = await startRedis(requireServer("redis-server"));
  onTestFinished(() => redis.end());
  const url = `redis://127.0.0.1:${redis.port}`;
  const admin = await createClient({ url }).connect();
  onTestFinished(() => admin.destroy());

  const release = { command, memoryMb: 256, env: { SIMURGH_ENGINE: "redis", REDIS_URL: url } };
  const first = await startInstance(release, onTestFinished);
  const second = await startInstance(release, onTestFinished);
  const allAnswer = (status: number) => async () => {
    const answers = await Promise.all([first, second].map(({ port }) => ask(port, "/ready")));
    return answers.every((answer) => answer.status === status);
  };

  await admin.sendCommand(["ACL", "SETUSER", "default", "-publish", "-subscribe"]);
  await until(allAnswer(503), "no node is ready");
  const [sender, receiver] = [await joinRoom(first.port), await joinRoom(second.port)];

  await admin.sendCommand(["ACL", "SETUSER", "default", "+@all"]);
  await until(allAnswer(200), "both nodes are ready", 5_000);

  await until(() => {
    sender.shout("across");
    return receiver.received.includes("across");
  }, "a client that has joined meanwhile gets messages of the other node");
});
