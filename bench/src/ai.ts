import { once } from "node:events";
import { createServer, get, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { readUIMessageStream, type UIMessage } from "ai";
import { channel, createEndpoint, memoryStore, socket } from "simurgh";
import { type ChatState, withAnswers } from "simurgh/ai";
import { WebSocket } from "ws";
import { askModel, WORDS } from "./ai/model.js";
import { show } from "./figures.js";
import { figure, median, medianRatio, table } from "./stats.js";

const ROUNDS = 3;
const DEFAULT_RATES = [Number.POSITIVE_INFINITY, 200, 50];

/** The CPU time of one answer in a room, and in the SDK's HTTP route. Both pages only receive bytes, so the time is the server's. */
export async function benchAi(words: readonly string[]): Promise<void> {
  const rates = words.length > 0 ? words.map(Number) : DEFAULT_RATES;
  if (!rates.every((rate) => rate > 0)) throw new Error("each argument must be a number of words per second");

  // Compiles the code of both sides.
  await throughRoute(Number.POSITIVE_INFINITY);
  await throughRoom(Number.POSITIVE_INFINITY);

  const rows: string[][] = [];
  for (const rate of rates) {
    const route: number[] = [];
    const room: number[] = [];
    for (let round = 0; round < ROUNDS; round++) {
      route.push(await throughRoute(rate));
      room.push(await throughRoom(rate));
    }

    const name = Number.isFinite(rate) ? figure(rate) : "all at once";
    rows.push([name, figure(median(route)), figure(median(room)), medianRatio(room, route).toFixed(2)]);
  }

  const head = ["words per second", "HTTP route, CPU ms", "room, CPU ms", "ratio"];
  const note = `One answer: a tool result of 45 KB, then ${figure(WORDS)} words. Memory store. Medians of ${ROUNDS} rounds.`;
  show(`${table(head, rows)}\n\n${note}`);
}

async function throughRoute(rate: number): Promise<number> {
  const server = createServer((_request, response) => askModel(rate).pipeUIMessageStreamToResponse(response));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo; // A TCP server has such an address.

  try {
    return await cpuMsOf(async () => {
      const response = await new Promise<IncomingMessage>((resolve, reject) =>
        get({ host: "127.0.0.1", port, agent: false }, resolve).on("error", reject),
      );
      await once(response.resume(), "end");
    });
  } finally {
    server.close();
  }
}

async function throughRoom(rate: number): Promise<number> {
  const chat = channel()
    .state((): ChatState<UIMessage> => ({ messages: [] }), { idleMs: 60_000 })
    .join(() => {});
  const assistant = withAnswers(chat, {
    readUIMessageStream,
    answer: () => askModel(rate).toUIMessageStream(),
  });
  const sockets = { "/socket": socket().channel("ai", assistant) };
  const logger = { ...console, debug() {}, info() {} };
  const endpoint = createEndpoint({ sockets, store: memoryStore(), logger });
  const { port } = await endpoint.listen({ port: 0, host: "127.0.0.1" });

  const page = new WebSocket(`ws://127.0.0.1:${port}/socket/websocket?vsn=2.0.0`);
  const room = endpoint.room("ai");
  try {
    await once(page, "open");
    page.send(JSON.stringify(["1", "1", "ai", "phx_join", {}]));
    await once(page, "message");
    page.send(JSON.stringify(["1", null, "ai", "phx_room_diffs", {}]));

    return await cpuMsOf(async () => {
      const question = { id: "question", parts: [{ type: "text", text: "Search" }] };
      page.send(JSON.stringify(["1", "2", "ai", "chat_ask", question]));
      await sleep((WORDS / rate) * 1_000 + 100);

      for (let checks = 0; (await room.state())?.answer !== "done"; checks++) {
        if (checks === 100) throw new Error("the answer has not ended");
        await sleep(300);
      }
    });
  } finally {
    page.terminate();
    await endpoint.stop();
  }
}

async function cpuMsOf(work: () => Promise<void>): Promise<number> {
  const before = process.cpuUsage();
  await work();

  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1_000;
}
