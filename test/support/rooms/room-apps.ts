import { z } from "zod";
import { channel, error } from "../../../src/index.js";

/** Closes 10 s after the last bid. */
export const auction = channel<
  { bid: { amount: number }; sold: { amount: number; by: string } },
  { name: string }
>()
  .state(() => ({ amount: 0, by: "", isOpen: true }))
  .join(() => {})
  .timer("close", (room) => {
    room.state.isOpen = false;
    room.broadcast("sold", { amount: room.state.amount, by: room.state.by });
  })
  .action("bid", z.object({ amount: z.number() }), (room, { amount }, { name }) => {
    if (!room.state.isOpen || amount <= room.state.amount) return error({ reason: "too low" });

    room.state.amount = amount;
    room.state.by = name;
    room.broadcast("bid", { amount });
    room.after(10_000, "close");
    return { amount };
  });

let lastSeed = 0;

/** Each change counts up and says so. `seed` differs each time that a first state is made. */
export const counter = channel<{ counted: { count: number } }>()
  .state(() => ({ count: 0, seed: ++lastSeed }))
  .join(() => {})
  .action("add", (room) => {
    room.state.count++;
    room.broadcast("counted", { count: room.state.count });
    return { count: room.state.count };
  })
  .action("tick", z.object({ until: z.number() }), (room, { until }) =>
    room.after(1_000, "tick", String(until)),
  )
  .timer("tick", (room, until) => {
    room.state.count++;
    room.broadcast("counted", { count: room.state.count });
    if (room.state.count < Number(until)) room.after(1_000, "tick", until);
  })
  .action("end", (room) => room.end());

/** 1, 2, … up to `last`, as `counted` sends them. */
export const countsUpTo = (last: number, first = 1) =>
  Array.from({ length: last - first + 1 }, (_, index) => ({ count: first + index }));
