import { channel, error } from "simurgh";
import { z } from "zod";

export const show = channel()
  .state(() => ({ held: [] as string[] }), { idleMs: 86_400_000 })
  .join(() => {})
  .action("hold", z.object({ seat: z.string().max(4) }), (room, { seat }) => {
    if (room.state.held.includes(seat)) return error({ reason: "taken" });

    room.state.held.push(seat);
    room.after(300_000, "release", seat);
  })
  .timer("release", (room, seat) => {
    room.state.held = room.state.held.filter((other) => other !== seat);
  });
