import { channel } from "simurgh";

type Tick = { symbol: string; price: number; version: number };
declare function readPrices(): Promise<Tick[]>;

export const prices = channel<{ tick: Tick; first: { ticks: Tick[] } }>()
  .latest("tick", (tick) => tick.symbol)
  .join((ch) => {
    ch.afterJoin(async () => ch.push("first", { ticks: await readPrices() }));
  });
