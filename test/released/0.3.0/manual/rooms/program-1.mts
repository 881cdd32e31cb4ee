import { channel, createEndpoint, error, socket } from "simurgh";
import { z } from "zod";

const auction = channel<{ sold: { amount: number; by: string } }, { name: string }>()
  .state(() => ({ amount: 0, by: "", isOpen: true }))
  .join(() => {})
  .action("bid", z.object({ amount: z.number() }), (room, { amount }, { name }) => {
    if (!room.state.isOpen || amount <= room.state.amount) return error({ reason: "too low" });

    room.state.amount = amount;
    room.state.by = name;
    room.after(10_000, "close");
    return { amount };
  })
  .timer("close", (room) => {
    room.state.isOpen = false;
    room.broadcast("sold", { amount: room.state.amount, by: room.state.by });
  });

const app = socket({ connect: ({ params }) => ({ name: String(params.name) }) });
const endpoint = createEndpoint({ sockets: { "/socket": app.channel("auction:*", auction) } });
await endpoint.listen(4000);
