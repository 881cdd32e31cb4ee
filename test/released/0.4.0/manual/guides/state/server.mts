// server.mts
import { channel, createEndpoint, error, socket } from "simurgh";
import { z } from "zod";

const auction = channel<{ sold: { amount: number; by: string } }, { name: string }>()
  .state(() => ({ amount: 0, by: "", isOpen: true }), { idleMs: 86_400_000 })
  .join(() => {})
  .action("bid", z.object({ amount: z.number() }), (room, { amount }, { name }) => {
    const { state } = room;
    if (!state.isOpen || amount <= state.amount) return error({ reason: "too low" });

    state.amount = amount;
    state.by = name;
    room.after(10_000, "close");
    return { amount };
  })
  .timer("close", (room) => {
    room.state.isOpen = false;
    room.broadcast("sold", { amount: room.state.amount, by: room.state.by });
  });

const app = socket({
  connect: ({ params }) => ({ name: String(params.name) }),
}).channel("auction:*", auction);
export type App = typeof app;

const endpoint = createEndpoint({ sockets: { "/socket": app } });
await endpoint.listen(4000);
