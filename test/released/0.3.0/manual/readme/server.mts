// server.mts
import { channel, createEndpoint, error, socket } from "simurgh";
import { z } from "zod";

const auction = channel<{ sold: { amount: number } }>()
  .history("sold")
  .state(() => ({ amount: 0, isOpen: true }))
  .join(() => {})
  .action("bid", z.object({ amount: z.number() }), (room, { amount }) => {
    if (!room.state.isOpen) return error({ reason: "closed" });
    if (amount <= room.state.amount) return error({ reason: "too low" });

    room.state.amount = amount;
    room.after(10_000, "close");
  })
  .timer("close", (room) => {
    room.state.isOpen = false;
    room.broadcast("sold", { amount: room.state.amount });
  });

const app = socket().channel("auction:*", auction);
export type App = typeof app;

await createEndpoint({ sockets: { "/socket": app } }).listen({ port: 4000 });
