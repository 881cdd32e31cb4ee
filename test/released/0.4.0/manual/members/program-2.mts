import { channel, error } from "simurgh";
import { z } from "zod";

export const meeting = channel()
  .state(() => ({ banned: [] as string[] }), { idleMs: 3_600_000 })
  .join(() => {})
  .enter((room, { id }) => {
    if (room.state.banned.includes(id)) return error({ reason: "banned" });
  })
  .action("ban", z.object({ id: z.string() }), (room, { id }) => {
    const [host] = room.members;
    if (room.member !== host) return error({ reason: "only the host can ban" });

    room.state.banned.push(id);
    return room.remove({ id });
  });
