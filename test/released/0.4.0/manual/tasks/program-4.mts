import { channel, createEndpoint, socket } from "simurgh";
import { z } from "zod";

const lobby = channel()
  .state(() => ({ lastFinished: "" }))
  .join(() => {})
  .internalAction("report", z.object({ topic: z.string() }), (room, { topic }) => {
    room.state.lastFinished = topic;
  });

const game = channel()
  .state(() => ({ round: 0 }), { idleMs: 3_600_000 })
  .join(() => {})
  .action("finish", (room) => {
    room.start("report");
    room.end();
  })
  .task("report", async (task): Promise<void> => {
    const reply = await endpoint.room("lobby").call("report", { topic: task.topic });

    // A failed call does not throw, and only a task that throws is retried.
    if (reply.status !== "ok") throw new Error(reply.response.reason);
  });

const app = socket().channel("lobby", lobby).channel("game:*", game);
const endpoint = createEndpoint({ sockets: { "/socket": app } });
