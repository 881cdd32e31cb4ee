import { channel, error } from "simurgh";
import { z } from "zod";

const hasTicket = async (name: string) => name !== "";

export const table = channel<object, { name: string }>()
  .state(() => ({ players: [] as string[] }), { idleMs: 86_400_000 })
  .join(() => {})
  .internalAction("seat", z.object({ name: z.string() }), (room, { name }) => {
    if (room.state.players.length === 4) return error({ reason: "table is full" });

    room.state.players.push(name);
    return { seat: room.state.players.length };
  })
  .on("sit_down", async (ch) => {
    if (!(await hasTicket(ch.assigns.name))) return error({ reason: "no ticket" });

    return ch.call("seat", { name: ch.assigns.name });
  });
