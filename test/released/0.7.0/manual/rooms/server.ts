// server.ts
import { channel, createEndpoint, error, socket } from "simurgh";
import { z } from "zod";

type Events = { applause: { from: string } }; // what the server broadcasts
type Assigns = { name: string }; // what it knows about a client
type Show = { seats: Record<number, string> };

const DAY_MS = 24 * 60 * 60 * 1000;
const booking = z.object({ seat: z.int().min(1).max(200) });

const show = channel<Events, Assigns>()
  .state((): Show => ({ seats: {} }), { idleMs: DAY_MS })
  .join()
  .action("book", booking, (room, { seat }, { name }) => {
    if (room.state.seats[seat]) return error({ reason: "taken" });

    room.state.seats[seat] = name;
  });

const app = socket({
  connect: ({ params }) => ({ name: String(params.name).slice(0, 40) }),
}).channel("show:*", show);
export type App = typeof app;

await createEndpoint({ sockets: { "/socket": app } }).listen(4000);

show
.action("cancel", booking, (room, { seat }, { name }) => {
  if (room.state.seats[seat] !== name) return error({ reason: "not your seat" });

  delete room.state.seats[seat];
  return { refund: 20 };
})
;

show
.view(({ seats }, { name }) => ({
  taken: Object.keys(seats),
  yours: Object.keys(seats).filter((seat) => seats[Number(seat)] === name),
}))
;

show
.action("clap", (room, _payload, { name }) => {
  room.broadcast("applause", { from: name });
})
;