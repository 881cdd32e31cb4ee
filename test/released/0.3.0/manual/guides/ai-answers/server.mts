// server.mts
import { setTimeout as pause } from "node:timers/promises";
import { channel, createEndpoint, fileStore, socket } from "simurgh";
import { z } from "zod";

/** Stands in for your model. Yields the text that follows `written`. */
async function* generate(question: string, written: string, signal: AbortSignal) {
  const rest = `You asked: ${question} Here is a long answer.`.slice(written.length);
  for (const word of rest.match(/\s*\S+/g) ?? []) {
    await pause(300, undefined, { signal });
    yield word;
  }
}

const answer = channel()
  .state(() => ({ question: "", text: "", isDone: false }), { idleMs: 3_600_000 })
  .join(() => {})
  .action("ask", z.object({ question: z.string().max(500) }), (room, { question }) => {
    room.state = { question, text: "", isDone: false };
    room.start("write");
  })
  .action("stop", (room) => {
    room.state.isDone = true;
    room.cancel("write");
  })
  .task("write", async (task) => {
    const { question, text, isDone } = task.state;
    if (isDone) return;

    for await (const words of generate(question, text, task.signal)) {
      await task.update((room) => {
        room.state.text += words;
      });
    }

    await task.update((room) => {
      room.state.isDone = true;
    });
  });

const app = socket().channel("answer:*", answer);
export type App = typeof app;

const endpoint = createEndpoint({ sockets: { "/socket": app }, store: fileStore() });
await endpoint.listen({ port: 4000 });
