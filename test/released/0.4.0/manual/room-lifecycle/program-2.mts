import { channel, createEndpoint, socket } from "simurgh";
import { z } from "zod";

const quiz = channel()
  .state(() => ({ title: "" }), { onlyExisting: true, idleMs: 3_600_000 })
  .join(() => {})
  .internalAction("open", z.object({ title: z.string() }), (room, { title }) => {
    room.state.title = title;
  });

const app = socket().channel("quiz:*", quiz);
const endpoint = createEndpoint({ sockets: { "/socket": app } });
await endpoint.listen(4000);

await endpoint.room("quiz:K7PX").call("open", { title: "Rivers" }, { only: "new" });
