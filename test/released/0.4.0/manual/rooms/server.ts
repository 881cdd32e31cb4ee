// server.ts
import { channel, createEndpoint, error, socket } from "simurgh";
import { z } from "zod";

const booking = z.object({ seat: z.number().int().min(1).max(200) });

const show = channel<object, { name: string }>()
  .state(() => ({ seats: {} as Record<number, string> }), { idleMs: 86_400_000 })
  .join(() => {})
  .action("book", booking, (room, { seat }, { name }) => {
    if (seat in room.state.seats) return error({ reason: "taken" });

    room.state.seats[seat] = name;
  });

const app = socket({
  connect: ({ params }) => ({ name: String(params.name).slice(0, 40) }),
}).channel("show:*", show);
export type App = typeof app;

await createEndpoint({ sockets: { "/socket": app } }).listen(4000);
