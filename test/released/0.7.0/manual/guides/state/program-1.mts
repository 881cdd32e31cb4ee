import { channel, error } from "simurgh"; import { z } from "zod"; const bid = z.object({ amount: z.number() }); declare function close(topic: string): void;

const lots = new Map<string, { amount: number; timer?: NodeJS.Timeout }>();

const auction = channel()
  .join()
  .on("bid", bid, ({ topic }, { amount }) => {
    const lot = lots.get(topic) ?? { amount: 0 };
    if (amount <= lot.amount) return error({ reason: "too low" });

    clearTimeout(lot.timer);
    lots.set(topic, { amount, timer: setTimeout(() => close(topic), 10_000) });
  });

{
const auction = channel()
  .state(() => ({ amount: 0, isOpen: true }))
  .join()
  .action("bid", bid, (room, { amount }) => {
    if (!room.state.isOpen) return error({ reason: "closed" });
    if (amount <= room.state.amount) return error({ reason: "too low" });

    room.state.amount = amount;
    room.after(10_000, "close");
  })
  .timer("close", (room) => {
    room.state.isOpen = false;
  });
}