import { setTimeout as pause } from "node:timers/promises";
import { serve } from "../process.js";
import { type Dialect, joinRoom, pingOf, simurghShout } from "./dialects.js";
import type { RawClient } from "./raw-client.js";

/** Number of concurrent connection attempts. */
const IN_FLIGHT = 64;

let clients: RawClient[] = [];

async function connectAll(dialect: Dialect, port: number, count: number): Promise<number> {
  let started = 0;
  const lane = async (): Promise<void> => {
    while (started < count) {
      started++;
      clients.push(await joinRoom(dialect, port));
    }
  };
  await Promise.all(Array.from({ length: IN_FLIGHT }, lane));
  return clients.length;
}

/**
 * Resolves when each client has received `frames` frames since the last reset. Rejects with the missing number.
 */
async function received(frames: number): Promise<number> {
  const deadline = Date.now() + 30_000;
  for (;;) {
    const missing = clients.reduce((sum, client) => sum + Math.max(0, frames - client.frames), 0);
    if (missing === 0) return clients.reduce((sum, client) => sum + client.bytes, 0);
    if (Date.now() > deadline) throw new Error(`timeout: ${missing} frames are missing`);
    await pause(20);
  }
}

/** Each client sends `count` messages at once and waits for the replies. */
function ping(dialect: Dialect, count: number): Promise<number> {
  reset();
  const messages = Buffer.concat(Array.from({ length: count }, () => pingOf(dialect)));
  for (const client of clients) client.send(messages);
  return received(count);
}

/** Other clients push each burst, one message each. Resolves when all have received them. */
async function shout(bursts: number, size: number, everyMs: number): Promise<number> {
  reset();
  for (let sent = 0; sent < bursts * size; sent += size) {
    for (const client of clients.slice(sent, sent + size)) client.send(simurghShout);
    await pause(everyMs);
  }
  return received(bursts * size);
}

function reset(): void {
  for (const client of clients) {
    client.frames = 0;
    client.bytes = 0;
  }
}

serve((request) => {
  switch (request.ask) {
    case "connect":
      return connectAll(request.dialect as Dialect, Number(request.port), Number(request.count)); // Sent by the bench.
    case "reset":
      return reset();
    case "ping":
      return ping(request.dialect as Dialect, Number(request.count)); // Sent by the bench.
    case "shout":
      return shout(Number(request.bursts), Number(request.size), Number(request.everyMs));
    case "received":
      return received(Number(request.frames));
    case "close":
      for (const client of clients) client.close();
      clients = [];
      return undefined;
    default:
      throw new Error(`unknown request ${JSON.stringify(request)}`);
  }
});
